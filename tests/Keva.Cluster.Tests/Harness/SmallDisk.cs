using System.Diagnostics;
using System.Globalization;
using System.Runtime.CompilerServices;

namespace Keva.Cluster.Tests.Harness;

/// <summary>A file system of a few mebibytes in memory, which a test can fill up. Needs the right to mount one.</summary>
internal sealed class SmallDisk : IDisposable
{
    private readonly TemporaryDirectory directory = new();
    private readonly bool canStall;
    private Process? stall;

    /// <param name="mebibytes">The size.</param>
    /// <param name="canStall">
    /// Whether <see cref="Stall"/> works. Linux can hold up the writes of ext4, but not those of tmpfs. So such a disk is an ext4 image on
    /// tmpfs.
    /// </param>
    public SmallDisk(int mebibytes, bool canStall = false)
    {
        this.canStall = canStall;
        var size = string.Create(CultureInfo.InvariantCulture, $"size={(canStall ? mebibytes + 1 : mebibytes)}m");
        if (!TryRun("mount", "-t", "tmpfs", "-o", size, "keva-test", directory.Path) || (canStall && !TryMountFile(mebibytes)))
        {
            Dispose();
            throw new InvalidOperationException("a small file system cannot be mounted");
        }
    }

    public string Path => canStall ? directory.Sub("disk") : directory.Path;

    private string BallastPath => System.IO.Path.Combine(Path, "ballast");

    /// <summary>Takes all space that is left.</summary>
    public void Fill()
    {
        using var ballast = new FileStream(BallastPath, FileMode.Create, FileAccess.Write, FileShare.None, bufferSize: 0);
        foreach (var size in new[] { 1024 * 1024, 4096, 1 })
        {
            try
            {
                while (true)
                {
                    ballast.Write(new byte[size]);
                    ballast.Flush();
                }
            }
            catch (IOException)
            {
                // No more blocks of this size fit.
            }
        }
    }

    public void MakeSpace() => File.Delete(BallastPath);

    /// <summary>Blocks all writes, as if the device did not respond. Reads still work.</summary>
    public void Stall()
    {
        // If the tests are killed, the script's input closes and the script ends the stall. Otherwise the nodes could not exit.
        const string Script = "fsfreeze --freeze \"$0\" && echo stalled && read -r; fsfreeze --unfreeze \"$0\"";
        stall = Process.Start(new ProcessStartInfo("bash", ["-c", Script, Path])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            UseShellExecute = false,
        })!;
        if (stall.StandardOutput.ReadLine() is null)
        {
            throw new InvalidOperationException("the file system cannot be held up");
        }
    }

    /// <summary>Ends the stall, so that blocked and new writes complete.</summary>
    public void Resume()
    {
        stall?.StandardInput.Close();
        stall?.WaitForExit();
        stall?.Dispose();
        stall = null;
    }

    public void Dispose()
    {
        Resume();
        if (canStall)
        {
            TryRun("umount", "--lazy", Path);
        }

        // A process that another test is starting may still share an open file of this disk, until it runs its program.
        TryRun("umount", "--lazy", directory.Path);
        directory.Dispose();
    }

    /// <summary>Whether this process may mount a file system.</summary>
    public static bool IsPossible(bool canStall)
    {
        if (!OperatingSystem.IsLinux())
        {
            return false;
        }

        try
        {
            using var probe = new SmallDisk(mebibytes: 4, canStall);
            if (canStall)
            {
                probe.Stall();
            }

            return true;
        }
        catch (InvalidOperationException)
        {
            return false;
        }
    }

    private bool TryMountFile(int mebibytes)
    {
        var file = directory.Sub("file");
        using (var created = File.Create(file))
        {
            created.SetLength(mebibytes * 1024L * 1024);
        }

        Directory.CreateDirectory(Path);
        return TryRun("mkfs.ext4", "-q", file) && TryRun("mount", "-o", "loop", file, Path);
    }

    private static bool TryRun(string program, params string[] arguments)
    {
        try
        {
            using var process = Process.Start(
                new ProcessStartInfo(program, arguments) { RedirectStandardError = true, UseShellExecute = false })!;
            process.StandardError.ReadToEnd();
            process.WaitForExit();
            return process.ExitCode == 0;
        }
        catch (System.ComponentModel.Win32Exception)
        {
            return false;
        }
    }
}

/// <summary>A test that mounts a small file system. It is reported as skipped if mounting is not permitted.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class FactIfMayMountAttribute : FactAttribute
{
    private static readonly Lazy<bool> MayMount = new(() => SmallDisk.IsPossible(canStall: false));
    private static readonly Lazy<bool> MayStall = new(() => SmallDisk.IsPossible(canStall: true));

    /// <param name="canStall">Whether the test needs a disk that can stall.</param>
    /// <param name="file">Set by the compiler.</param>
    /// <param name="line">Set by the compiler.</param>
    public FactIfMayMountAttribute(bool canStall = false, [CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line)
    {
        if (!(canStall ? MayStall : MayMount).Value)
        {
            Skip = canStall
                ? "needs the right to mount a file as ext4 and to hold up its writes (root on Linux with loop devices)"
                : "needs the right to mount a small file system in memory (root on Linux)";
        }
    }
}
