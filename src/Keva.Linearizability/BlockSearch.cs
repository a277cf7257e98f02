using System.Runtime.InteropServices;

namespace Keva.Linearizability;

/// <summary>
/// Searches for an order of the blocks of one key. In this order, each block must find the key in the state that it needs. If block A was
/// completed before block B was invoked, A must come before B. The search is depth-first, as in Wing and Gong (1993, "Testing and verifying
/// concurrent objects"). As in Lowe (2017, "Testing for linearizability"), the search never visits the same configuration twice. A
/// configuration consists of the blocks that the search has already placed in the order, and the state of the key after them.
/// <para>
/// From each configuration, the search tries only some of the possible next blocks. These are enough: if any valid order exists, there is
/// also a valid order that begins with one of these blocks.
/// </para>
/// <list type="bullet">
/// <item>If a block requires exactly the current state and leaves that state unchanged, the search places the block at once. In every valid
/// order, such a block can be moved to the front.</item>
/// <item>If blocks A and B have the same effect and A ends first, only A is tried, unless B has a stricter condition on the current state.
/// In any valid order that begins with B, A and B can be swapped.</item>
/// <item>A write of unknown outcome is tried only directly before a block that needs the state that this write produces. If the next block
/// does not need that state, the same order works without the write. Such a write has no condition and no completion time, so no block ends
/// later than the write. By the previous rule, the write is therefore not tried if another possible next block has the same effect. Of
/// several such writes with the same effect, the one that was invoked first is used.</item>
/// </list>
/// </summary>
internal sealed class BlockSearch(KeyBlocks blocks)
{
    private const int NoOptional = -1;

    private readonly PendingBlocks pending = new(blocks.Required);
    private readonly ConfigurationSet seen = new();
    private readonly int[] used = new int[blocks.Optional.Count];
    private readonly Stack<Placement> placements = new();
    private readonly Stack<Frame> frames = new();
    private readonly List<Choice> choices = [];
    private readonly List<int> candidates = [];
    private readonly List<ulong> configuration = [];
    private int state = RegisterState.Absent;

    /// <summary>How many configurations the search has visited.</summary>
    public long Steps { get; private set; }

    /// <summary>The operations in an order that explains all answers. Valid after <see cref="Verdict.Ok"/>.</summary>
    public IEnumerable<Operation> Order => placements.Reverse().SelectMany(placement => BlockOf(placement).Operations);

    public Verdict Run(long stepLimit)
    {
        while (true)
        {
            PlaceNoOps();
            if (pending.IsEmpty)
            {
                return Verdict.Ok;
            }

            if (Steps++ == stepLimit)
            {
                return Verdict.Undecided;
            }

            if (IsNew())
            {
                PushChoices();
            }

            if (!TakeNextChoice())
            {
                return Verdict.Violation;
            }
        }
    }

    private void PlaceNoOps()
    {
        bool any;
        do
        {
            any = false;
            if (!pending.IsEmpty)
            {
                pending.CopyCandidatesTo(candidates);
                foreach (var number in candidates.Where(number => blocks.Required[number].IsNoOpIn(state)))
                {
                    Place(number);
                    any = true;
                }
            }
        }
        while (any);
    }

    private bool IsNew()
    {
        configuration.Clear();
        configuration.Add((ulong)state);
        pending.AppendPlacedTo(configuration);
        return seen.Add(CollectionsMarshal.AsSpan(configuration), used);
    }

    private void PushChoices()
    {
        var frame = new Frame(placements.Count, choices.Count);
        frames.Push(frame);
        pending.CopyCandidatesTo(candidates);
        foreach (var number in candidates.Where(number => RegisterState.Allows(blocks.Required[number].Before, state)))
        {
            AddChoice(frame, new Choice(NoOptional, number));
        }

        var requiredEnd = choices.Count;
        for (var group = 0; group < used.Length; group++)
        {
            if (IsAvailable(group)
                && !HasSameEffect(CollectionsMarshal.AsSpan(choices)[frame.FirstChoice..requiredEnd], AfterOptional(group)))
            {
                AddChoicesAfterOptional(frame, group);
            }
        }

        // The search takes choices from the end of the list, so sort the best choice last. Some choices assume that a write with an
        // unknown outcome has taken effect. Prefer the choices without this assumption, and among those the one that ends first.
        CollectionsMarshal.AsSpan(choices)[frame.FirstChoice..].Sort((one, other) =>
            one.Group != other.Group ? other.Group.CompareTo(one.Group) : EndOf(other).CompareTo(EndOf(one)));
    }

