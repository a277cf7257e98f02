using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Store.Versions;

namespace Keva.Node.Services.Versions;

/// <summary>Reads versions page by page, so that a large rule delays no other request.</summary>
internal static class VersionScan
{
    /// <summary>
    /// Visits the versions in the order of their keys, and the versions of one key from oldest to newest. The scan reads this node's
    /// replica, so the caller must first make a read with the consistency that it wants.
    /// </summary>
    /// <param name="beginning">From <see cref="VersionKeys"/>.</param>
    /// <param name="visit">Gets each version, and the number of bytes that the version takes from its rule's budget.</param>
    public static async Task<KevaFailure?> RunAsync(IKeyStore store, byte[] beginning, Action<KeyVersion, long> visit)
    {
        var range = new KeyRange { Prefix = beginning, WithValues = true };
        while (true)
        {
            var page = await store.ListAsync(range, ReadConsistency.Stale);
            foreach (var record in page.Keys)
            {
                if (KeyVersion.From(record.Key.Span, record.Value) is { } version)
                {
                    visit(version, VersionIndex.ChargeOf(record.Key.Length, record.ValueLength));
                }
            }

            if (page.Next is not { } next)
            {
                return page.Error;
            }

            range = range with { After = next };
        }
    }
}
