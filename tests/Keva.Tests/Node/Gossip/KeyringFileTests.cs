using System.Text.Json;
using Keva.Node.Gossip;
using Keva.Serf;

namespace Keva.Tests.Node.Gossip;

public sealed class KeyringFileTests : IDisposable
{
    private static readonly byte[] Key = [.. Enumerable.Range(0, 32).Select(i => (byte)i)];
    private static readonly byte[] Other = [.. Enumerable.Range(1, 16).Select(i => (byte)i)];
    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("keva-keyring-");

    private string FilePath => Path.Combine(directory.FullName, "keyring.json");

    public void Dispose() => directory.Delete(recursive: true);

    [Fact]
    public void A_full_keyring_refuses_a_new_key()
    {
        var keys = Enumerable.Range(0, Keyring.MostKeys + 1).Select(number => (byte[])[(byte)number, .. new byte[15]]).ToArray();
        var full = Keyring.Of(keys[..^1]);

        Assert.Same(full, full.Add(keys[0]));
        Assert.Contains("remove old ones", Assert.Throws<ArgumentException>(() => full.Add(keys[^1])).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_typed_key_in_the_file_may_have_unused_bits()
    {
        File.WriteAllText(FilePath, """["AQIDBAUGBwgJCgsMDQ4PEB=="]""");

        Assert.Equal(Other, KeyringFile.Open(directory.FullName, Key).Initial.Primary);
    }

    [Fact]
    public void Without_a_file_the_keyring_has_the_configured_key_or_is_empty()
    {
        Assert.True(KeyringFile.Open(directory.FullName, ReadOnlyMemory<byte>.Empty).Initial.IsEmpty);
        Assert.Equal(Key, KeyringFile.Open(directory.FullName, Key).Initial.Primary);
        Assert.False(File.Exists(FilePath));
    }

    [Fact]
    public async Task The_last_saved_keyring_overrides_the_settings_and_only_its_owner_can_read_the_file()
    {
        var file = KeyringFile.Open(directory.FullName, Key);
        var saves = Enumerable.Range(0, 20).Select(_ => SaveAsync(file, Keyring.Of(Key))).ToList();
        saves.Add(SaveAsync(file, Keyring.Of(Other, Key)));
        Assert.All(await Task.WhenAll(saves), Assert.Null);

        Assert.Equal([Other, Key], KeyringFile.Open(directory.FullName, Key).Initial.Keys);
        Assert.Equal(
            [Convert.ToBase64String(Other), Convert.ToBase64String(Key)],
            JsonSerializer.Deserialize<string[]>(File.ReadAllText(FilePath))!);
        Assert.Equal(["keyring.json"], directory.GetFiles().Select(found => found.Name));
        if (!OperatingSystem.IsWindows())
        {
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(FilePath));
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("[]")]
    [InlineData("{}")]
    [InlineData("null")]
    [InlineData("[\"c2VjcmV0\"]")]
    [InlineData("[\"secret!\"]")]
    [InlineData("[null]")]
    [InlineData("[1]")]
    public void A_malformed_keyring_file_is_refused_without_revealing_its_content(string text)
    {
        File.WriteAllText(FilePath, text);

        var exception = Assert.Throws<IOException>(() => KeyringFile.Open(directory.FullName, Key));

        Assert.Contains($"{FilePath} is no keyring", exception.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", exception.ToString(), StringComparison.OrdinalIgnoreCase);
        Assert.DoesNotContain("c2VjcmV0", exception.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_keyring_that_cannot_be_written_is_reported()
    {
        var file = KeyringFile.Open(Path.Combine(directory.FullName, "missing"), Key);
        Assert.NotNull(await SaveAsync(file, Keyring.Of(Other)));
    }

    private static async Task<string?> SaveAsync(KeyringFile file, Keyring keyring)
    {
        var saved = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        file.Save(keyring, saved.SetResult);
        return await saved.Task.WaitAsync(TimeSpan.FromSeconds(20));
    }
}
