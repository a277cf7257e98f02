using System.Globalization;
using System.Security.Cryptography;
using Keva.Node.Base;
using Keva.Node.Gossip;

namespace Keva.Node.Recovery.Unattended;

/// <summary>
/// Shares the nodes' inventories. An inventory may not fit into one note, so it is cut into pages. Each page begins with the number of
/// pages and a hash of the whole inventory, so that a reader never joins the pages of two versions.
/// </summary>
internal sealed class InventoryExchange(GossipBoard board, TimeProvider clock)
{
    private const int HashBytes = 8;
    private const int HeaderBytes = 1 + HashBytes;
    private const int PageBytes = GossipBoard.MaxNoteBytes - HeaderBytes;
    private const int MaxPages = 64;

    // An answer may get lost, so an inventory counts for a few rounds.
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(8);

    private readonly SortedDictionary<string, (NodeInventory Inventory, long At)> received = new(StringComparer.Ordinal);
    private int postedPages;
    private int longest = 1;

    /// <summary>The latest inventories of the nodes, in the order of their names. This node's own is among them.</summary>
    public IEnumerable<NodeInventory> Recent =>
        received.Values.Where(one => clock.GetElapsedTime(one.At) < Lifetime).Select(one => one.Inventory);

    public static bool CanCarry(NodeInventory inventory) => inventory.Encode().Length <= MaxPages * PageBytes;

    public void Withdraw()
    {
        Post([]);
        received.Clear();
    }

    /// <summary>One round: posts this node's inventory, and asks for the others. Returns the inventories of this round alone.</summary>
    /// <param name="isObsolete">Ends the round early.</param>
    public async Task<IReadOnlyList<NodeInventory>> ShareAsync(NodeInventory own, Func<bool> isObsolete)
    {
        Post(Cut(own.Encode()));
        List<Func<List<QueryAnswer>>> queries = [];
        for (var page = 0; page < Math.Max(longest, postedPages); page++)
        {
            queries.Add(await board.AskAsync(TopicOf(page)));
        }

        await Polling.UntilAsync(isObsolete, GossipBoard.QueryTime, clock);
        var pages = queries.SelectMany(answers => answers())
            .Where(answer => answer.Payload.Length > HeaderBytes && answer.From != own.Name);
        List<NodeInventory> round = [own];
        foreach (var node in pages.GroupBy(answer => answer.From, answer => answer.Payload.ToArray(), StringComparer.Ordinal))
        {
            if (Join([.. node]) is { } inventory && inventory.Name == node.Key)
            {
                round.Add(inventory);
            }
        }

        round.ForEach(inventory => received[inventory.Name] = (inventory, clock.GetTimestamp()));
        return round;
    }

    // Release 1.3.0 has other inventories, under keva-inventory.
    private static string TopicOf(int page) => string.Create(CultureInfo.InvariantCulture, $"keva-node-inventory-{page}");

    private static byte[] HashOf(byte[] inventory) => SHA256.HashData(inventory)[..HashBytes];

    private static byte[][] Cut(byte[] inventory)
    {
        var pieces = inventory.Chunk(PageBytes).ToArray();
        byte[] header = [(byte)pieces.Length, .. HashOf(inventory)];
        return pieces.Length > MaxPages ? [] : Array.ConvertAll<byte[], byte[]>(pieces, piece => [.. header, .. piece]);
    }

    private void Post(byte[][] pages)
    {
        for (var page = 0; page < Math.Max(pages.Length, postedPages); page++)
        {
            board.Post(TopicOf(page), pages.ElementAtOrDefault(page));
        }

        postedPages = pages.Length;
    }

    /// <summary>Returns null unless the pages are one whole inventory.</summary>
    private NodeInventory? Join(byte[][] pages)
    {
        longest = Math.Clamp(pages[0][0], longest, MaxPages);
        var whole = pages.SelectMany(page => page[HeaderBytes..]).ToArray();
        return pages[0].AsSpan(1, HashBytes).SequenceEqual(HashOf(whole)) ? NodeInventory.Decode(whole) : null;
    }
}
