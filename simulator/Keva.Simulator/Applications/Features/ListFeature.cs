using Keva.Client;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Applications.Features;

/// <summary>Each instance writes a ledger, and reads it slowly with <see cref="KevaClient.ListAsync"/>.</summary>
internal sealed class ListFeature(ApplicationWorld world) : Feature
{
    private readonly Ledger ledger = new(world, "listed");

    public override void Start(Instance instance)
    {
        instance.Repeat(3, () => ledger.WriteAsync(instance));
        instance.Repeat(5, () => world.IsQuiet ? Task.CompletedTask : ListSlowlyAsync(instance));
    }

    /// <summary>A fault may cost a list its moment, but a healthy cluster must keep it.</summary>
    public override void Judge(Instance judge)
    {
        var stored = ledger.ReadStored(judge);
        var listed = judge.Call(async () =>
        {
            List<KevaEntry> entries = [];
            await foreach (var entry in judge.Client.ListAsync(ledger.Prefix))
            {
                entries.Add(entry);
                await judge.Client.DeletePrefixAsync(ledger.Prefix);
            }

            return ledger.Describe(entries);
        });
        Require(listed == stored, "a list keeps its moment", $"the list has [{listed}] for [{stored}]");
    }

    private async Task ListSlowlyAsync(Instance instance)
    {
        List<KevaEntry> entries = [];
        await foreach (var entry in instance.Client.ListAsync(ledger.Prefix, instance.Stopping))
        {
            entries.Add(entry);
            await instance.SleepAsync(1, instance.Stopping);
        }

        var state = ledger.Describe(entries);
        Require(ledger.IsWhole(state), "a list shows one moment", $"{instance} has listed [{state}]");
    }
}
