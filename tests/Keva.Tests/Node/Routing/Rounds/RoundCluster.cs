using Keva.Node.Contracts.Messages;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Gateway;
using Keva.Node.Group.Requests;
using Keva.Node.Routing.Rounds;
using Keva.Raft;
using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Rounds;
using Keva.Store.Spaces;
using Keva.Tests.Node.Group.Requests;
using Keva.Tests.Node.Placement.Moves;

namespace Keva.Tests.Node.Routing.Rounds;

/// <summary>A real coordinator over real state machines. The keys under "s/" are spread over three parts.</summary>
internal sealed class RoundCluster : IRoundPorts
{
    public const int MaxBytes = 64 * 1024;

    private readonly Queue<(string Group, ICommand Command, Action<WriteOutcome> Done)> inFlight = new();

    public RoundCluster()
    {
        Groups.Spread(parts: 3, "s/");
        Groups.Settle();
        var options = TestGatewayOptions.Of(TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(3), maxQueuedBytes: 1 << 20, session: 1);
        Coordinator = new Coordinator(this, options, MaxBytes, Statistics);
    }

    public MovingCluster Groups { get; } = new();

    public Coordinator Coordinator { get; }

    public RoundStatistics Statistics { get; } = new();

    /// <summary>The group that gets no commands.</summary>
    public string? Dead { get; set; }

    /// <summary>The group that takes no more data.</summary>
    public string? Full { get; set; }

    public List<KeyChange> Changes { get; } = [];

    public List<(string Group, ICommand Command)> Applied { get; } = [];

    public TimeSpan Now { get; set; } = TimeSpan.FromSeconds(1);

    public SpaceTable Table => Groups.Table;

    public RoundState Main => Groups[""].Machine.Rounds;

    public Term? LedTerm => new Term(1);

    public string KeyIn(string group) =>
        Enumerable.Range(0, 100).Select(number => $"s/{number}").First(key => Table.Layout.OwnerOf(MovingCluster.Bytes(key)) == group);

    public void Write(string group, ClientWrite write, Action<WriteOutcome> done) => inFlight.Enqueue((group, write.Command, done));

    public ApplyResult Apply(string group, ICommand command)
    {
        var state = Groups[group].Machine;
        Applied.Add((group, command));
        return state.Apply(state.AppliedIndex + 1, 1, CommandCodec.WithTime(command.Encode(default), (long)Now.TotalMilliseconds), Changes);
    }

    /// <summary>The result gets each answer when it comes.</summary>
    public WriteOutcome[] Submit(params ICommand[] commands)
    {
        var outcomes = new WriteOutcome[commands.Length];
        foreach (var (index, command) in commands.Index())
        {
            outcomes[index] = new WriteOutcome(RoundErrors.NoAnswer, 0, false, default);
            Coordinator.Add(new ClientWrite(command, WriteRouting.Forward) { OnlyInTerm = LedTerm }, outcome => outcomes[index] = outcome);
        }

        Coordinator.Proceed();
        return outcomes;
    }

    /// <summary>Submits the commands together, and runs until nothing is left to do.</summary>
    public WriteOutcome[] Run(params ICommand[] commands)
    {
        var outcomes = Submit(commands);
        for (var left = 10_000; inFlight.Count > 0 || !Coordinator.IsIdle; left--)
        {
            Assert.True(left > 0, "the rounds never end");
            if (inFlight.Count == 0)
            {
                Now += TimeSpan.FromMilliseconds(50);
                Coordinator.Tick();
            }

            Deliver(1);
            Coordinator.Proceed();
        }

        return outcomes;
    }

    public void Deliver(int count)
    {
        for (; count > 0 && inFlight.TryDequeue(out var next); count--)
        {
            if (next.Group == Full && Growth.Measure(next.Command.Encode(default), Groups[next.Group].Machine).Data > 0)
            {
                next.Done(new WriteOutcome(StoreFullErrors.OnUnknownNode, 0, false, default));
            }
            else if (next.Group != Dead)
            {
                var result = Apply(next.Group, next.Command);
                var failure = TransactionRefusals.FailureOfCommand(result);
                next.Done(new WriteOutcome(failure, result.Revision, result.Existed, default) { Transaction = result.Transaction });
            }
        }
    }
}
