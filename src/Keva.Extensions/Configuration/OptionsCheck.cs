using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Primitives;

namespace Keva.Extensions.Configuration;

/// <summary>
/// Finds the options that the settings do not fit, by binding all options that follow the configuration. .NET binds options only when the
/// application reads them, so nothing else shows a wrong value before a request fails. Any thread may use this class.
/// </summary>
internal sealed class OptionsCheck(IServiceCollection registrations)
{
    private const string RegisteredClass = "Options are classes, and the application has registered these options itself.";

    // The reload token of the last settings that all options have accepted.
    private volatile IChangeToken? accepted;

    /// <summary>Leaves out the exceptions' messages, because they quote the value, which may be a secret.</summary>
    /// <param name="scope">The services of one health check.</param>
    public IReadOnlyList<string> FindProblems(IConfiguration configuration, IServiceProvider scope)
    {
        if (accepted is { HasChanged: false })
        {
            return [];
        }

        var token = configuration.GetReloadToken();
        string[] problems =
        [
            .. registrations
                .Select(static service => service.ServiceType)
                .Where(static type => type.IsConstructedGenericType)
                .Where(static type => type.GetGenericTypeDefinition() == typeof(IOptionsChangeTokenSource<>))
                .Distinct()
                .Where(sourceType => !CanBind(sourceType, scope))
                .Select(static sourceType => $"The settings do not fit the options {sourceType.GenericTypeArguments[0].Name}."),
        ];
        accepted = problems.Length == 0 ? token : null;
        return problems;
    }

    /// <param name="sourceType">An <see cref="IOptionsChangeTokenSource{TOptions}"/>. Each instance names one set of options.</param>
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = RegisteredClass)]
    private static bool CanBind(Type sourceType, IServiceProvider scope)
    {
        var options = sourceType.GenericTypeArguments;
        try
        {
            // A snapshot leaves the application's own options alone. But only the monitor has options with an asynchronous validator.
            return scope.GetServices(sourceType).OfType<IOptionsChangeTokenSource<object>>().All(source =>
                Succeeds(() => (Find(typeof(IOptionsSnapshot<>), options, scope) as IOptionsSnapshot<object>)?.Get(source.Name))
                || Succeeds(() => (Find(typeof(IOptionsMonitor<>), options, scope) as IOptionsMonitor<object>)?.Get(source.Name)));
        }
        catch (Exception exception) when (IsMissingCode(exception))
        {
            return true;
        }
    }

    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = RegisteredClass)]
    [UnconditionalSuppressMessage("Trimming", "IL2055", Justification = RegisteredClass)]
    private static object? Find(Type reader, Type[] options, IServiceProvider scope) => scope.GetService(reader.MakeGenericType(options));

    private static bool Succeeds(Func<object?> bind)
    {
        try
        {
            bind();
            return true;
        }
        catch (Exception exception) when (!IsMissingCode(exception))
        {
            return false;
        }
    }

    /// <summary>A trimmed or native program may lack the code for options that it never reads.</summary>
    private static bool IsMissingCode(Exception exception) => exception is MissingMethodException or NotSupportedException;
}
