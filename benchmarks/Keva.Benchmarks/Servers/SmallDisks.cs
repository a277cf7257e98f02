namespace Keva.Benchmarks.Servers;

/// <summary>Gives each node a small file system in memory as its working directory. That needs root.</summary>
internal sealed class SmallDisks(ServerCluster cluster) : IAsyncDisposable
{
    private readonly List<ServerNode> mounted = [];

    /// <summary>Call it before the nodes start.</summary>
    public async Task MountAsync(int mebibytes, CancellationToken cancellation)
    {
        var options = FormattableString.Invariant($"size={mebibytes}m,mode=700");
        foreach (var node in cluster.Nodes)
        {
            Directory.CreateDirectory(node.DataDirectory);
            await ProgramOutput.CaptureAsync("mount", ["-t", "tmpfs", "-o", options, "keva-bench", node.DataDirectory], cancellation);
            mounted.Add(node);
        }
    }

    /// <summary>Takes all space that is left on each disk.</summary>
    public void Fill()
    {
        var page = new byte[Environment.SystemPageSize];
        foreach (var node in mounted)
        {
            using var ballast = File.OpenHandle(Path.Combine(node.DataDirectory, "ballast"), FileMode.Create, FileAccess.Write);
            try
            {
                for (var offset = 0L; ; offset += page.Length)
                {
                    RandomAccess.Write(ballast, page, offset);
                }
            }
            catch (IOException)
            {
                // The disk is full.
            }
        }
    }

    /// <summary>Kills the nodes, and removes their disks.</summary>
    public async ValueTask DisposeAsync()
    {
        foreach (var node in mounted)
        {
            await node.KillAsync();
            await ProgramOutput.CaptureAsync("umount", ["--lazy", node.DataDirectory], CancellationToken.None);
        }
    }
}
