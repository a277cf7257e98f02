using System.Diagnostics;
using Keva.Client;

namespace Keva.FusionCache;

/// <summary>
/// Tells all instances that a change of the cache was not announced, so that they expire their entries. FusionCache repeats a failed
/// message only for the duration of an entry, by default 30 s. The notice is repeated until the cluster has it.
/// </summary>
/// <param name="send">Writes a message to the channel.</param>
internal sealed class GapNotice(Func<byte[], Task> send, TimeProvider clock)
{
    // FusionCache's messages begin with the version of their format. So release 1.0.0 cannot read the notice, and also expires its entries.
    private const byte Marker = 0xFF;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(500);

    private bool isOwed;
    private bool isSending;

    public static bool IsNotice(ReadOnlySpan<byte> message) => message is [Marker, ..];

    public void Owe()
    {
        Interlocked.Exchange(ref isOwed, true);
        if (!Interlocked.Exchange(ref isSending, true))
        {
            _ = SendAsync();
        }
    }

    private async Task SendAsync()
    {
        // The notice outlives the failed call, so keep it out of that call's trace.
        Activity.Current = null;
        do
        {
            await Task.Delay(RetryInterval, clock).ConfigureAwait(false);
            Interlocked.Exchange(ref isOwed, false);
            try
            {
                await send([Marker]).ConfigureAwait(false);
            }
            catch (KevaException)
            {
                Interlocked.Exchange(ref isOwed, true);
            }
            catch (InvalidOperationException)
            {
                // The cache or the client was disposed of.
            }

            Interlocked.Exchange(ref isSending, false);
        }
        while (Volatile.Read(ref isOwed) && !Interlocked.Exchange(ref isSending, true));
    }
}
