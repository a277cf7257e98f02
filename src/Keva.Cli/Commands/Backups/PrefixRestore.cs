using System.Globalization;
using Keva.Node.Copies;

namespace Keva.Cli.Commands.Backups;

/// <summary><c>keva restore --prefix --missing</c>: checks the whole backup, and then runs a <see cref="BackupImport"/>.</summary>
/// <param name="connection">The cluster.</param>
/// <param name="input">The backup.</param>
/// <param name="prefix">The prefix of the keys. It is not empty, so it matches none of Keva's own records.</param>
internal sealed class PrefixRestore(NodeConnection connection, BackupInput input, string prefix)
{
    private string Name => input.Name;

    public async Task<int> RunAsync(CancellationToken cancellation)
    {
        using var stop = new StopSignals(cancellation);
        try
        {
            await connection.CheckAsync(stop.Token);
            await using var file = await input.OpenSeekableAsync(stop.Token, prefix);
            await CheckAsync(file, stop.Token);
            return await new BackupImport(connection, Name, prefix).RunAsync(
                file,
                run => string.Create(CultureInfo.InvariantCulture, $"restored {run.Written} keys; {run.Existing} existed"),
                stop.Token);
        }
        catch (Exception exception) when (RequestFailure.OfUpload(exception, connection.Node, stop.Token) is var (problem, exitCode))
        {
            Terminal.Error(problem);
            return exitCode;
        }
    }

    /// <exception cref="IOException">The backup is damaged, or has no key with the prefix.</exception>
    private async Task CheckAsync(Stream file, CancellationToken cancellation)
    {
        using var reader = new BackupReader(file, Name);
        var description = await reader.BeginAsync(cancellation);
        var shown = Terminal.OneLine(prefix);
        foreach (var group in description.MissingSpaces.Where(Overlaps).Concat(description.MissingParts))
        {
            Terminal.Error($"{Name} lacks the keys of '{Terminal.OneLine(group)}', so some keys that begin with '{shown}' may not return");
        }

        using var progress = new ProgressLine();
        var hasKeys = false;
        await foreach (var _ in new BackupKeys(reader, prefix, TimeProvider.System).ReadAsync(cancellation))
        {
            hasKeys = true;
            progress.Print(() => $"checking: {BackupFile.ProgressOf(reader, file)}");
        }

        if (!hasKeys)
        {
            throw new IOException($"{Name} has no keys that begin with '{shown}', so nothing was restored. An older backup may have them");
        }
    }

    private bool Overlaps(string space) =>
        space.StartsWith(prefix, StringComparison.Ordinal) || prefix.StartsWith(space, StringComparison.Ordinal);
}
