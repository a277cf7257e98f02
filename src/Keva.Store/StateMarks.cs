namespace Keva.Store;

/// <summary>
/// The hashes of the state at the last <see cref="Capacity"/> indexes that are multiples of <see cref="Interval"/>.
/// Replicas apply entries at different speeds, so they cannot compare their present states. Instead, all replicas record their hash (a
/// mark) at the same indexes. Two replicas have a mark in common if their applied indexes are at most (<see cref="Capacity"/> - 1)
/// intervals apart.
/// </summary>
internal sealed class StateMarks
{
    /// <summary>
    /// The number of entries from one mark to the next. Every node of every release must use the same number, or the marks cannot be
    /// compared.
    /// </summary>
    public const int Interval = 1024;

    public const int Capacity = 16;

    private readonly StateMark[] ring = new StateMark[Capacity];
    private int count;

    public static bool IsDue(long index) => index % Interval == 0;

    /// <summary>Oldest first.</summary>
    public IReadOnlyList<StateMark> All
    {
        get
        {
            var marks = new StateMark[Math.Min(count, Capacity)];
            for (var i = 0; i < marks.Length; i++)
            {
                marks[i] = ring[(count - marks.Length + i) % Capacity];
            }

            return marks;
        }
    }

    public StateMark? Latest => count == 0 ? null : ring[(count - 1) % Capacity];

    public void Add(StateMark mark)
    {
        ring[count % Capacity] = mark;
        // The count never overflows: it is reduced by the size of the ring, which keeps the position in the ring the same.
        count = count + 1 == 2 * Capacity ? Capacity : count + 1;
    }
}
