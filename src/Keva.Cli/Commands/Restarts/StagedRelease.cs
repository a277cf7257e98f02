using System.Text;
using Keva.Cli.Commands.Setup;
using Keva.Cli.Files;
using Keva.Cli.Printing;
using Keva.Journal.Storage;

namespace Keva.Cli.Commands.Restarts;

/// <summary>A release's files, unpacked and checked beside the installed ones. Disposal deletes those that were not installed.</summary>
internal sealed class StagedRelease : IDisposable
{
    private const string TemplateName = "keva.service";
    private const UnixFileMode OpenToAll =
        UnixFileMode.GroupRead | UnixFileMode.GroupExecute | UnixFileMode.OtherRead | UnixFileMode.OtherExecute;

    private readonly string target;
    private readonly string staging;

    private StagedRelease(string target)
    {
        this.target = target;

        // A rename works only within one file system.
        staging = Path.Combine(target, ".new");
    }

    public string Program => Path.Combine(staging, "keva");

    public string Version { get; private set; } = "";

    private string Template => Path.Combine(staging, TemplateName);

    /// <param name="archive">The archive's full path.</param>
    /// <param name="target">The directory of the installed program.</param>
    /// <param name="cancellation">Ends the waiting for other programs.</param>
    /// <exception cref="InputException">The archive is damaged, or its program does not run on this machine.</exception>
    public static async Task<StagedRelease> UnpackAsync(string archive, string target, CancellationToken cancellation)
    {
        if (!Directory.Exists(target))
        {
            throw new InputException($"{target} does not exist; install the node first");
        }

        var release = new StagedRelease(target);
        try
        {
            return await release.FillAsync(archive, cancellation) is { } problem
                ? throw new InputException($"{archive} {problem}. Nothing was changed")
                : release;
        }
        catch
        {
            release.Dispose();
            throw;
        }
    }

    /// <summary>Returns the directives that somebody has changed in the installed unit.</summary>
    public string[] FindEdits(string unitPath)
    {
        string[] files = [Path.Combine(target, TemplateName), Template];
        return UnitFile.FindEdits(
            File.ReadAllText(unitPath), files.Where(File.Exists).Select(File.ReadAllText).Append(SetupTexts.UnitTemplate));
    }

    /// <summary>Renames the program and the unit into place. After each step, the node can start and the command can be repeated.</summary>
    /// <param name="unitPath">The installed unit.</param>
    /// <param name="reload">Makes systemd read the unit.</param>
    public async Task InstallAsync(string unitPath, Func<Task> reload)
    {
        var unit = UnitFile.Renew(await File.ReadAllTextAsync(unitPath), await File.ReadAllTextAsync(Template));
        string[] files = [.. Directory.GetFiles(staging).Where(file => file != Template)];
        try
        {
            using (var next = AtomicOutputFile.Create(unitPath, isSecret: false))
            {
                next.Content.Write(Encoding.UTF8.GetBytes(unit));
                next.FlushContent();
                MoveIntoPlace(files);
                next.MoveIntoPlace();
                next.FlushDirectory();
            }

            await reload();

            // Until now, a repeated command needed the old template to recognize the old unit.
            MoveIntoPlace([Template]);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new IOException(
                $"{exception.Message.TrimEnd('.')}. The node was not restarted, but some files may be new. Repeat this command", exception);
        }
    }

    public void Dispose() => DeleteStaging();

    /// <summary>Returns what is wrong with the archive; null if it is a release for this machine.</summary>
    private async Task<string?> FillAsync(string archive, CancellationToken cancellation)
    {
        // A killed command leaves its files behind.
        DeleteStaging();
        DirectorySync.Create(staging, isPrivate: true);
        string[] arguments = ["-xzf", archive, "-C", staging, "--strip-components", "1", "--no-same-owner"];
        if (await ChildProgram.RunAsync("tar", arguments, cancellation) is { Succeeded: false } unpacking)
        {
            return $"cannot be unpacked ({unpacking.Complaint})";
        }

        if (!File.Exists(Program) || !File.Exists(Template) || Directory.EnumerateDirectories(staging).Any())
        {
            return "is not the archive of a release for Linux";
        }

        foreach (var file in Directory.GetFiles(staging))
        {
            using var handle = File.OpenHandle(file);
            FileSync.FlushIfSupported(handle, file);
        }

        // The service's user checks the settings with this program.
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(staging, File.GetUnixFileMode(staging) | OpenToAll);
        }

        var trial = await ChildProgram.RunAsync(Program, ["--version"], cancellation);
        Version = trial.Output.Trim();
        return trial.Succeeded ? null : $"has a program that does not run on this machine ({trial.Complaint})";
    }

    private void MoveIntoPlace(string[] files)
    {
        foreach (var file in files)
        {
            File.Move(file, Path.Combine(target, Path.GetFileName(file)), overwrite: true);
        }

        DirectorySync.Flush(target);
    }

    private void DeleteStaging()
    {
        if (Directory.Exists(staging))
        {
            Directory.Delete(staging, recursive: true);
        }
    }
}
