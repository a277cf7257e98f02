using Keva.Api;
using Keva.Cli.Commands.ImportExport;
using Keva.Cli.Connection;
using Keva.Cli.Printing;
using Keva.Client;
using Keva.Client.Json;
using Keva.Client.Requests;
using Keva.Journal.Storage;
using Keva.Node.Base.Text;

namespace Keva.Cli.Commands.Backups;

/// <summary>
/// <c>keva restore --prefix --replace</c>: makes the keys with a prefix what they were, with ordinary writes. The command keeps no state.
/// If it is interrupted, a second run compares again, and writes the rest.
/// </summary>
/// <param name="isConfirmed">Whether the user has agreed in advance.</param>
internal sealed class PrefixReplacement(NodeConnection connection, BackupInput input, bool isConfirmed)
    : ClusterDestination(connection, RestoreForm.Replace)
{
    /// <summary>The new file for the present keys; null to choose a name.</summary>
    public string? SavePath { get; init; }

    public override string Finishing(BackupInput source) => source.Repetition + (isConfirmed ? "" : " --yes");

    public override async Task<IReadOnlyList<string>> FindClusterIdsAsync(CancellationToken cancellation)
    {
        var answer = await Cluster.AskAsync(new NodeRequest("ids", HttpMethod.Get, "/v1/cluster/ids"), cancellation);
        var ids = KevaJson.Read(answer.Body.Span, ApiJson.Default.ClusterIdsModel);
        return [ids.ClusterId, .. ids.FormerIds.Reverse()];
    }

    public override async Task<string> WriteAsync(OpenBackup backup, CancellationToken cancellation)
    {
        if (Path.Exists(SavePath))
        {
            throw new IOException($"{SavePath} exists, and may have the only copy of some keys. Name a new file with --save");
        }

        // Scripts fill a staging cluster from another cluster's files. But files without these keys are the wrong ones.
        var (source, origin) = (backup.Description, "");
        if (!(await FindClusterIdsAsync(cancellation)).Contains(source.ClusterId, StringComparer.Ordinal))
        {
            origin = Terminal.OneLine($" in another cluster ('{source.Cluster}', {source.ClusterId})");
            Terminal.Line($"These keys were{origin}.");
            backup.RequireKeys(Keys);
        }

        await using var cluster = new KevaClient(Cluster);
        using var plan = new ReplacementPlan(Keys, TimeProvider.System);
        await plan.CompareAsync(backup, cluster, cancellation);
        if (plan.Count == 0)
        {
            return plan.HasFoundKeys ? Describe(plan) : throw new IOException(DescribeAbsence(backup));
        }

        Preview(plan);
        if (!await ConfirmAsync(cancellation))
        {
            throw new IOException($"to replace the keys, stop their writers, and run: {Finishing(input)}");
        }

        Terminal.Line($"saved the present keys to {Save(plan.Present)}, for keva import");

        // Printed first, so that the user has it even if the process is killed.
        Terminal.Line($"If this is interrupted, finish it with: {Finishing(input)}");
        var skipped = await CarryOutAsync(plan, cancellation);

        // A write also looks skipped if its answer was lost, and the request was repeated.
        using var rest = new ReplacementPlan(Keys, TimeProvider.System);
        await (skipped > 0 ? rest.CompareAsync(backup, cluster, cancellation) : Task.CompletedTask);
        return rest.Count > 0
            ? throw new IOException(Text($"{CountText.Of(rest.Count, "key has", "keys have")} changed meanwhile"))
            : Text($"{Keys} is as it was{origin}: changed {CountText.Of(plan.Changed, "key")}, deleted {plan.Deleted}");
    }

    /// <summary>Returns how many writes were skipped.</summary>
    private async Task<long> CarryOutAsync(ReplacementPlan plan, CancellationToken cancellation)
    {
        try
        {
            var (_, skipped) = await ImportAsync(plan.ReadStages().Select(stage => stage.ToAsyncEnumerable()), cancellation);
            return skipped;
        }
        catch (KevaException refusal) when (refusal.Code == ImportRun.StoreFull)
        {
            // The rest of the node's message is about one request, and advises deleting the keys that the user wants back.
            var limit = refusal.Message.Split(" Nothing was written.")[0];
            throw new IOException(
                $"the earlier state of {Keys} does not fit, even without the newer keys and values. {limit} "
                + "Raise that limit, or delete keys that you do not restore",
                refusal);
        }
    }

    private void Preview(ReplacementPlan plan)
    {
        Terminal.Line(Describe(plan));
        (string, List<string>, long)[] kinds = [("change", plan.FirstChanged, plan.Changed), ("delete", plan.FirstDeleted, plan.Deleted)];
        foreach (var (verb, first, count) in kinds)
        {
            first.ForEach(key => Terminal.Line($"  {verb} {Terminal.OneLine(key)}"));
            if (count > first.Count)
            {
                Terminal.Line(Text($"  {verb} {count - first.Count} more"));
            }
        }

        if (plan.ChangesQueues)
        {
            Terminal.Error("warning: these keys are in a queue. Jobs that were finished since will run again, and later jobs are deleted");
        }
    }

    private string Describe(ReplacementPlan plan) =>
        Text($"{Keys}: {CountText.Of(plan.Changed, "key")} to change, {plan.Deleted} to delete, ")
        + CountText.Of(plan.Unchanged, "is as it was", "are as they were")
        + (plan.Expired > 0 ? Text($"; {plan.Expired} have expired since, and do not return") : "")
        + (plan.Outlived > 0 ? Text($"; {plan.Outlived} keep their present time to live, because their earlier one is over") : "")
        + (plan.Spared > 0 ? Text($"; {plan.Spared} stay, because they belong to sessions or are left out of the changes") : "");

    private string DescribeAbsence(OpenBackup backup) => Keys.IsOneKey
        ? $"neither {backup.Name} nor the cluster has the key {Keys}. Check its spelling, or use --prefix"
        : $"neither {backup.Name} nor the cluster has a key that begins with {Keys}. Check its spelling";

    private async Task<bool> ConfirmAsync(CancellationToken cancellation)
    {
        if (!isConfirmed && (Console.IsInputRedirected || Console.IsErrorRedirected))
        {
            return false;
        }

        Terminal.Line("The keys do not change all at once. Programs that write them must be stopped.");
        if (isConfirmed)
        {
            return true;
        }

        await Console.Error.WriteAsync("To replace the keys now, type yes: ");
        return (await Task.Run(Console.ReadLine, CancellationToken.None).WaitAsync(cancellation))?.Trim() is "yes";
    }

    /// <summary>Returns the path of the new, durable file.</summary>
    private string Save(Stream present)
    {
        var stem = Text($"keva-replaced-{TimeProvider.System.GetUtcNow():yyyyMMdd'T'HHmmss'Z'}");
        var path = SavePath ?? Enumerable.Range(1, int.MaxValue - 1)
            .Select(number => number == 1 ? $"{stem}.jsonl" : Text($"{stem}-{number}.jsonl"))
            .First(name => !Path.Exists(name));
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        try
        {
            using var file = new FileStream(path, options);
            present.Position = 0;
            present.CopyTo(file);
            FileSync.FlushIfSupported(file.SafeFileHandle, path);
            DirectorySync.FlushNameIfSupported(file.Name);
            return path;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new IOException(
                $"the present keys cannot be saved ({exception.Message.TrimEnd('.')}). Name another file with --save", exception);
        }
    }
}
