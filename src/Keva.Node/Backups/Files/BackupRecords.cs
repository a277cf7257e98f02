using Keva.Store.Backups;

namespace Keva.Node.Backups.Files;

/// <summary>
/// A batch of records from a backup. The records are well-formed and sorted by key. They can be used only until the next records are read
/// into the same buffer.
/// </summary>
internal readonly struct BackupRecords
{
    internal BackupRecords(ReadOnlyMemory<byte> bytes) => Bytes = bytes;

    public ReadOnlyMemory<byte> Bytes { get; }

    public Enumerator GetEnumerator() => new(Bytes.Span);

    public ref struct Enumerator
    {
        private ReadOnlySpan<byte> rest;
        private BackupRecord current;

        internal Enumerator(ReadOnlySpan<byte> records)
        {
            rest = records;
            current = default;
        }

        public readonly BackupRecord Current => current;

        public bool MoveNext() => !rest.IsEmpty && BackupRecord.TryRead(ref rest, out current);
    }
}
