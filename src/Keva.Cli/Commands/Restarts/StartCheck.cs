using Keva.Cli.Printing;
using Keva.Node.Hosting.Settings;
using Keva.Node.Security;
using Keva.Node.Security.Tls;

namespace Keva.Cli.Commands.Restarts;

/// <summary>
/// Finds out whether the node could start again. Root can open every file, so the checks run as the service's user. No check looks at the
/// backup directory, which may hang.
/// </summary>
internal sealed class StartCheck(ServiceDescription service, ServiceUser user)
{
    private const string UnpackVariable = "DOTNET_BUNDLE_EXTRACT_BASE_DIR";

    // The node ignores other files in its working directory.
    private static readonly string[] ReadFiles = ["node.json", "keyring.json"];
    private static readonly string[] WrittenFiles = ["journal*.db", "checkpoint.db", "space-*.db"];

    public static InputException Refusal(string reason) => new($"the node would not start again: {reason}. Nothing was changed");

    /// <param name="service">How systemd starts the node.</param>
    /// <param name="program">The program that will run the node.</param>
    /// <param name="cancellation">Ends the waiting for other programs.</param>
    /// <exception cref="InputException">The node would not start.</exception>
    public static async Task RunAsync(ServiceDescription service, string program, CancellationToken cancellation)
    {
        var user = await ServiceUser.FindAsync(service, cancellation);
        var check = new StartCheck(service, user);
        await check.RequireSettingsAsync(program, cancellation);
        await check.RequireFilesAsync(cancellation);
    }

    private static bool IsWithin(string path, string directory) =>
        $"{Path.GetFullPath(path)}/".StartsWith($"{directory}/", StringComparison.Ordinal);

    private static void RequireCertificate(NodeSettings settings)
    {
        try
        {
            using var store = new CertificateStore(settings.Security);
        }
        catch (IOException exception)
        {
            throw Refusal(exception.Message.TrimEnd('.'));
        }
    }

    /// <summary>Runs the program itself, which reads <c>keva.toml</c> and all other files with settings.</summary>
    private async Task RequireSettingsAsync(string program, CancellationToken cancellation)
    {
        var variables = service.Variables.Concat(service.User is null ? [] : service.RuntimeVariables).ToDictionary(StringComparer.Ordinal);

        // A self-contained program unpacks its libraries. The node's directory for them may exist only after the next start.
        string? temporary = null;
        if (service.User is not null && !Directory.Exists(variables.GetValueOrDefault(UnpackVariable)))
        {
            var created = await user.RunAsync("mktemp", ["-d", "/tmp/keva-restart.XXXXXXXX"], cancellation);
            if (!created.Succeeded)
            {
                throw new IOException($"cannot check the settings as the user {user.Name}: {created.Complaint}. Nothing was changed");
            }

            temporary = created.Output.Trim();
            variables[UnpackVariable] = temporary;
        }

        try
        {
            var shown = await user.RunAsync(program, ["config", "show", .. service.Options], cancellation, variables);
            if (!shown.Succeeded)
            {
                throw Refusal($"{shown.Complaint} (checked as the user {user.Name})");
            }
        }
        finally
        {
            if (temporary is not null)
            {
                await user.RunAsync("rm", ["-rf", "--", temporary], CancellationToken.None);
            }
        }
    }

    private async Task RequireFilesAsync(CancellationToken cancellation)
    {
        // The node's program has accepted the settings. If this program does not, it is of another release, and cannot name the files.
        var options = StartOptionSet.Parse(service.Options) with { Environment = service.Variables };
        if (SettingsLoader.Load(options).Settings is not { } settings)
        {
            return;
        }

        var security = settings.Security;
        string[] tlsFiles = security.Mode == TlsMode.Off ? [] : [security.Certificate, security.Key, security.Ca];
        string?[] named = [options.ConfigFile, .. options.Hocon, .. tlsFiles];
        foreach (var file in named.OfType<string>().Where(File.Exists))
        {
            RequireVisible(file);
            await RequireAsync("-r", "read", file, cancellation);
        }

        if (security.Mode != TlsMode.Off)
        {
            RequireCertificate(settings);
        }

        await RequireWorkingDirectoryAsync(Path.GetFullPath(settings.WorkingDirectory), cancellation);
    }

    private void RequireVisible(string file)
    {
        var target = File.ResolveLinkTarget(Path.GetFullPath(file), returnFinalTarget: true)?.FullName ?? file;
        foreach (var (directory, directive) in service.Hidden)
        {
            if (IsWithin(file, directory) || IsWithin(target, directory))
            {
                throw Refusal($"{directive} in keva.service hides {target} from the node. Move the file out of {directory}");
            }
        }
    }

    private async Task RequireWorkingDirectoryAsync(string directory, CancellationToken cancellation)
    {
        if (!Directory.Exists(directory))
        {
            return;
        }

        // If a state directory has another owner, systemd gives the directory and all its files to the user.
        foreach (var state in service.StateDirectories.Where(state => IsWithin(directory, state)))
        {
            var isOwner = await user.MayAsync("-O", state, cancellation);
            if (!isOwner)
            {
                return;
            }
        }

        await RequireAsync("-w", "write to", directory, cancellation);
        foreach (var file in ReadFiles.SelectMany(pattern => Directory.GetFiles(directory, pattern)))
        {
            await RequireAsync("-r", "read", file, cancellation);
        }

        foreach (var file in WrittenFiles.SelectMany(pattern => Directory.GetFiles(directory, pattern)))
        {
            await RequireAsync("-w", "write to", file, cancellation);
        }
    }

    private async Task RequireAsync(string test, string action, string path, CancellationToken cancellation)
    {
        var isAllowed = await user.MayAsync(test, path, cancellation);
        if (!isAllowed)
        {
            throw Refusal($"the user {user.Name} cannot {action} {path}. Check its owner and mode, and those of its directories");
        }
    }
}
