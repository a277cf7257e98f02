using Keva.Cluster.Tests.Harness;

namespace Keva.Cluster.Tests.Backups;

/// <summary>A cluster with TLS, tokens and saved changes, and the directory of a follower.</summary>
internal sealed class FollowedCluster : IAsyncDisposable
{
    private readonly TemporaryDirectory directory = new();
    private readonly List<KevaProcess> followers = [];
    private readonly ITestOutputHelper output;

    private FollowedCluster(ITestOutputHelper output, int size, string[] settings)
    {
        this.output = output;
        Directory.CreateDirectory(Backups);
        Cluster = new ClusterUnderTest(output, size, [.. ChangeSteps.SettingsFor(Backups), .. ElectionTimeouts.Quick, .. settings]);
    }

    public ClusterUnderTest Cluster { get; }

    public NodeUnderTest Node => Cluster.Nodes[0];

    /// <summary>The nodes' own backup directory.</summary>
    public string Backups => PathOf("backups");

    public string Copy => PathOf("copy");

    public static async Task<FollowedCluster> StartAsync(ITestOutputHelper output, int size, params string[] settings)
    {
        var followed = new FollowedCluster(output, size, settings);
        try
        {
            await followed.Cluster.UseTlsAsync();
            followed.Cluster.StartAll();
            await followed.Cluster.WaitUntilReadyAsync();
            await followed.SecureAsync();
            return followed;
        }
        catch
        {
            await followed.DisposeAsync();
            throw;
        }
    }

    public string PathOf(string name) => directory.Sub(name);

    /// <summary>Creates the tokens "root" and "backup", and waits until all nodes save changes.</summary>
    public async Task SecureAsync()
    {
        Array.ForEach([PathOf("root"), PathOf("backup")], File.Delete);
        string[] bootstrap = ["--bootstrap", "--working-directory", Node.DataDirectory];
        await Node.DoAsync(["token", "create", "root", "--allow", "admin", .. bootstrap, "--output", PathOf("root")]);
        await CreateTokenAsync("backup");
        foreach (var node in Cluster.Nodes)
        {
            node.Client.Token = (await File.ReadAllTextAsync(PathOf("root"))).Trim();
            await Eventually.BecomesTrueAsync(
                async () => (await node.Client.SendAsync(HttpMethod.Get, "/v1/tokens")).Text.Contains("backup", StringComparison.Ordinal),
                $"{node.Name} knows the tokens");
            await node.WaitUntilChangesAreSavedAsync();
        }
    }

    /// <summary>The token has the name of its only right. Returns its secret.</summary>
    public async Task<string> CreateTokenAsync(string right)
    {
        await Node.DoAsync("token", "create", right, "--allow", right, "--output", PathOf(right), "--token-file", PathOf("root"));
        return (await File.ReadAllTextAsync(PathOf(right))).Trim();
    }

    public Task<ProgramResult> OperateAsync(params string[] command) => Node.OperateAsync([.. command, "--token-file", PathOf("root")]);

    /// <summary>Starts the follower "vault", which is given only the first node's address.</summary>
    public KevaProcess Follow(params string[] options)
    {
        string[] follow = ["backup", "follow", Copy, "--name", "vault", "--address", Node.Url, "--token-file", PathOf("backup")];
        followers.Add(Cluster.ClientSide.Start([.. follow, .. options]));
        return followers[^1];
    }

    public Task WaitForCopyAsync(long revision) => Eventually.BecomesTrueAsync(
        async () => Directory.Exists(Copy) && await ChangeSteps.HasRevisionAsync(Copy, revision),
        "the copy has the revision",
        pause: Eventually.ProgramPollInterval);

    public async ValueTask DisposeAsync()
    {
        foreach (var follower in followers)
        {
            output.WriteLine($"--- follower\n{follower.Output}{follower.Errors}");
            await follower.DisposeAsync();
        }

        await Cluster.DisposeAsync();
        directory.Dispose();
    }
}
