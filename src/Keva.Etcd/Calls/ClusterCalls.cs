using Keva.Etcd.Wire;
using Keva.Node.Gateway;
using Keva.Store.Ranges;
using static Keva.Etcd.Calls.EtcdErrors;

namespace Keva.Etcd.Calls;

/// <summary>The served calls of the services <c>Cluster</c>, <c>Maintenance</c>, <c>Auth</c> and <c>Health</c>.</summary>
internal static class ClusterCalls
{
    /// <summary>
    /// The lowest version that kubeadm accepts. From 3.5.13 on, Kubernetes also asks watches for their progress. With 3.6, clients would
    /// expect calls that Keva lacks.
    /// </summary>
    public const string Version = "3.5.24";

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    public static async Task<MembersAnswer> MembersAsync(EtcdCall call, MembersRequest request)
    {
        var header = request.Linearizable ? (await call.RunAsync(new RangeTransaction([], [], []))).Header : call.Header();
        var view = call.Node.Services.View;
        return new MembersAnswer { Header = header, Members = { view.Members.Where(one => view.IsMember(one.Id)).Select(MemberOf) } };

        Member MemberOf(MemberView member) => new()
        {
            ID = member.Id.Value,
            Name = member.Name,
            IsLearner = member.Role == MemberRole.Learner,
            PeerURLs = { $"keva://{member.PeerAddress}" },
            ClientURLs = { (member.Id == view.Self ? call.Node.Settings.EtcdUrl : member.EtcdUrl) is { Length: > 0 } url ? [url] : [] },
        };
    }

    public static StatusAnswer Status(EtcdCall call)
    {
        var view = call.Node.Services.View;
        var bytes = call.Node.Statistics.Bytes;
        return new StatusAnswer
        {
            Header = call.Header(),
            Version = Version,
            DbSize = bytes,
            DbSizeInUse = bytes,
            Leader = view.Leader.Value,
            RaftIndex = view.CommitIndex,
            RaftTerm = view.Term.Value,
            RaftAppliedIndex = view.AppliedIndex,
            IsLearner = view.FindMember(view.Self)?.Role == MemberRole.Learner,
            Errors = { view.NotReadyReason is { } reason ? [reason] : [] },
        };
    }

    public static BareAnswer Alarms(EtcdCall call, AlarmRequest request)
    {
        ThrowIf(
            request.Action != AlarmRequest.Types.Kind.Get,
            Unimplemented("Keva has no alarms to raise or to disarm. A full store takes writes again as soon as it has room."));
        return new BareAnswer { Header = call.Header() };
    }

    /// <summary>Changes nothing, because Keva's files shrink by themselves.</summary>
    public static BareAnswer Defragment(EtcdCall call) => new() { Header = call.Header() };

    public static HealthAnswer Health(EtcdCall call) =>
        new() { Status = call.Node.Services.View.IsReady ? HealthAnswer.Types.State.Serving : HealthAnswer.Types.State.NotServing };

    public static async Task WatchHealthAsync(EtcdCall call, CallStream<Nothing, HealthAnswer> stream)
    {
        for (HealthAnswer? last = null; ; await Task.Delay(PollInterval, TimeProvider.System, stream.Ended))
        {
            if (Health(call) is var health && !health.Equals(last))
            {
                await stream.SendAsync(last = health);
            }
        }
    }

    public static AuthStatusAnswer AuthStatus(EtcdCall call) =>
        new() { Header = call.Header(), Enabled = call.Node.Access.Tokens.AreRequired };

    /// <summary>The password is a token of Keva, and serves as etcd's token, too. As in HTTP's Basic, the name does not matter.</summary>
    public static AuthenticateAnswer Authenticate(EtcdCall call, AuthenticateRequest request)
    {
        var tokens = call.Node.Access.Tokens;
        ThrowIf(!tokens.AreRequired, AuthNotEnabled);
        ThrowIf(tokens.WithSecret(request.Password) is null, WrongPassword);
        return new AuthenticateAnswer { Header = call.Header(), Token = request.Password };
    }
}
