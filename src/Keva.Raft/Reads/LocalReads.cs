namespace Keva.Raft.Reads;

/// <summary>
/// The reads of this server's clients that wait for the leader's confirmation. If the leader changes, or if this server changes its role,
/// the reads keep waiting. The server then asks the next leader to confirm them.
/// </summary>
internal sealed class LocalReads(int timeoutTicks)
{
    private readonly SortedDictionary<long, int> ageOf = [];

    public bool IsEmpty => ageOf.Count == 0;

    public IReadOnlyList<long> Ids => ageOf.Keys.ToArray();

    public void Add(long readId) => ageOf.Add(readId, 0);

    /// <summary>Returns false if the read is no longer waiting, because it was already confirmed or has timed out.</summary>
    public bool Remove(long readId) => ageOf.Remove(readId);

    /// <summary>Forgets the reads that have waited too long. No client can be waiting for them any more.</summary>
    public void Tick()
    {
        if (ageOf.Count == 0)
        {
            return;
        }

        foreach (var id in Ids)
        {
            var age = ageOf[id] + 1;
            if (age > timeoutTicks)
            {
                ageOf.Remove(id);
            }
            else
            {
                ageOf[id] = age;
            }
        }
    }
}
