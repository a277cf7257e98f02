using Keva.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Keva.Simulator.Applications.Features;

/// <summary>What the instances do with one feature of the packages, and the rules for what they see.</summary>
internal abstract class Feature
{
    public virtual void Configure(IServiceCollection services)
    {
    }

    public abstract void Start(Instance instance);

    /// <summary>Checks what must hold at any time.</summary>
    public virtual void Check()
    {
    }

    /// <summary>Checks what must hold when the applications have had their time to recover.</summary>
    /// <param name="judge">A new instance, which has met no fault.</param>
    public virtual void Judge(Instance judge)
    {
    }

    /// <summary>The errors after which, by the manual, a write may have happened.</summary>
    public static bool IsUnknown(KevaException error) => error.Code == KevaException.NoAnswer || error.Status is 500 or 504;

    protected static async Task<(Dictionary<string, KevaKey> Keys, long Revision)> ListAsync(
        KevaClient client, string prefix, CancellationToken cancellation = default)
    {
        List<KevaPage> pages = [];
        while (pages is [] or [.., { Next: not null }])
        {
            var range = new KevaRange { Prefix = prefix, WithValues = true, After = pages.LastOrDefault()?.Next };
            pages.Add(await client.ListPageAsync(range, cancellation));
        }

        return (pages.SelectMany(page => page.Keys).ToDictionary(key => key.Key), pages[0].Revision);
    }

    protected static Dictionary<string, KevaKey> List(Instance judge, string prefix) =>
        judge.Call(() => ListAsync(judge.Client, prefix)).Keys;
}
