using Keva.Cli.Connection;
using Keva.Cli.Printing;
using Keva.Client;
using Keva.Node.Backups.Moments;

namespace Keva.Cli.Commands.Backups;

/// <summary>Where one form of <c>keva restore</c> writes.</summary>
internal abstract class RestoreDestination(RestoreForm form)
{
    public RestoreForm Form => form;

    /// <summary>The destination needs only these keys.</summary>
    public KeySelection Keys { get; init; } = KeySelection.All;

    /// <summary>The one space or part that the destination restores; null for none.</summary>
    public string? Group { get; init; }

    /// <summary>The keys that must get exactly the state that the user has meant; null if a state of up to 2 s earlier will do.</summary>
    public UndoneKeys? UndoneKeys => form == RestoreForm.Replace || Keys.IsOneKey ? new(Keys.Bytes, Keys.IsOneKey) : null;

    /// <summary>The keys to build. A node that gets the whole backup may need its other keys, too.</summary>
    public byte[] NeededPrefix => Group is null ? Keys.Bytes : [];

    /// <summary>What a failure at this point leaves behind; null as long as nothing has changed.</summary>
    public string? Unfinished { get; protected set; }

    /// <summary>The command that finishes an interrupted restore.</summary>
    public virtual string Finishing(BackupInput input) => input.Repetition;

    /// <summary>The ids of the clusters whose files come first; none if any cluster's files are as good.</summary>
    public virtual Task<IReadOnlyList<string>> FindClusterIdsAsync(CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<string>>([]);

    /// <summary>Returns the report for the user.</summary>
    /// <exception cref="IOException">The restore is refused, or a file fails.</exception>
    /// <exception cref="KevaException">The cluster refuses the keys.</exception>
    public abstract Task<string> WriteAsync(OpenBackup backup, CancellationToken cancellation);
}

/// <summary>A refusal with an exit code of its own.</summary>
internal sealed class RestoreRefusedException(string message, int exitCode) : IOException(message)
{
    public int ExitCode => exitCode;
}

/// <summary>The steps of every restore: open the input, judge its gaps, check it, write it to the destination, and report.</summary>
/// <param name="connection">Null if the destination is no running cluster.</param>
/// <param name="isForced">Whether the user has given <c>--yes</c>.</param>
internal sealed class RestorePipeline(BackupInput input, NodeConnection? connection, bool isForced)
{
    public async Task<int> RunAsync(RestoreDestination destination, CancellationToken cancellation)
    {
        using var stop = new StopSignals(cancellation);
        try
        {
            if (connection is not null)
            {
                await connection.CheckAsync(stop.Token);
            }

            // A new node is complete only after the backup's last byte. So it needs no check beforehand, and no copy of a pipe.
            var isChecked = destination.Form != RestoreForm.NewNode;
            await using var backup = await input.OpenAsync(destination, connection, isReadTwice: isChecked, stop.Token);
            BackupGaps.Judge(backup, destination, isForced);
            if (isChecked)
            {
                await backup.CheckAsync(destination.Keys, stop.Token);
            }

            Terminal.Line(await destination.WriteAsync(backup, stop.Token));
            return ExitCode.Ok;
        }
        catch (Exception exception) when (Explain(exception, destination, stop.Token) is { } failure)
        {
            Terminal.Error(failure.Problem);
            MomentOptions.PrintAlternatives(exception, input.Suggestion);
            if (destination.Unfinished is { } state)
            {
                Terminal.Error(Terminal.OneLine($"{state}. To finish, run: {destination.Finishing(input)}"));
            }

            return failure.ExitCode;
        }
    }

    /// <summary>Returns null for an unexpected exception.</summary>
    private (string Problem, int ExitCode)? Explain(Exception error, RestoreDestination destination, CancellationToken stop)
    {
        var effect = destination.Unfinished is null ? "nothing was restored: " : "";
        return error switch
        {
            KevaException failure => (RequestFailure.Explain(failure, connection!.Node), RequestFailure.ExitCodeOf(failure)),
            OperationCanceledException when stop.IsCancellationRequested => ($"{effect}the command was stopped", ExitCode.Failure),
            IOException or UnauthorizedAccessException =>
                (effect + error.Message, (error as RestoreRefusedException)?.ExitCode ?? ExitCode.Failure),
            _ => null,
        };
    }
}
