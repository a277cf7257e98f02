using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Rounds;
using Keva.Tests.Fuzzing.Engine;
using Keva.Tests.Node.Placement.Moves;
using Keva.Tests.Node.Routing.Rounds;
using Keva.Tests.Store;

namespace Keva.Tests.Fuzzing.Targets;

/// <summary>The commands and records of transactions over several Raft groups.</summary>
internal static class RoundTargets
{
    private static readonly Transaction Writes = MovingCluster.Set("s/1", "s/2", "s/3") with
    {
        Else = [TransactionStep.DeletePrefix("s/"u8.ToArray())],
        IdempotencyKey = "once"u8.ToArray(),
    };

    public static IEnumerable<FuzzTarget> All() =>
    [
        new FuzzTarget("round command", Apply, Corpus)
        {
            Covers =
            [
                "RoundCodec.Decode", "RoundCodec.DecodeVote", "RoundCodec.DecodeHold", "RoundCodec.DecodeDecision",
                "RoundCodec.DecodeCounter", "RoundCodec.DecodeGroups",
            ],
            Limits = new FuzzLimits { BytesPerByte = 256 },
        },
    ];

    private static List<byte[]> Corpus()
    {
        var cluster = new RoundCluster();
        cluster.Groups.Route(MovingCluster.Set("s/1"));
        cluster.Run(Writes);
        var decision = new Decision(PreparedAt: 2, Revision: 9, [new Commit(5, Writes, default)]);
        return
        [
            .. cluster.Applied.Select(one => ((Transaction)one.Command).Then[0].Value.ToArray()),
            RoundCodec.Encode(new RoundCommand.Resolve(new RoundCounter(1, 0), decision)),
            RoundCodec.Encode(new RoundCommand.Abort(3)),
            RoundCodec.Encode(new RoundCommand.Sweep([7])),
        ];
    }

    // The log checks only the frame of such a step, so the state machine must survive any content, with and without a hold.
    private static FuzzOutcome Apply(byte[] input, FuzzMeter meter)
    {
        RoundCommand? command;
        using (meter.Measure())
        {
            command = RoundCodec.Decode(input);
            _ = (RoundCodec.DecodeVote(input), RoundCodec.DecodeHold(input), RoundCodec.DecodeDecision(input));
            _ = (RoundCodec.DecodeCounter(input), RoundCodec.DecodeGroups(input));
        }

        var payload = Transaction.Of(new TransactionStep(StepKind.Round, SystemKeys.Rounds, input)).Encode(default);
        var replica = new StoreReplica();
        replica.Set("s/1", "1");
        replica.Apply(payload);
        replica.Apply(new RoundCommand.Prepare(0, RoundCluster.MaxBytes, [Writes]).ToTransaction().Encode(default));
        replica.Apply(payload);
        replica.Machine.CheckInvariants();
        return command is null ? FuzzOutcome.Refused("") : FuzzOutcome.Accepted;
    }
}
