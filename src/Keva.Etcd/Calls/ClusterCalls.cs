using Keva.Etcd.Wire;
using Keva.Node.Gateway;
using Keva.Store.Ranges;
using static Keva.Etcd.Calls.EtcdErrors;

namespace Keva.Etcd.Calls;

/// <summary>The served calls of the services <c>Cluster</c>, <c>Maintenance</c> and <c>Auth</c>.</summary>
internal static class ClusterCalls
{
    /// <summary>The lowest version of etcd 3.5 from which Kubernetes asks watches for their progress.</summary>
    public const string Version = "3.5.13";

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

    /// <summary>The password is a token of Keva, and serves as etcd's token, too. As in HTTP's Basic, the name does not matter.</summary>
    public static AuthenticateAnswer Authenticate(EtcdCall call, AuthenticateRequest request)
    {
        var tokens = call.Node.Access.Tokens;
        ThrowIf(!tokens.AreAsked, NoAuthentication);
        ThrowIf(tokens.WithSecret(request.Password) is null, WrongPassword);
        return new AuthenticateAnswer { Header = call.Header(), Token = request.Password };
    }
}
