using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.DiskErrors;

/// <summary>A directory in which one call of one process fails.</summary>
internal sealed class FailingDisk : IDisposable
{
    private const string ChainEnded = "The saved changes end at revision";
    private const int Killed = 128 + 9;

    private readonly TemporaryDirectory root = new();
    private readonly TemporaryDirectory records = new();
    private ProgramResult? outcome;

    /// <param name="library">The compiled <c>failing-disk.c</c>.</param>
    /// <param name="fault">Null to only record the calls.</param>
    public FailingDisk(string library, DiskFault? fault)
    {
        Fault = fault;
        Environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["LD_PRELOAD"] = library,
            ["DISK_ROOT"] = root.Path,
            ["DISK_TRACE"] = records.WriteFile("trace", ""),
            ["DISK_DURABLE"] = records.Sub("durable"),
            ["DISK_FAULT"] = fault?.ToString() ?? "",
        };
    }

    public DiskFault? Fault { get; }

    /// <summary>The variables for the process that gets the fault.</summary>
    public IReadOnlyDictionary<string, string> Environment { get; }

    /// <summary>The calls so far. A running process may have written only a part of the last line.</summary>
    public DiskCall[] Calls => [.. File.ReadAllText(records.Sub("trace")).Split('\n').SkipLast(1).Select(DiskCall.Parse)];

    public bool HasFailed => Calls.Any(call => call.HasFailed);

    public string PathOf(string name) => Path.Join(root.Path, name);

    /// <summary>Copies the files of a directory to this disk, and returns the path of the copy.</summary>
    public string Copy(string directory, string name)
    {
        var copy = Directory.CreateDirectory(PathOf(name)).FullName;
        foreach (var file in Directory.GetFiles(directory))
        {
            File.Copy(file, Path.Combine(copy, Path.GetFileName(file)));
        }

        return copy;
    }

    /// <summary>Runs a command of <c>keva</c> with the fault, and calls <see cref="Finish"/>.</summary>
    public async Task<ProgramResult> RunAsync(params string[] command)
    {
        var result = await KevaProcess.RunAsync(command, environment: Environment);
        Finish(result);
        return result;
    }

    /// <summary>Records how the process has ended, and drops the writes that a failed sync has lost.</summary>
    public void Finish(ProgramResult result)
    {
        outcome = result;
        DropLostWrites(Calls);
    }

    /// <summary>An error must name a file on this disk, without a stack trace. After a success, each rename must be durable.</summary>
    public void AssertOutcomeIsTrue()
    {
        if (outcome is not { ExitCode: not Killed } result)
        {
            return;
        }

        var isReported = result.Errors.Split('\n').Any(line =>
            line.StartsWith("keva: ", StringComparison.Ordinal) && line.Contains(root.Path, StringComparison.Ordinal));
        if (result.ExitCode != 0)
        {
            var isClear = result.ExitCode == 1 && isReported && !result.Errors.Contains("   at ", StringComparison.Ordinal);
            Assert.True(HasFailed && isClear, $"no clear error of the disk, and exit code {result.ExitCode}: {result.Errors}");
        }
        else
        {
            Assert.DoesNotContain("crit: ", result.Errors, StringComparison.Ordinal);
            AssertRenamesAreDurable(Calls, hasWarnedOfChanges: result.Errors.Contains(ChainEnded, StringComparison.Ordinal));
        }
    }

    public void Dispose()
    {
        root.Dispose();
        records.Dispose();
    }

    private static void AssertRenamesAreDurable(DiskCall[] calls, bool hasWarnedOfChanges)
    {
        foreach (var (index, rename) in calls.Index().Where(call => call.Item is { Kind: DiskCall.Rename, HasFailed: false }))
        {
            Assert.True(
                calls[..index].LastOrDefault(call => call.File == rename.File) is null or { Kind: DiskCall.Sync, HasFailed: false },
                $"{rename.File} was renamed without a good sync");

            // A backup directory never fails a node, and a restore reads a change file under either of its names.
            var mayKeepOldName = hasWarnedOfChanges && rename.File.EndsWith(".changes.new", StringComparison.Ordinal);
            Assert.True(
                mayKeepOldName || calls[index..].Any(call => call.IsGood(DiskCall.Sync, Path.GetDirectoryName(rename.NewName))),
                $"the directory of {rename.NewName} had no good sync after the rename");
        }
    }

    /// <summary>
    /// After a failed sync, Linux still shows the unwritten data, but no later sync writes it. Once the data leaves the cache, the former
    /// bytes return, unless the program has written the same place again.
    /// </summary>
    private void DropLostWrites(DiskCall[] calls)
    {
        var failed = Array.FindIndex(calls, call => call is { Kind: DiskCall.Sync, HasFailed: true });
        if (failed < 0)
        {
            return;
        }

        var file = calls[failed].File;
        var lastGood = Array.FindLastIndex(calls, failed, call => call.IsGood(DiskCall.Sync, file));
        var isLost = new bool[calls.Max(call => call.Offset + call.Length)];
        foreach (var (index, call) in calls.Index().Skip(lastGood + 1).Where(call => !call.Item.HasFailed))
        {
            if (call.IsGood(DiskCall.Write, file))
            {
                Array.Fill(isLost, index < failed, call.Offset, call.Length);
            }
            else if (call.NewName == file)
            {
                Array.Clear(isLost);
            }
            else if (index > failed && call.IsGood(DiskCall.Rename, file))
            {
                file = call.NewName;
            }
        }

        if (File.Exists(PathOf(file)))
        {
            var durable = File.ReadAllBytes(records.Sub("durable"));
            var content = File.ReadAllBytes(PathOf(file));
            Array.Resize(ref durable, content.Length);
            Array.Resize(ref isLost, content.Length);
            File.WriteAllBytes(PathOf(file), content.Select((value, offset) => isLost[offset] ? durable[offset] : value).ToArray());
        }
    }
}
