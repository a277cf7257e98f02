using Keva.Store;
using Keva.Store.Commands;
using Keva.Store.Ranges;

namespace Keva.Tests.Store;

public sealed class CompactionFloorTests
{
    private readonly StateMachine state = new();

    // Up to command version 12, the log had a plain set instead.
    [Theory]
    [InlineData(StepKind.Set, 5)]
    [InlineData(StepKind.Compact, 3)]
    public void A_compaction_never_lowers_the_floor_and_takes_a_revision_only_in_old_logs(StepKind kind, long revisionAfter)
    {
        for (var i = 0; i < 3; i++)
        {
            Apply(new SetCommand("k"u8.ToArray(), default));
        }

        foreach (var revision in (long[])[2, 3, 3, 1])
        {
            var raise = CompactionFloor.RaiseTo(revision);
            Apply(raise with { Else = [raise.Else[0] with { Kind = kind }] });
        }

        Assert.True(state.TryGet(SystemKeys.Floor.Span, out var floor));
        Assert.Equal((3, revisionAfter), (CompactionFloor.In(floor.Value.Span), state.Revision));
        state.CheckInvariants();
    }

    [Fact]
    public void A_compaction_gives_an_empty_store_its_first_revision()
    {
        Assert.Equal(1, Apply(CompactionFloor.RaiseTo(1)).Revision);
        state.CheckInvariants();
    }

    private ApplyResult Apply(ICommand command) => state.Apply(state.AppliedIndex + 1, 1, command.Encode(default));
}
