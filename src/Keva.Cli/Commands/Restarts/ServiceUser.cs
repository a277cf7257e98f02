using Keva.Cli.Printing;

namespace Keva.Cli.Commands.Restarts;

/// <summary>Runs programs with the user and the groups that systemd gives the node.</summary>
internal sealed class ServiceUser
{
    // The options of setpriv(1); none if the programs run as the caller.
    private readonly string[] identity;

    private ServiceUser(string name, string[] identity)
    {
        Name = name;
        this.identity = identity;
    }

    public string Name { get; }

    /// <exception cref="InputException">The service's user, or one of its groups, does not exist.</exception>
    public static async Task<ServiceUser> FindAsync(ServiceDescription service, CancellationToken cancellation)
    {
        if (service.User is not { } name)
        {
            return new ServiceUser("root", []);
        }

        var user = await AskIdAsync("-u", name, cancellation);
        var ownGroup = await AskIdAsync("-g", name, cancellation);
        var mainGroup = service.Group is null ? ownGroup : await FindGroupAsync(service.Group, cancellation);
        var memberships = await AskIdAsync("-G", name, cancellation);

        // Group= replaces the user's own group, but not the user's memberships (systemd.exec(5)).
        List<string> groups = [mainGroup, .. memberships.Split(' ').Where(group => group != ownGroup)];
        foreach (var group in service.SupplementaryGroups)
        {
            groups.Add(await FindGroupAsync(group, cancellation));
        }

        return new ServiceUser(name, ["--reuid", user, "--regid", mainGroup, "--groups", string.Join(',', groups)]);
    }

    public Task<ChildProgram> RunAsync(
        string program, string[] arguments, CancellationToken cancellation, IReadOnlyDictionary<string, string>? variables = null)
    {
        if (identity is [])
        {
            return ChildProgram.RunAsync(program, arguments, cancellation, variables);
        }

        // setpriv still has root's capabilities when it opens its program, and env no longer has them.
        return ChildProgram.RunAsync("setpriv", [.. identity, "--", "env", program, .. arguments], cancellation, variables);
    }

    /// <summary>Asks test(1) about a path, with an option such as <c>-r</c>.</summary>
    public async Task<bool> MayAsync(string test, string path, CancellationToken cancellation)
    {
        var result = await RunAsync("test", [test, path], cancellation);
        return result.Succeeded;
    }

    private static async Task<string> AskIdAsync(string option, string user, CancellationToken cancellation)
    {
        var found = await ChildProgram.RunAsync("id", [option, "--", user], cancellation);
        return found.Succeeded ? found.Output.Trim() : throw StartCheck.Refusal($"the service's user is unknown ({found.Complaint})");
    }

    private static async Task<string> FindGroupAsync(string group, CancellationToken cancellation)
    {
        if (group.All(char.IsAsciiDigit))
        {
            return group;
        }

        var found = await ChildProgram.RunAsync("getent", ["group", group], cancellation);
        return found.Output.Split(':') is [_, _, var id, ..] ? id : throw StartCheck.Refusal($"the service's group {group} is unknown");
    }
}
