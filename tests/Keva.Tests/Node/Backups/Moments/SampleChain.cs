using System.Buffers;
using System.Text;
using Keva.Node.Backups.Changes;
using Keva.Node.Backups.Files;
using Keva.Node.Backups.Moments;
using Keva.Node.Backups.Transfer;
using Keva.Node.Group.Checkpoints;
using Keva.Store;
using Keva.Store.Backups;
using Keva.Store.Commands;
using Keva.Tests.Node.Backups.Files;

namespace Keva.Tests.Node.Backups.Moments;

/// <summary>A store that writes backups and change files into a directory, step by step. Its moments are a second apart.</summary>
internal sealed class SampleChain : IChangeSink
{
    public static readonly DateTimeOffset Start = new(2027, 1, 5, 14, 0, 0, TimeSpan.Zero);

    private readonly string directory;
    private readonly string node;
    private readonly string cluster;
    private readonly StateMachine state = new();
    private readonly ChangeRecorder recorder;
    private readonly ArrayBufferWriter<byte> frame = new();
    private ChangeFileName name;
    private UInt128 hash;
    private long savedRevision;

    public SampleChain(string directory, string node = "host1", string cluster = "00aa", ulong chain = 1)
    {
        (this.directory, this.node, this.cluster) = (directory, node, cluster);
        name = new ChangeFileName($"{node}-{cluster}", Backup: 0, chain, Number: 1, IsFinished: true);
        recorder = new ChangeRecorder(this, group: 0);
        state.SummarizeRemovalsAbove(1 << 20);
    }

    public DateTimeOffset Now { get; set; } = Start;

    public ulong? Term { get; init; }

    public string[] Without { get; init; } = [];

    /// <summary>Whether the moments say how long each state was current. Those of release 1.1.0 do not.</summary>
    public bool HasProofs { get; init; }

    /// <summary>Until when the last moment is known to have been current.</summary>
    public DateTimeOffset? CurrentUntil { get; set; }

    /// <summary>A backup of the store after each revision.</summary>
    public Dictionary<long, byte[]> States { get; } = [];

    public long Revision => state.Revision;

    private string Path => System.IO.Path.Combine(directory, name.ToString());

    public static TransactionStep Set(string key, string value) => TransactionStep.Set(Bytes(key), Bytes(value));

    public static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    public static async Task<ClusterFiles> ReadAsync(string directory, string? cluster = null)
    {
        var disk = new BackupDisk(directory);
        return ClusterChoice.Choose(disk, await BackupCatalog.ReadAsync(disk, default), cluster);
    }

    public static async Task<RestorePoint> FindAsync(string directory, RestoreTarget target) =>
        new MomentFinder(new BackupDisk(directory), await ReadAsync(directory), static _ => { }).Find(target);

    public static async Task<byte[]> BuildAsync(string directory, RestorePoint point)
    {
        using var built = new MemoryStream();
        using var builder = new BackupBuilder(new BackupDisk(directory), point, static _ => { });
        await builder.BuildAsync(built, default);
        return built.ToArray();
    }

    public SampleChain Run(params TransactionStep[] steps)
    {
        var command = new Transaction([], [.. steps], []) { Time = Now.ToUnixTimeMilliseconds() };
        state.ApplyRecorded(state.AppliedIndex + 1, 1, command.Encode(new ProposalOrigin(1, 1)), changes: null, recorder);
        States[Revision] = SampleBackup.Of(state, recordsInPart: 100);
        return this;
    }

    /// <summary>Writes the changes so far, with a moment.</summary>
    public SampleChain Save()
    {
        Now += TimeSpan.FromSeconds(1);
        new MomentRecord(Revision, Now, HasProofs ? Now : null, HasProofs ? CurrentUntil : null).ToChange().AppendTo(frame);
        CurrentUntil = Now;
        using var file = new FileStream(Path, FileMode.Append);
        hash = file.Length > 0 ? hash : ChangeFormat.Begin(file, new ChangeFileHeader(name.Chain, name.Number, savedRevision, hash));
        hash = ChangeFormat.WriteFrame(file, name.Chain, hash, frame.WrittenSpan);
        frame.ResetWrittenCount();
        savedRevision = Revision;
        return this;
    }

    /// <summary>Returns the path of the finished file.</summary>
    public string FinishFile()
    {
        var path = Path;
        name = name with { Number = name.Number + (File.Exists(path) ? 1 : 0) };
        return path;
    }

    /// <summary>Writes one key and one moment in each second.</summary>
    public SampleChain Work(int seconds, string value = "")
    {
        Enumerable.Range(0, seconds).ToList().ForEach(_ => Run(Set("a", value)).Save());
        return this;
    }

    /// <summary>Returns the path of the backup.</summary>
    /// <param name="groups">The backup's spaces.</param>
    public string BackUp(params BackupSpace[] groups)
    {
        FinishFile();
        frame.ResetWrittenCount();
        name = name with { Backup = name.Backup + 1 };
        var description = new BackupDescription("demo", cluster, node, Now.UtcDateTime, Revision, "1.1.0")
        {
            Spaces = groups.Length > 0 ? groups : null,
            Main = new(1, state.AppliedIndex),
            Chain = new ChainLink(ChainLink.IdOf(name.Chain), name.Number, Without) { OpenedAt = Now.UtcDateTime },
            TermIdentity = Term,
        };
        var path = System.IO.Path.Combine(directory, FormattableString.Invariant($"{node}-{name.Chain}-{name.Backup}.backup"));
        File.WriteAllBytes(path, SampleBackup.Of(state.From(default).Select(CheckpointRecords.From), description));
        return path;
    }

    /// <summary>Takes a backup between two moments. The changes since the last moment are saved with the next one.</summary>
    public void BackUpWithinMoment()
    {
        var unsaved = frame.WrittenSpan.ToArray();
        BackUp();
        frame.Write(unsaved);
    }

    public void Add(long index, in Change change) => change.AppendTo(frame);

    public void Break(long index) => throw new InvalidOperationException("the sample has no repairs");
}
