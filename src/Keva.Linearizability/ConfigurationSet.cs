namespace Keva.Linearizability;

/// <summary>
/// The configurations that the search has already visited, so that it searches none of them twice (Lowe, 2017). A configuration consists
/// of the blocks that are already ordered and the state of the key. Configurations are compared exactly and not only by a hash. Otherwise,
/// a collision could make a correct history look like a violation.
/// <para>
/// Writes of unknown outcome are optional, and are grouped by their effect. Each configuration also says how many writes of each group it
/// has used. Suppose that configuration A has used fewer optional writes than B, and is otherwise equal to B. Then the search can reach
/// everything from A that it can reach from B. So if the set contains A, B counts as already searched, too.
/// </para>
/// </summary>
internal sealed class ConfigurationSet
{
    private const int InitialSlots = 1024;

    // Each entry has three parts: the length of its configuration in 64-bit words, the configuration itself, and the count of used optional
    // writes for each group.
    private ulong[] entries = new ulong[16 * InitialSlots];
    private int entriesEnd;
    private int[] slots = new int[InitialSlots];
    private int count;

    /// <summary>
    /// Adds a configuration. Returns false if the set already contains this configuration, or a configuration that differs only in having
    /// used fewer optional writes.
    /// </summary>
    public bool Add(ReadOnlySpan<ulong> configuration, ReadOnlySpan<int> used)
    {
        var slot = FirstSlotOf(configuration);
        for (; slots[slot] != 0; slot = (slot + 1) & (slots.Length - 1))
        {
            if (ConfigurationAt(slots[slot]).SequenceEqual(configuration) && IsNoWorse(slots[slot], configuration.Length, used))
            {
                return false;
            }
        }

        slots[slot] = Append(configuration, used);
        if (2 * ++count > slots.Length)
        {
            DoubleSlots();
        }

        return true;
    }

    private int FirstSlotOf(ReadOnlySpan<ulong> configuration)
    {
        // Mix each word into the hash. The multiplier is the constant from Fibonacci hashing (Knuth, TAOCP 3, 6.4).
        var hash = (ulong)configuration.Length;
        foreach (var word in configuration)
        {
            hash = (hash ^ word) * 0x9E3779B97F4A7C15;
            hash ^= hash >> 32;
        }

        return (int)(hash & (ulong)(slots.Length - 1));
    }

    /// <summary>
    /// Returns a stored configuration of the search. <paramref name="name"/> is the value in a slot of the hash table: the offset of the
    /// configuration in <see cref="entries"/>, plus one. One is added because the value 0 marks a free slot.
    /// </summary>
    private ReadOnlySpan<ulong> ConfigurationAt(int name) => entries.AsSpan(name, (int)entries[name - 1]);

    private bool IsNoWorse(int name, int length, ReadOnlySpan<int> used)
    {
        for (var group = 0; group < used.Length; group++)
        {
            if (entries[name + length + group] > (ulong)used[group])
            {
                return false;
            }
        }

        return true;
    }

    private int Append(ReadOnlySpan<ulong> configuration, ReadOnlySpan<int> used)
    {
        var end = entriesEnd + 1 + configuration.Length + used.Length;
        if (end > entries.Length)
        {
            Array.Resize(ref entries, Math.Max(end, 2 * entries.Length));
        }

        entries[entriesEnd] = (ulong)configuration.Length;
        configuration.CopyTo(entries.AsSpan(entriesEnd + 1));
        for (var group = 0; group < used.Length; group++)
        {
            entries[entriesEnd + 1 + configuration.Length + group] = (ulong)used[group];
        }

        var name = entriesEnd + 1;
        entriesEnd = end;
        return name;
    }

    private void DoubleSlots()
    {
        var names = slots;
        slots = new int[2 * names.Length];
        foreach (var name in names.Where(name => name != 0))
        {
            var slot = FirstSlotOf(ConfigurationAt(name));
            while (slots[slot] != 0)
            {
                slot = (slot + 1) & (slots.Length - 1);
            }

            slots[slot] = name;
        }
    }
}
