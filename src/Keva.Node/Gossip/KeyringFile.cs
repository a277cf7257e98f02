using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization;
using Keva.Journal.Storage;
using Keva.Node.Base.Text;
using Keva.Serf;

namespace Keva.Node.Gossip;

/// <summary>
/// Stores the gossip keys in <c>keyring.json</c>, in the format of Serf agents: an array of keys in base64, the primary key first.
/// Operators can change the keys while the nodes are running, and a node records such changes only in this file. Therefore the file takes
/// precedence over the key in the settings.
/// </summary>
internal sealed class KeyringFile : IGossipKeys
{
    private const string FileName = "keyring.json";
    private const long MaxBytes = 64 * 1024;

    private readonly string path;
    private readonly Lock gate = new();
    private volatile Keyring latest;

    private KeyringFile(string path, Keyring initial)
    {
        this.path = path;
        Initial = initial;
        latest = initial;
    }

    public Keyring Initial { get; }

    /// <summary>The keys, with all changes since the start.</summary>
    internal Keyring Current => latest;

    public NonceSource Nonces => RandomNumberGenerator.Fill;

    /// <param name="directory">The working directory.</param>
    /// <param name="key">The key from the settings; empty for none.</param>
    /// <exception cref="IOException">The file exists, but cannot be read or is not a keyring. The message says what to do.</exception>
    public static KeyringFile Open(string directory, ReadOnlyMemory<byte> key)
    {
        var file = Path.Combine(directory, FileName);
        var keyring = File.Exists(file) switch
        {
            true => Read(file),
            _ when key.IsEmpty => Keyring.Empty,
            _ => Keyring.Of(key.ToArray()),
        };
        return new KeyringFile(file, keyring);
    }

    public void Save(Keyring keyring, Action<string?> saved)
    {
        latest = keyring;
        ThreadPool.QueueUserWorkItem(_ => saved(WriteLatest()));
    }

    private static Keyring Read(string file)
    {
        // No error message may quote the file's content, because it is secret. ReadAllText is used because it accepts a byte order mark at
        // the beginning of the file.
        try
        {
            if (new FileInfo(file).Length <= MaxBytes
                && JsonSerializer.Deserialize(File.ReadAllText(file), KeyringJson.Default.StringArray)
                    is { Length: > 0 and <= Keyring.MostKeys } keys)
            {
                return Keyring.Of(keys.Select(Base64Text.ClearUnusedBits).Select(Convert.FromBase64String));
            }
        }
        catch (Exception exception) when (exception is JsonException or FormatException or ArgumentException)
        {
            // The exception below reports the invalid file.
        }
        catch (UnauthorizedAccessException exception)
        {
            throw new IOException($"{file} cannot be read: {exception.Message}", exception);
        }

        throw new IOException(
            $"{file} is no keyring: it must be a JSON array of keys of 16, 24 or 32 bytes in base 64, the primary first; "
            + "copy it from another node, or delete it to begin with gossip.encrypt-key");
    }

    // Saves may run in any order, so each one writes the latest keyring.
    private string? WriteLatest()
    {
        lock (gate)
        {
            try
            {
                var keys = latest.Keys.Select(Convert.ToBase64String).ToArray();
                AtomicFile.Write(path, JsonSerializer.SerializeToUtf8Bytes(keys, KeyringJson.Default.StringArray));
                return null;
            }
            catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
            {
                return exception.Message;
            }
        }
    }
}

[JsonSerializable(typeof(string[]))]
internal sealed partial class KeyringJson : JsonSerializerContext;
