using Keva.Store.Backups;

namespace Keva.Node.Backups.Files;

/// <summary>What a <see cref="CombinedBackupWriter"/> has written.</summary>
/// <param name="Keys">The number of users' keys.</param>
/// <param name="Skipped">Names the inputs that have a later state of a group than the result.</param>
internal sealed record CombinedBackup(BackupDescription Description, long Keys, long Bytes, IReadOnlyList<string> Skipped);

/// <summary>Writes a <see cref="BackupCombination"/> as an ordinary backup. It holds one frame of each input.</summary>
internal static class CombinedBackupWriter
{
    /// <summary>Unless this returns, the target is no whole backup.</summary>
    /// <param name="backups">Nothing may have been read from them.</param>
    /// <exception cref="IOException">A backup is damaged, or the target cannot be written.</exception>
    public static async Task<CombinedBackup> WriteAsync(IReadOnlyList<BackupReader> backups, Stream target, CancellationToken cancellation)
    {
        List<Input> inputs = [];
        foreach (var backup in backups)
        {
            inputs.Add(new Input(backup, await backup.BeginAsync(cancellation)));
        }

        var combination = new BackupCombination(inputs.Select(input => input.Description));
        var description = combination.Describe();
        var sources = description.Groups.ToDictionary(
            group => group.Prefix, group => combination.SourceOf(group.Prefix), StringComparer.Ordinal);
        using var output = new BackupRecordWriter();
        output.Begin(target, description);
        while (await NextAsync(inputs, cancellation) is { } input)
        {
            var source = sources.GetValueOrDefault(combination.OwnerOf(input.Current.Key)) ?? combination.Newest;
            if (ReferenceEquals(source, input.Description))
            {
                output.Add(input.Current);
            }

            input.MoveNext();
        }

        output.End();
        return new CombinedBackup(description, output.Keys, output.Bytes, [.. combination.DescribeSkipped()]);
    }

    /// <summary>Returns the input with the lowest key; null when all inputs have been read and verified.</summary>
    private static async ValueTask<Input?> NextAsync(List<Input> inputs, CancellationToken cancellation)
    {
        Input? lowest = null;
        foreach (var input in inputs)
        {
            if (await input.FillAsync(cancellation) && (lowest is null || input.Current.Key.SequenceCompareTo(lowest.Current.Key) < 0))
            {
                lowest = input;
            }
        }

        return lowest;
    }

    private sealed class Input(BackupReader reader, BackupDescription description)
    {
        private ReadOnlyMemory<byte> unread;
        private bool hasEnded;

        public BackupDescription Description => description;

        public BackupRecord Current
        {
            get
            {
                var bytes = unread.Span;
                BackupRecord.TryRead(ref bytes, out var record);
                return record;
            }
        }

        public void MoveNext() => unread = unread[Current.Size..];

        /// <summary>Returns whether there is a <see cref="Current"/> record.</summary>
        public async ValueTask<bool> FillAsync(CancellationToken cancellation)
        {
            if (unread.IsEmpty && !hasEnded)
            {
                var records = await reader.ReadAsync(cancellation);
                unread = records?.Bytes ?? default;
                hasEnded = records is null;
            }

            return !hasEnded;
        }
    }
}
