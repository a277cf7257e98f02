using System.IO.Compression;
using System.Text;
using Keva.Node.Configuration;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Recovery.Replicas;
using Keva.Node.Recovery.Unattended;
using Keva.Tests.Fuzzing.Engine;
using Keva.Tests.Node.Recovery;

namespace Keva.Tests.Fuzzing.Targets;

/// <summary>The file with the desired state, the inventories that nodes exchange after a loss, and the file with a step.</summary>
internal static class DesiredStateTargets
{
    public static IEnumerable<FuzzTarget> All() =>
    [
        new FuzzTarget("desired state", ReadFile, () => [[.. "members = 3\nrecover = '0123456789abcdef'\nsource = 'keva-1'\n"u8]])
        {
            Covers = ["DesiredState.Parse"],

            // Tomlyn builds a syntax tree, with objects for each token and each error.
            Limits = new FuzzLimits { BytesPerByte = 1024 },
        },
        new FuzzTarget("recovery step", ReadStep, () => [.. PendingStepTests.ReleasedFiles.Select(Encoding.UTF8.GetBytes)])
        {
            Covers = ["StepFile.Decode"],

            // The serializer quotes the rest of the text in its errors, several times.
            Limits = new FuzzLimits { BytesPerByte = 64 },
        },
        new FuzzTarget("inventory", ReadInventory, () => [Unpack(LossJudgeTests.Inventory.Encode()), WithManyVoters()])
        {
            Covers = ["NodeInventory.Decode"],

            // The reader unpacks the text first, and the serializer quotes the rest of the text in its errors, several times.
            Limits = new FuzzLimits { BytesPerByte = 64 },
        },
    ];

    private static byte[] WithManyVoters()
    {
        const string Voters = "\"voters\":[[";
        var text = Encoding.UTF8.GetString(Unpack(LossJudgeTests.Inventory.Encode()));
        var many = Voters + string.Concat(Enumerable.Repeat("\"\",", 200));
        return Encoding.UTF8.GetBytes(text.Replace(Voters, many, StringComparison.Ordinal));
    }

    private static FuzzOutcome ReadFile(byte[] input, FuzzMeter meter)
    {
        try
        {
            using var measurement = meter.Measure();
            var state = DesiredState.Parse("desired.toml", input);
            FuzzCheck.That(state.Lost is not null || !state.StartsEmpty, "only a named cluster is abandoned");
            return FuzzOutcome.Accepted;
        }
        catch (ConfigurationSyntaxException)
        {
            return FuzzOutcome.Refused("syntax");
        }
    }

    // A change of compressed bytes would hardly ever reach the JSON.
    private static FuzzOutcome ReadInventory(byte[] input, FuzzMeter meter)
    {
        using var packed = new MemoryStream();
        using (var packer = new ZLibStream(packed, CompressionLevel.Fastest))
        {
            packer.Write(input);
        }

        FuzzCheck.That(NodeInventory.Decode(input) is null, "an inventory is compressed");
        using var measurement = meter.Measure();
        if (NodeInventory.Decode(packed.ToArray()) is not { } inventory)
        {
            return FuzzOutcome.Refused("no inventory");
        }

        var verdict = new LossJudge(inventory.Desired, [inventory.Name], [inventory]).Judge();
        FuzzCheck.That(verdict.Step is null || inventory.Desired.Lost is not null, "nobody acts without an order");
        try
        {
            new RepairPlanner([new SurvivingNode(inventory.Replicas, "n1")]).Plan(inventory.DescribeBackup() is { } backup ? [backup] : []);
            return FuzzOutcome.Accepted;
        }
        catch (ClusterRecoveryException)
        {
            return FuzzOutcome.Refused("no plan");
        }
    }

    private static byte[] Unpack(byte[] bytes)
    {
        using var json = new MemoryStream();
        using var packed = new ZLibStream(new MemoryStream(bytes), CompressionMode.Decompress);
        packed.CopyTo(json);
        return json.ToArray();
    }

    private static FuzzOutcome ReadStep(byte[] input, FuzzMeter meter)
    {
        try
        {
            using var measurement = meter.Measure();
            StepFile.Decode(input, NodeDirectory.Own("n1"));
            return FuzzOutcome.Accepted;
        }
        catch (ClusterRecoveryException)
        {
            return FuzzOutcome.Refused("no step");
        }
    }
}
