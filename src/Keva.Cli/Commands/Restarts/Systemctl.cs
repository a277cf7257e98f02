namespace Keva.Cli.Commands.Restarts;

/// <summary>Controls the service keva.</summary>
internal static class Systemctl
{
    private const string Unit = "keva.service";

    /// <summary>Whether systemd runs this machine, by the test of sd_booted(3).</summary>
    public static bool IsRunning => OperatingSystem.IsLinux() && Directory.Exists("/run/systemd/system");

    /// <summary>Describes the service's next start, with all drop-ins.</summary>
    public static async Task<ServiceDescription> DescribeAsync(CancellationToken cancellation)
    {
        if ((await RunAsync(["show", Unit, "--value", "--property=NeedDaemonReload"], cancellation)).Trim() == "yes")
        {
            await ReloadAsync(cancellation);
        }

        var shown = await RunAsync(["show", Unit, $"--property={ServiceDescription.Properties}"], cancellation);
        return ServiceDescription.Parse(shown, file => File.Exists(file) ? File.ReadAllText(file) : null);
    }

    public static Task ReloadAsync(CancellationToken cancellation) => RunAsync(["daemon-reload"], cancellation);

    public static async Task RestartAsync(CancellationToken cancellation)
    {
        if (await ChildProgram.RunAsync("systemctl", ["restart", Unit], cancellation) is { Succeeded: false } failure)
        {
            throw new IOException($"stop no other node, because this node has not started: {failure.Complaint}");
        }
    }

    private static async Task<string> RunAsync(string[] arguments, CancellationToken cancellation)
    {
        var result = await ChildProgram.RunAsync("systemctl", arguments, cancellation);
        return result.Succeeded ? result.Output : throw new IOException($"systemctl {arguments[0]} has failed: {result.Complaint}");
    }
}
