using System.Globalization;
using System.Runtime.CompilerServices;
using Keva.Cli.Commands.Cluster;
using Keva.Cli.Printing;
using Keva.Node.Configuration.Hocon;
using Keva.Node.Hosting.Settings;

namespace Keva.Cli.Commands.Restarts;

/// <summary>The steps of <c>keva restart</c>. Every check comes before the first change.</summary>
/// <param name="isForced">Whether to leave out all questions to the cluster.</param>
/// <param name="patience">How long this node, or another node that restarts first, may take to serve again.</param>
internal sealed class RestartRun(bool isForced, TimeSpan patience)
{
    private const string ProgramDirectory = "/opt/keva";
    private const string InstalledProgram = ProgramDirectory + "/keva";
    private const string LockFile = "/run/keva-restart.lock";

    // After the previous host's restart, this node may learn a moment later that all members serve.
    private static readonly TimeSpan StopPatience = TimeSpan.FromSeconds(10);

    /// <param name="archive">The full path of the archive to install; null for a restart alone.</param>
    /// <param name="cancellation">Ends the waiting.</param>
    /// <exception cref="InputException">The archive, the unit or the settings are unfit.</exception>
    /// <exception cref="IOException">The restart is unsafe, or has failed.</exception>
    public async Task RunAsync(string? archive, CancellationToken cancellation)
    {
        RequireFitProcess(installs: archive is not null);
        using var alone = TakeLock();
        using var release = archive is null ? null : await StagedRelease.UnpackAsync(archive, ProgramDirectory, cancellation);
        var service = await Systemctl.DescribeAsync(cancellation);
        if (release is not null)
        {
            RequireReplaceable(service, release);
        }

        // The node's relative paths start at this directory.
        Environment.CurrentDirectory = service.WorkingDirectory;
        var program = release?.Program ?? service.Program;
        await StartCheck.RunAsync(service, program, cancellation);
        if (isForced)
        {
            await RestartAsync(service, release, cancellation);
            Terminal.Line("systemd has started the node. To see whether it serves, run 'keva cluster status'.");
            return;
        }

        var settings = LoadSettings(service);
        using var cluster = await ClusterObserver.ConnectAsync(settings, cancellation);
        var before = await RequireSafeStopAsync(cluster, settings.Identity, release, cancellation);
        await RestartAsync(service, release, cancellation);
        var (after, obstacle) =
            await cluster.WaitAsync(now => RestartRules.FindReasonToWait(before, now, settings.Identity), patience, cancellation);
        Terminal.Line(after is not null
            ? $"{settings.Identity} serves again. The next node may stop."
            : throw new IOException($"stop no other node: {obstacle}. See 'keva cluster status' and 'journalctl -u keva'"));
    }

    private static void RequireFitProcess(bool installs)
    {
        if (!Systemctl.IsRunning)
        {
            throw new InputException("systemd does not run this machine; restart the node as you have started it");
        }

        if (!Environment.IsPrivilegedProcess)
        {
            throw new InputException("run this command as root");
        }

        // Only the native program is loaded at once. The others read further parts of their file by its name while they run.
        if (installs && RuntimeFeature.IsDynamicCodeSupported && Environment.ProcessPath == InstalledProgram)
        {
            throw new InputException("this build cannot replace itself; unpack the newer release's archive, and run the program in it");
        }
    }

    private static FileStream TakeLock()
    {
        try
        {
            return new FileStream(LockFile, FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
        }
        catch (IOException exception) when (File.Exists(LockFile))
        {
            throw new IOException("another 'keva restart' is running on this machine", exception);
        }
    }

    private static void RequireReplaceable(ServiceDescription service, StagedRelease release)
    {
        if (service.Program != InstalledProgram)
        {
            throw new InputException(
                $"the service runs {service.Program}, but an upgrade replaces {InstalledProgram}. Nothing was changed");
        }

        if (release.FindEdits(service.UnitPath) is [_, ..] edits)
        {
            throw new InputException(
                $"{service.UnitPath} was edited ({string.Join(", ", edits)}), and an upgrade replaces that file. Move your changes to the "
                + "drop-in /etc/systemd/system/keva.service.d/override.conf, and undo them in the unit. Nothing was changed");
        }
    }

    private static async Task RequireCommandVersionAsync(ClusterStatusReport report, StagedRelease? release, CancellationToken cancellation)
    {
        if (RestartRules.FindReasonToRaiseVersion(report) is { } reason)
        {
            throw new InputException($"{reason}. Nothing was changed");
        }

        if (release is null)
        {
            return;
        }

        // A program refuses to form a cluster with a command version that it cannot read.
        var number = report.Seen.CommandVersion.ToString(CultureInfo.InvariantCulture);
        var shown = await ChildProgram.RunAsync(
            release.Program, ["config", "show", "--set", $"cluster.command-version={number}"], cancellation);
        if (!shown.Succeeded)
        {
            throw new InputException(
                $"release {release.Version} cannot read this cluster's command version, {number}. Nothing was changed");
        }
    }

    private static NodeSettings LoadSettings(ServiceDescription service)
    {
        var loaded = SettingsLoader.Load(StartOptionSet.Parse(service.Options) with { Environment = service.Variables });
        return (loaded.IsValid ? CertificateCheck.Run([loaded], TimeProvider.System) : loaded.Problems) is [var problem, ..]
            ? throw new InputException($"{problem.ToString().TrimEnd('.')}. Nothing was changed")
            : loaded.Settings!;
    }

    private async Task<ClusterStatusReport> RequireSafeStopAsync(
        ClusterObserver cluster, string node, StagedRelease? release, CancellationToken cancellation)
    {
        var refusal = await cluster.TakePermitAsync(new PermitWait(StopPatience, patience), cancellation);
        try
        {
            // The status asks all members, so it knows more than the node, such as the others' certificates.
            var (report, obstacle) = await cluster.WaitAsync(
                now => RestartRules.FindReasonNotToStop(now, node) ?? refusal, refusal is null ? StopPatience : default, cancellation);
            if (report is not null)
            {
                await RequireCommandVersionAsync(report, release, cancellation);
            }

            return report ?? throw new IOException(
                $"it is not safe to stop {node}: {obstacle}. Nothing was changed. See 'keva cluster status'. "
                + $"If {node} itself is broken, or if the cluster has only one or two nodes, add --force");
        }
        catch when (refusal is null)
        {
            await cluster.ReturnPermitAsync();
            throw;
        }
    }

    private async Task RestartAsync(ServiceDescription service, StagedRelease? release, CancellationToken cancellation)
    {
        if (release is not null)
        {
            await release.InstallAsync(service.UnitPath, () => Systemctl.ReloadAsync(cancellation));
            Terminal.Line($"Release {release.Version} is installed.");
        }

        Terminal.Line("Restarting the node.");
        try
        {
            await Systemctl.RestartAsync(cancellation).WaitAsync(patience, cancellation);
        }
        catch (TimeoutException exception)
        {
            throw new IOException(
                $"stop no other node: this node has not started within {DurationFormat.Render(patience)}. See 'journalctl -u keva'",
                exception);
        }
    }
}
