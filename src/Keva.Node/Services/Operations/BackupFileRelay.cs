using Akka.Hosting;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Dispatch;
using Keva.Node.Gateway;
using Keva.Node.Routing.Forwarding;

namespace Keva.Node.Services.Operations;

/// <summary>
/// Fetches another member's backup files for a client that reaches only this node. The requests travel over the members' own connections,
/// so no token leaves this node, and no address outside the cluster is asked. Checks no rights.
/// </summary>
internal sealed class BackupFileRelay(IReadOnlyActorRegistry actors, ClusterViewHolder views, TimeProvider clock)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(4);

    public bool IsSelf(string name) => name == views.Current.SelfName;

    /// <param name="name">A valid name of a node.</param>
    public async Task<BackupFileAnswer> AskAsync(string name, BackupFileRequest request)
    {
        var view = views.Current;
        var member = view.Members.FirstOrDefault(one => one.Name == name);
        if (member is null)
        {
            // A node that is not ready may not know all members.
            return Refuse(view.IsReady ? KevaError.NotFound : KevaError.NotReady, $"This node knows no member '{name}'.");
        }

        if (member.Capabilities is null || !actors.TryGet<ForwarderActor>(out var forwarder))
        {
            return Refuse(KevaError.NotReady, $"This node has no connection to {name}.");
        }

        var answer = await forwarder.AskWithinAsync<BackupFileAnswer>(new AskMember(member.Id, request), Timeout, clock);
        if (answer is null)
        {
            return Refuse(KevaError.NotReady, $"{name} does not answer.");
        }

        return answer.Error is { } error ? Refuse(error.Error, $"From {name}: {error.Message}") : answer;
    }

    private static BackupFileAnswer Refuse(KevaError error, string message) => new(new KevaFailure(error, message));
}
