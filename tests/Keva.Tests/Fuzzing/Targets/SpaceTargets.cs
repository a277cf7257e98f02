using System.Text;
using Keva.Node.Contracts.Messages;
using Keva.Node.Http.Routes.Keys;
using Keva.Node.Placement.Counters;
using Keva.Node.Recovery.Repairs;
using Keva.Node.Routing.Forwarding;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Layouts;
using Keva.Store.Spaces;
using Keva.Tests.Fuzzing.Engine;
using Keva.Tests.Node.Placement.Moves;
using Keva.Tests.Node.Routing.Forwarding;
using Keva.Tests.Store;

namespace Keva.Tests.Fuzzing.Targets;

/// <summary>Requests that a node passes on to a member of a space, and their answers.</summary>
internal static class SpaceTargets
{
    public static IEnumerable<FuzzTarget> All() =>
    [
        new FuzzTarget("space request", ReadRequest, () => [.. SpaceRequestsTests.Requests.Select(SpaceRequests.Encode)])
        {
            Covers = ["SpaceRequests.Decode", "CommandCodec.TryReadCommand"],
            Tries = 20_000,

            // An empty key takes two bytes in a request, and becomes an object in a list that grows by doubling.
            Limits = new FuzzLimits { BytesPerByte = 128 },
        },
        new FuzzTarget(
            "space answer", ReadAnswer, () => [.. SpaceRequestsTests.Answers.Select(answer => AnswerBytes.Encode(answer, default))])
        {
            Covers = ["SpaceRequests.ParseAnswer"],
            Tries = 20_000,

            // An empty record takes two bytes in the message, and an object in memory.
            Limits = new FuzzLimits { BytesPerByte = 256 },
        },
        new FuzzTarget("layout change", ApplyLayoutChange, LayoutChanges)
        {
            Covers = ["LayoutCodec.Decode", "LayoutCodec.DecodeRecord", "LayoutCodec.DecodeRange"],
            Limits = new FuzzLimits { BytesPerByte = 256 },
        },
        new FuzzTarget("records of a recovery", ReadRecoveryRecords, () => [GroupCounter.Encode(7), RecoveryOrigin.Encode(default)])
        {
            Covers = ["GroupCounter.Decode", "RecoveryOrigin.Decode"],
        },
        new FuzzTarget("record of a space", ReadSpace, SpaceRecords) { Covers = ["Space.FromRecord"] },
        new FuzzTarget("resume point", ReadPosition, () => ["12.3"u8.ToArray(), "12,3:40.1,5:41"u8.ToArray()])
        {
            Covers = ["ResumePoint.Parse"],
            Limits = new FuzzLimits { BytesPerByte = 128 },
        },
    ];

    private static List<byte[]> LayoutChanges()
    {
        var (cluster, changes) = (new MovingCluster(), new List<byte[]>());
        cluster[""].Set("a/1/x", "1");
        cluster.Spread(parts: 2, "a/", "/");
        NewGroup[] parts = [new("part:0", default), new("part:1", default)];
        changes.Add(LayoutCodec.Encode(new LayoutChange.Plan(new([]), cluster.Layout.Rules, [.. parts], 3, 1)));
        changes.Add(LayoutCodec.Encode(new LayoutChange.Delete(cluster.Layout.Homes.Ranges[0])));
        while (!cluster.Layout.IsSettled)
        {
            cluster.Tick();
            changes.Add(((Transaction)((ClientWrite)cluster.InFlight[0].Request).Command).Then[0].Value.ToArray());
            cluster.Deliver(0);
        }

        return changes;
    }

    // The log checks only the frame of such a step, so the state machine must survive any content.
    private static FuzzOutcome ApplyLayoutChange(byte[] input, FuzzMeter meter)
    {
        LayoutChange? change;
        using (meter.Measure())
        {
            change = LayoutCodec.Decode(input);
            _ = (LayoutCodec.DecodeRecord(input), LayoutCodec.DecodeRange(input));
        }

        var replica = new StoreReplica();
        replica.Set("a/1/x", "1");
        replica.Apply(Transaction.Of(new TransactionStep(StepKind.ChangeLayout, SystemKeys.Layout, input)).Encode(default));
        replica.Set("a/1/y", "2");
        replica.Machine.CheckInvariants();
        return change is null ? FuzzOutcome.Refused("") : FuzzOutcome.Accepted;
    }

    private static FuzzOutcome ReadRecoveryRecords(byte[] input, FuzzMeter meter)
    {
        using (meter.Measure())
        {
            _ = GroupCounter.Decode(input);
            return RecoveryOrigin.Decode(input) is null ? FuzzOutcome.Refused("") : FuzzOutcome.Accepted;
        }
    }

    private static List<byte[]> SpaceRecords()
    {
        var space = new Space("a/"u8.ToArray(), Group: 3, new SpaceStart(7, 2, 5), "known"u8.ToArray(), "wanted"u8.ToArray());
        return [space.Encode(), (space with { HasMoved = true, HasManyReplicas = true, EarlierTargets = [1, 2, 3] }).Encode()];
    }

    private static FuzzOutcome ReadSpace(byte[] input, FuzzMeter meter)
    {
        Space space;
        try
        {
            using (meter.Measure())
            {
                space = Space.FromRecord("a/"u8, input, recordRevision: 1);
            }
        }
        catch (StoreInvariantException)
        {
            return FuzzOutcome.Refused("");
        }

        var written = space.Encode();
        FuzzCheck.That(
            written.Length == input.Length && written.Zip(input).Count(pair => pair.First != pair.Second) <= 1,
            "a record is written as it was read, except for unknown bits in its byte of flags");
        return FuzzOutcome.Accepted;
    }

    private static FuzzOutcome ReadPosition(byte[] input, FuzzMeter meter)
    {
        var text = Encoding.UTF8.GetString(input);
        ResumePoint? position;
        using (meter.Measure())
        {
            position = ResumePoint.Parse(text);
            FuzzCheck.That(position is null || !ResumePoint.HasRevisionPerGroup(text), "no valid id is outdated");
        }

        FuzzCheck.That(position is null or { Revision: >= 0, Count: >= 0 }, "no number is negative");
        return position is null ? FuzzOutcome.Refused("") : FuzzOutcome.Accepted;
    }

    private static FuzzOutcome ReadRequest(byte[] input, FuzzMeter meter)
    {
        object? request;
        using (meter.Measure())
        {
            request = SpaceRequests.Decode(input);
        }

        if (request is null)
        {
            return FuzzOutcome.Refused("");
        }

        if (request is ClientWrite { Command: var command })
        {
            FuzzCheck.That(CommandCodec.IsWellFormed(command.Encode(default)), "a write that is accepted can go into the log");
        }

        return FuzzOutcome.AcceptedAs(request.GetType().Name);
    }

    private static FuzzOutcome ReadAnswer(byte[] input, FuzzMeter meter)
    {
        // Any input can be the answer to any request.
        var request = SpaceRequestsTests.Requests[input.Length % SpaceRequestsTests.Requests.Length];
        object? answer;
        using (meter.Measure())
        {
            answer = AnswerBytes.Decode(request, input, DateTimeOffset.UnixEpoch);
        }

        return answer is null ? FuzzOutcome.Refused("") : FuzzOutcome.AcceptedAs(answer.GetType().Name);
    }
}
