using System.Diagnostics;
using System.Xml.Linq;
using Keva.Client;
using Keva.Extensions.DataProtection;
using Keva.Node.Gateway;
using Keva.Tests.Gateway;

namespace Keva.Tests.Extensions;

public sealed class KevaXmlRepositoryTests : IAsyncLifetime
{
    private static readonly XElement First = XElement.Parse("<key id='1'><text> ü &lt; </text></key>");
    private static readonly XElement Second = XElement.Parse("<key id='2' />");

    private TestGateway gateway = null!;
    private KevaClient client = null!;
    private KevaXmlRepository repository = null!;

    public async Task InitializeAsync()
    {
        gateway = await TestGateway.StartAsync();
        client = new KevaClient(gateway.Server.Addresses[0].ToString());
        repository = new KevaXmlRepository(client, "keys/");
    }

    public async Task DisposeAsync()
    {
        await client.DisposeAsync();
        await gateway.DisposeAsync();
    }

    /// <summary>An application without keys asks for them in each of its requests.</summary>
    [Fact]
    public void Only_the_first_to_ask_waits_for_a_cluster_that_does_not_serve()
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
    public void An_element_is_kept_whatever_its_name_and_once_however_often_it_is_stored()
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
    public async Task An_element_that_cannot_be_read_may_be_a_revocation_and_is_not_passed_over()
    {
        repository.StoreElement(First, "key-1");
        await client.SetAsync("keys/other", "no XML");
        Assert.Throws<System.Xml.XmlException>(() => repository.GetAllElements());
    }

    [Fact]
    public void What_is_chosen_is_deleted()
    {
        repository.StoreElement(First, "key-1");
        repository.StoreElement(Second, "key-2");
        Assert.True(
            repository.DeleteElements(elements => elements.Single(element => XNode.DeepEquals(element.Element, First)).DeletionOrder = 1));
        Assert.True(XNode.DeepEquals(Second, Assert.Single(repository.GetAllElements())));
    }
}
