namespace Keva.Client.Requests;

/// <summary>Reads the pages of one list. All pages show the moment of the first, if the cluster keeps moments.</summary>
internal sealed class MomentPages(Func<KevaRange, CancellationToken, Task<KevaPage>> read, TimeProvider clock, KevaRange first)
{
    private static readonly TimeSpan RenewalInterval = TimeSpan.FromMinutes(1);

    private KevaRange next = first with { KeepsMoment = true };
    private bool isKept;
    private long renewedAt;

    public bool HasMore { get; private set; } = true;

    /// <exception cref="KevaException"><c>compacted</c>: the cluster has had to give the moment up.</exception>
    public async Task<IReadOnlyList<KevaKey>> ReadNextAsync(CancellationToken cancellation)
    {
        var page = await read(next, cancellation).ConfigureAwait(false);
        next = next.NextRange(page);
        HasMore = page.Next is not null;
        isKept = page.IsKept;
        renewedAt = clock.GetTimestamp();
        return page.Keys;
    }

    /// <summary>If the last page has ended between the two texts, the next page begins after <paramref name="to"/>.</summary>
    public void Skip(string from, string to)
    {
        if (string.CompareOrdinal(next.After, from) >= 0 && string.CompareOrdinal(next.After, to) < 0)
        {
            next = next with { After = to, AfterBytes = null };
        }
    }

    /// <summary>Call this after each key: a slow consumer may need longer for one page than the cluster keeps a moment.</summary>
    public Task RenewIfDueAsync(CancellationToken cancellation) =>
        isKept && HasMore && clock.GetElapsedTime(renewedAt) >= RenewalInterval ? RenewAsync(cancellation) : Task.CompletedTask;

    private async Task RenewAsync(CancellationToken cancellation)
    {
        try
        {
            // Any page renews the moment.
            await read(next with { Limit = 1, WithValues = false }, cancellation).ConfigureAwait(false);
        }
        catch (KevaException)
        {
            // The keys of this page are here already. If the failure lasts, the next page reports it.
        }

        renewedAt = clock.GetTimestamp();
    }
}
