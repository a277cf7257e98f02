using System.Diagnostics;
using System.Xml.Linq;
using Keva.Client;
using Keva.Extensions.DataProtection;
using Keva.Node.Gateway;
using Keva.Tests.Node.Http;

namespace Keva.Tests.Extensions;

public sealed class KevaXmlRepositoryTests : IAsyncLifetime
{
    private static readonly XElement First = XElement.Parse("<key id='1'><text> ü &lt; </text></key>");
    private static readonly XElement Second = XElement.Parse("<key id='2' />");

    private TestGateway gateway = null!;
    private KevaClient client = null!;
    private KevaXmlRepository repository = null!;

    public async ValueTask InitializeAsync()
    {
        gateway = await TestGateway.StartAsync();
        client = new KevaClient(gateway.Server.Addresses[0].ToString());
        repository = new KevaXmlRepository(client, "keys/");
    }

    public async ValueTask DisposeAsync()
    {
        await client.DisposeAsync();
        await gateway.DisposeAsync();
    }

    /// <summary>An application without keys asks for them in each of its requests.</summary>
    [Fact]
    public void After_one_failed_read_the_repository_fails_fast()
    {
        gateway.Service.Failure = new KevaFailure(KevaError.NoLeader, "There is no leader.");
        Assert.Throws<KevaException>(() => repository.GetAllElements());
        var began = Stopwatch.GetTimestamp();
        for (var i = 0; i < 20; i++)
        {
            Assert.Contains(
                "There is no leader.", Assert.Throws<KevaException>(() => repository.GetAllElements()).Message, StringComparison.Ordinal);
        }

        // If the calls waited for the cluster, each would take three seconds.
        Assert.InRange(Stopwatch.GetElapsedTime(began), TimeSpan.Zero, TimeSpan.FromSeconds(30));
    }

    [Fact]
    public void StoreElement_accepts_any_name_and_is_idempotent()
    {
        Assert.Empty(repository.GetAllElements());
        repository.StoreElement(First, "key-1");
        repository.StoreElement(Second, "key-1");
        repository.StoreElement(First, "key-1");
        Assert.Equal(2, repository.GetAllElements().Count);

        repository.StoreElement(First, "no/key \0");
        repository.StoreElement(First, null!);
        var all = repository.GetAllElements();
        Assert.Equal((4, 3), (all.Count, all.Count(element => XNode.DeepEquals(element, First))));
        Assert.Contains("keys/key-1", gateway.Service.Keys);
    }

    [Fact]
    public async Task An_unreadable_element_throws_instead_of_being_skipped()
    {
        repository.StoreElement(First, "key-1");
        await client.SetAsync("keys/other", "no XML");
        Assert.Throws<System.Xml.XmlException>(() => repository.GetAllElements());
    }

    [Fact]
    public void DeleteElements_deletes_only_the_chosen_elements()
    {
        repository.StoreElement(First, "key-1");
        repository.StoreElement(Second, "key-2");
        Assert.True(
            repository.DeleteElements(elements => elements.Single(element => XNode.DeepEquals(element.Element, First)).DeletionOrder = 1));
        Assert.True(XNode.DeepEquals(Second, Assert.Single(repository.GetAllElements())));
    }
}
