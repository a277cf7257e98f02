using Keva.Node.Backups.Transfer;

namespace Keva.Simulator.Backups;

/// <summary>A backup directory in memory. Several nodes may share it.</summary>
internal sealed class SimulatedBackupDisk : IBackupDisk
{
    private readonly SortedDictionary<string, Content> files = new(StringComparer.Ordinal);

    public string Path => "backups";

    public long Capacity { get; set; } = 1L << 40;

    /// <summary>Given the size of a write, returns how many bytes are stored. The write fails unless these are all.</summary>
    public Func<int, int>? Tear { get; set; }

    /// <summary>Called after each change of a file.</summary>
    public Action Changed { get; set; } = static () => { };

    /// <summary>Whether <see cref="Damage"/> has changed a file.</summary>
    public bool IsDamaged { get; private set; }

    public long UsedBytes => files.Values.Sum(file => file.Bytes.Count);

    public IReadOnlyList<(string Name, long Bytes)> List(string prefix) =>
        [.. files.Where(file => file.Key.StartsWith(prefix, StringComparison.Ordinal)).Select(file => (file.Key, file.Value.Bytes.Count))];

    public Stream Create(string name)
    {
        var content = new Content();
        return files.TryAdd(name, content) ? new Writer(this, content) : throw new IOException($"{name} exists");
    }

    public Stream Append(string name, long position)
    {
        var content = files[name] = files.GetValueOrDefault(name) ?? new Content();
        if (position > content.Bytes.Count)
        {
            throw new InvalidOperationException($"{name} would get a hole");
        }

        content.Bytes.RemoveRange((int)position, content.Bytes.Count - (int)position);
        content.Durable = Math.Min(content.Durable, content.Bytes.Count);
        return new Writer(this, content);
    }

    public Stream OpenRead(string name) =>
        new MemoryStream([.. (files.GetValueOrDefault(name) ?? throw new FileNotFoundException(name)).Bytes], writable: false);

    public void Sync(Stream file) => ((Writer)file).Content.Durable = ((Writer)file).Content.Bytes.Count;

    public void SyncName(string name) => files[name].HasDurableName = true;

    public void Rename(string from, string to)
    {
        files[to] = files.Remove(from, out var content) ? content : throw new FileNotFoundException(from);
        Changed();
    }

    public void Delete(string name)
    {
        files.Remove(name);
        Changed();
    }

    public long? FindFreeBytes() => Math.Max(0, Capacity - UsedBytes);

    /// <summary>A node's files lose what was not synced, or get zeros there. Returns whether a change file is torn.</summary>
    public bool Crash(string prefix, Func<int, int> below)
    {
        var isTorn = false;
        foreach (var (name, file) in files.Where(file => file.Key.StartsWith(prefix, StringComparison.Ordinal)).ToArray())
        {
            var unsynced = file.Bytes.Count - file.Durable;
            var lost = below(unsynced + 1);
            isTorn |= unsynced > 0 && name.Contains(".changes", StringComparison.Ordinal);
            file.Bytes.RemoveRange(file.Bytes.Count - lost, lost);
            file.Bytes.AddRange(new byte[file.Durable > 0 ? below(2) * lost : 0]);
            file.Durable = file.Bytes.Count;
            if (!file.HasDurableName)
            {
                files.Remove(name);
            }
        }

        return isTorn;
    }

    /// <summary>Flips a byte in one file.</summary>
    public void Damage(Func<int, int> below)
    {
        var candidates = files.Values.Where(file => file.Bytes.Count > 0).ToArray();
        if (candidates.Length > 0)
        {
            var bytes = candidates[below(candidates.Length)].Bytes;
            bytes[below(bytes.Count)] ^= 0xff;
            IsDamaged = true;
        }
    }

    private sealed class Content
    {
        public List<byte> Bytes { get; } = [];

        public int Durable { get; set; }

        public bool HasDurableName { get; set; }
    }

    private sealed class Writer(SimulatedBackupDisk disk, Content content) : MemoryStream
    {
        public Content Content => content;

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            var stored = (int)Math.Min(disk.Tear?.Invoke(buffer.Length) ?? buffer.Length, disk.FindFreeBytes()!.Value);
            content.Bytes.AddRange(buffer[..stored]);
            disk.Changed();
            if (stored < buffer.Length)
            {
                throw new IOException("No space left on device");
            }
        }
    }
}
