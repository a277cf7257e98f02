using System.Xml.Linq;
using Keva.Client;
using Keva.Client.Requests;
using Microsoft.AspNetCore.DataProtection.Repositories;

namespace Keva.Extensions.DataProtection;

/// <summary>
/// Stores the keys of ASP.NET's data protection, and their revocations. Each data protection key and each revocation is stored under its
/// own Keva key, which is written only once.
/// </summary>
/// <remarks>
/// If ASP.NET finds no usable key, it creates one, stores it, reads all keys again, and uses the newest for about a day. So instances that
/// start together would each use a key that some of the others do not know. Such a key is therefore named after the elements that the
/// instance has just read. Only one of the instances can store under that name, and the others find its key in their next read.
/// </remarks>
internal sealed class KevaXmlRepository(KevaClient client, string prefix) : IDeletableXmlRepository
{
    private const int MaxNameLength = 200;

    /// <summary>
    /// The timeout of a read, which is long enough for the election of a new leader. Until an application has loaded its data protection
    /// keys, it tries to read them in every request that it handles. If Keva does not answer, only the first requests wait this long, and
    /// the circuit breaker fails later requests at once.
    /// </summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>ASP.NET stores its key right after its read. A later key is the application's own decision, and is always stored.</summary>
    private static readonly TimeSpan MaxTimeAfterRead = TimeSpan.FromMinutes(1);

    private readonly KevaClient reader = CreateReader(client, prefix);
    private readonly KevaClient writer = client.OnCallingThread();
    private readonly ClusterCircuitBreaker breaker = new(
        "data protection's requests", () => client.ListPageAsync(new KevaRange { Prefix = prefix, Limit = 1 }), client.Runtime.Clock);

    // Null if this instance has stored an element since its last read.
    private volatile Reading? lastRead;

    /// <summary>Throws if an element cannot be read. Skipping the element is not safe, because it may revoke a key.</summary>
    public IReadOnlyCollection<XElement> GetAllElements()
    {
        var elements = Read();
        var digest = SafeName.Of(string.Join('\n', elements.Select(static stored => stored.Key)), maxBytes: 0);
        lastRead = new Reading($"{prefix}key-after-{digest}", writer.Runtime.Clock.GetTimestamp());
        return [.. elements.Select(static stored => stored.Element)];
    }

    public void StoreElement(XElement element, string friendlyName)
    {
        ArgumentNullException.ThrowIfNull(element);
        var text = element.ToString(SaveOptions.DisableFormatting);
        if (lastRead is { } read && writer.Runtime.Clock.GetElapsedTime(read.At) < MaxTimeAfterRead && IsKeyForNow(element))
        {
            // If the name is taken, another instance has stored the missing key.
            Blocking.Wait(() => writer.TrySetAsync(read.NextKey, text, ifRevision: 0));
        }
        else
        {
            Blocking.Wait(() => StoreAsync(text, friendlyName));
        }

        lastRead = null;
    }

    public bool DeleteElements(Action<IReadOnlyCollection<IDeletableElement>> chooseElements)
    {
        ArgumentNullException.ThrowIfNull(chooseElements);
        var elements = Read();
        chooseElements(elements);
        try
        {
            foreach (var chosen in elements.Where(element => element.DeletionOrder is not null).OrderBy(element => element.DeletionOrder))
            {
                Blocking.Wait(() => writer.DeleteAsync(chosen.Key));
            }

            return true;
        }
        catch (KevaException)
        {
            return false;
        }
    }

    private static KevaClient CreateReader(KevaClient client, string prefix)
    {
        client.DeclareRight($"write:{prefix}*");
        return client.WithTimeout(Timeout).OnCallingThread();
    }

    /// <summary>A key that becomes active later needs no agreement, because all instances read it before they use it.</summary>
    private static bool IsKeyForNow(XElement element) =>
        element.Name == "key" && (DateTimeOffset?)element.Element("activationDate") <= (DateTimeOffset?)element.Element("creationDate");

    private List<StoredElement> Read() => Blocking.Wait(() => breaker.CallAsync(ReadAsync).AsTask());

    private async Task<List<StoredElement>> ReadAsync()
    {
        var elements = new List<StoredElement>();
        foreach (var entry in await ListRequests.ReadAllAsync(reader, prefix).ConfigureAwait(false))
        {
            elements.Add(new StoredElement(entry.Key, XElement.Parse(entry.Text)));
        }

        return elements;
    }

    /// <summary>Never overwrites an existing element. If the name is taken, the new element gets a different name.</summary>
    private async Task StoreAsync(string text, string? friendlyName)
    {
        var isUsable = friendlyName is { Length: > 0 and <= MaxNameLength }
            && friendlyName.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_');
        var name = prefix + (isUsable ? friendlyName : writer.Runtime.NewGuid().ToString());
        var key = name;
        while (await writer.TrySetAsync(key, text, ifRevision: 0).ConfigureAwait(false) is null)
        {
            // If an earlier call stored the element but its answer was lost, the caller stores the element again. That must not create a
            // second copy: if a data protection key occurs twice, ASP.NET can read none of the keys.
            if ((await writer.GetAsync(key).ConfigureAwait(false))?.Text == text)
            {
                return;
            }

            key = $"{name}-{writer.Runtime.NewGuid()}";
        }
    }

    /// <param name="NextKey">The Keva key for a data protection key that follows this read.</param>
    private sealed record Reading(string NextKey, long At);

    private sealed record StoredElement(string Key, XElement Element) : IDeletableElement
    {
        public int? DeletionOrder { get; set; }
    }
}
