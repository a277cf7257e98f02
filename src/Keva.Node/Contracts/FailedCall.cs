using Keva.Node.Gateway;

namespace Keva.Node.Contracts;

/// <summary>Keeps an application from taking the empty fields of a failed call for its result.</summary>
internal static class FailedCall
{
    /// <summary>Returns a part of a call's result.</summary>
    /// <exception cref="InvalidOperationException">The application's call has failed.</exception>
    public static T Guard<T>(KevaFailure? error, T result) => error is { GuardsResults: true } ? throw NoResult(error) : result;

    private static InvalidOperationException NoResult(KevaFailure error) =>
        new($"The call has failed with {error.Error}, so it has no result. Check Error first. The node says: {error.Message}");
}
