using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Backups;

/// <summary>A MinIO server on loopback, and rclone's encrypting remote <c>secret:</c> in one of its buckets.</summary>
internal sealed class Bucket(string directory, KevaProcess server) : IAsyncDisposable
{
    private const string Secret = "only-for-tests";

    private string Settings => Path.Combine(directory, "rclone.conf");

    /// <summary>The manual's command.</summary>
    public string UploadCommand => $"export RCLONE_CONFIG='{Settings}'; unset AWS_CA_BUNDLE; " + File
        .ReadLines(Repository.PathOf("docs", "operations/BACKUP.md"))
        .Single(line => line.Contains("--after 'rclone", StringComparison.Ordinal)).Split('\'')[1];

    public static async Task<Bucket> StartAsync(string directory)
    {
        var (port, data) = (FreePorts.Next(), Directory.CreateDirectory(Path.Combine(directory, "data")).FullName);
        var address = FormattableString.Invariant($"127.0.0.1:{port}");
        var environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["MINIO_ROOT_USER"] = Secret,
            ["MINIO_ROOT_PASSWORD"] = Secret,
            ["MINIO_BROWSER"] = "off",
            ["MINIO_UPDATE"] = "off",
            ["HOME"] = directory,
        };
        var bucket = new Bucket(directory, KevaProcess.Start(["server", data, "--address", address], environment, null, program: "minio"));
        await File.WriteAllTextAsync(bucket.Settings, $"""
            [s3]
            type = s3
            provider = Minio
            endpoint = http://{address}
            access_key_id = {Secret}
            secret_access_key = {Secret}

            [secret]
            type = crypt
            remote = s3:keva
            password = {(await bucket.RunAsync($"rclone obscure {Secret}")).Output}
            """);
        await Eventually.BecomesTrueAsync(
            async () => (await bucket.RunAsync("rclone mkdir s3:keva")).ExitCode == 0, "MinIO runs", pause: Eventually.ProgramPollInterval);
        return bucket;
    }

    /// <summary>Returns the directory with the files.</summary>
    public async Task<string> DownloadAsync()
    {
        var result = await RunAsync("umask 077; rclone copy secret: download");
        Assert.True(result.ExitCode == 0, result.Errors);
        return Path.Combine(directory, "download");
    }

    public ValueTask DisposeAsync() => server.DisposeAsync();

    private Task<ProgramResult> RunAsync(string command) => KevaProcess.RunAsync(
        ["-c", $"export RCLONE_CONFIG='{Settings}'; unset AWS_CA_BUNDLE; {command}"], directory: directory, program: "sh");
}
