using System.Xml.Linq;
using Keva.Tests.Queues;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.DependencyInjection;

namespace Keva.Tests.Extensions;

/// <summary>Instances of an application that share the keys of ASP.NET's data protection.</summary>
public sealed class DataProtectionTests(InProcessNode shared) : IClassFixture<InProcessNode>
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(90);

    private readonly string prefix = $"{Guid.NewGuid():N}/";

    public enum Earlier
    {
        Nothing,
        ExpiredKey,
        RevokedKey,
    }

    [Theory]
    [InlineData(Earlier.Nothing)]
    [InlineData(Earlier.ExpiredKey)]
    [InlineData(Earlier.RevokedKey)]
    public async Task Instances_that_find_no_usable_key_at_the_same_time_use_one_new_key(Earlier earlier)
    {
        await using var first = CreateInstance();
        var keys = first.GetRequiredService<IKeyManager>();
        var now = DateTimeOffset.UtcNow;
        if (earlier == Earlier.ExpiredKey)
        {
            keys.CreateNewKey(now - 2 * Lifetime, now - Lifetime);
        }
        else if (earlier == Earlier.RevokedKey)
        {
            keys.RevokeKey(keys.CreateNewKey(now, now + Lifetime).KeyId);
        }

        // The first instance does all its work between the second instance's read and write.
        byte[] firstCookie = [];
        await using var second = CreateInstance(beforeStore: () => firstCookie = ProtectorOf(first).Protect([1]));
        var secondCookie = ProtectorOf(second).Protect([2]);

        Assert.Equal(earlier == Earlier.Nothing ? 1 : 2, keys.GetAllKeys().Count);
        Assert.Equal([1], ProtectorOf(second).Unprotect(firstCookie));
        Assert.Equal([2], ProtectorOf(first).Unprotect(secondCookie));
    }

    [Fact]
    public async Task Further_keys_and_keys_for_later_are_all_stored()
    {
        await using var first = CreateInstance();
        await using var second = CreateInstance();
        var one = first.GetRequiredService<IKeyManager>();
        var other = second.GetRequiredService<IKeyManager>();
        Assert.Empty(one.GetAllKeys());
        Assert.Empty(other.GetAllKeys());
        var now = DateTimeOffset.UtcNow;

        IKey[] created =
        [
            one.CreateNewKey(now, now + Lifetime),
            one.CreateNewKey(now, now + Lifetime),
            other.CreateNewKey(now + Lifetime, now + 2 * Lifetime),
        ];

        Assert.Equal(created.Select(key => key.KeyId).Order(), other.GetAllKeys().Select(key => key.KeyId).Order());
    }

    private static IDataProtector ProtectorOf(ServiceProvider instance) => instance.GetDataProtector("cookies");

    private ServiceProvider CreateInstance(Action? beforeStore = null)
    {
        var services = new ServiceCollection();
        services.AddKevaClient(shared.Node.Address);
        services.AddDataProtection().SetApplicationName("shop").PersistKeysToKeva(prefix).AddKeyEscrowSink(new Hook(beforeStore));
        return services.BuildServiceProvider();
    }

    /// <summary>ASP.NET gives a new key to its escrow just before it stores the key.</summary>
    private sealed class Hook(Action? act) : IKeyEscrowSink
    {
        public void Store(Guid keyId, XElement element) => act?.Invoke();
    }
}
