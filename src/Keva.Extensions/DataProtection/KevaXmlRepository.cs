using System.Xml.Linq;
using Keva.Client;
using Keva.Client.Requests;
using Microsoft.AspNetCore.DataProtection.Repositories;

namespace Keva.Extensions.DataProtection;

/// <summary>
/// Stores the keys of ASP.NET's data protection, and their revocations. Each data protection key and each revocation is stored under its
/// own Keva key, which is written only once.
/// </summary>
internal sealed class KevaXmlRepository(KevaClient client, string prefix) : IDeletableXmlRepository
{
    private const int MaxNameLength = 200;

    /// <summary>
    /// The timeout of a read, which is long enough for the election of a new leader. Until an application has loaded its data protection
    /// keys, it tries to read them in every request that it handles. If Keva does not answer, only the first requests wait this long, and
    /// the circuit breaker fails later requests at once.
    /// </summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    private readonly KevaClient reader = CreateReader(client, prefix);
    private readonly KevaClient writer = client.OnCallingThread();
    private readonly ClusterCircuitBreaker breaker = new(
        "data protection's requests", () => client.ListPageAsync(new KevaRange { Prefix = prefix, Limit = 1 }), client.Runtime.Clock);

    /// <summary>Throws if an element cannot be read. Skipping the element is not safe, because it may revoke a key.</summary>
    public IReadOnlyCollection<XElement> GetAllElements() => [.. Read().Select(stored => stored.Element)];

    public void StoreElement(XElement element, string friendlyName)
    {
        ArgumentNullException.ThrowIfNull(element);
        Blocking.Wait(() => StoreAsync(element.ToString(SaveOptions.DisableFormatting), friendlyName));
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

    private sealed record StoredElement(string Key, XElement Element) : IDeletableElement
    {
        public int? DeletionOrder { get; set; }
    }
}
