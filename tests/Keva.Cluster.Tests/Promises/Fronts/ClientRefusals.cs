using Keva.Client;

namespace Keva.Cluster.Tests.Promises.Fronts;

/// <summary>Turns the refusals of the .NET packages into differences.</summary>
internal static class ClientRefusals
{
    public static async Task CheckedAsync(this Task call)
    {
        try
        {
            await call;
        }
        catch (KevaException refusal)
        {
            throw new DifferenceException(refusal.Code, refusal.Message);
        }
    }

    public static async Task<T> CheckedAsync<T>(this Task<T> call)
    {
        await ((Task)call).CheckedAsync();
        return await call;
    }
}