    private void AddChoicesAfterOptional(Frame frame, int group)
    {
        foreach (var number in candidates)
        {
            var before = blocks.Required[number].Before;
            if (!RegisterState.Allows(before, state) && RegisterState.Allows(before, AfterOptional(group)))
            {
                AddChoice(frame, new Choice(group, number));
            }
        }
    }

    private int AfterOptional(int group) => blocks.Optional[group][0].After;

    private bool IsAvailable(int group) =>
        used[group] < blocks.Optional[group].Count && blocks.Optional[group][used[group]].Start <= pending.EarliestEnd;

    private bool HasSameEffect(ReadOnlySpan<Choice> some, int after)
    {
        foreach (var choice in some)
        {
            if (blocks.Required[choice.Number].After == after)
            {
                return true;
            }
        }

        return false;
    }

    private void AddChoice(Frame frame, Choice choice)
    {
        for (var index = choices.Count - 1; index >= frame.FirstChoice; index--)
        {
            if (Dominates(choices[index], choice))
            {
                return;
            }

            if (Dominates(choice, choices[index]))
            {
                choices.RemoveAt(index);
            }
        }

        choices.Add(choice);
    }

    /// <summary>
    /// Whether the two choices can be swapped in every order that begins with <paramref name="other"/>. If so, the search need not try
    /// <paramref name="other"/>.
    /// </summary>
    private bool Dominates(Choice choice, Choice other)
    {
        var block = blocks.Required[choice.Number];
        var otherBlock = blocks.Required[other.Number];
        return choice.Group == other.Group
            && block.After == otherBlock.After
            && block.End <= otherBlock.End
            && (otherBlock.Before == RegisterState.Any || otherBlock.Before == block.Before);
    }

    private long EndOf(Choice choice) => blocks.Required[choice.Number].End;

    /// <summary>Returns to the last configuration that has untried choices, and tries the next one.</summary>
    private bool TakeNextChoice()
    {
        while (frames.TryPeek(out var frame))
        {
            while (placements.Count > frame.PlacementCount)
            {
                UndoPlacement();
            }

            if (choices.Count > frame.FirstChoice)
            {
                var choice = choices[^1];
                choices.RemoveAt(choices.Count - 1);
                if (choice.Group != NoOptional)
                {
                    PlaceOptional(choice.Group);
                }

                Place(choice.Number);
                return true;
            }

            frames.Pop();
        }

        return false;
    }

    private void Place(int number)
    {
        pending.Take(number);
        placements.Push(new Placement(NoOptional, number, state));
        state = blocks.Required[number].After;
    }

    private void PlaceOptional(int group)
    {
        var placement = new Placement(group, used[group]++, state);
        placements.Push(placement);
        state = AfterOptional(group);
    }

    private void UndoPlacement()
    {
        var placement = placements.Pop();
        state = placement.StateBefore;
        if (placement.Group == NoOptional)
        {
            pending.PutBack(placement.Number);
        }
        else
        {
            used[placement.Group]--;
        }
    }

    private Block BlockOf(Placement placement) =>
        placement.Group == NoOptional ? blocks.Required[placement.Number] : blocks.Optional[placement.Group][placement.Number];

    /// <param name="Group">
    /// For an optional block, the index of its group in <see cref="KeyBlocks.Optional"/>; <see cref="NoOptional"/> for a required block.
    /// </param>
    private readonly record struct Placement(int Group, int Number, int StateBefore);

    /// <param name="Group">
    /// The group of the optional block that is placed directly before the chosen block; <see cref="NoOptional"/> if there is none.
    /// </param>
    private readonly record struct Choice(int Group, int Number);

    /// <param name="PlacementCount">How many blocks were placed before the choice.</param>
    /// <param name="FirstChoice">
    /// The index of this frame's first untried choice in the list of choices. The frame's choices end where those of the next frame begin.
    /// </param>
    private readonly record struct Frame(int PlacementCount, int FirstChoice);
}
