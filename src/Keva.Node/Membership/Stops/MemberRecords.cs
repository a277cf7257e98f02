using System.Buffers.Binary;
using System.Collections.ObjectModel;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Keva.Node.Contracts;
using Keva.Node.Gateway;
using Keva.Raft;
using Keva.Store;
using Keva.Store.Commands;

namespace Keva.Node.Membership.Stops;

/// <summary>The intent of one member, as group 0 has it.</summary>
internal sealed record MemberIntent(string Member, long Revision, StopIntent Intent);

/// <summary>The number <c>members</c> of the desired state, as group 0 has it.</summary>
/// <param name="Revision">The version of the number.</param>
/// <param name="IsRecent">Whether a node's file may still be older than this number.</param>
internal sealed record DesiredMembers(int Count, long Revision, bool IsRecent)
{
    /// <summary>Kubernetes updates the files of a running pod within this time.</summary>
    public static readonly TimeSpan FileDelay = TimeSpan.FromSeconds(90);
}

/// <summary>What group 0 records about the members that go, and the writes that change these records.</summary>
/// <param name="Holder">The member that has the stop permit; null if none has.</param>
/// <param name="PermitRevision">0 if no member has the permit.</param>
/// <param name="Desired">Null until a node with a desired state has written its number.</param>
internal sealed record MemberRecords(string? Holder, long PermitRevision, IReadOnlyList<MemberIntent> Intents, DesiredMembers? Desired)
{
    /// <summary>A node returns the permit when it serves again. If the permit expires, the node counts as down by then.</summary>
    public static readonly TimeSpan PermitLifetime = TimeSpan.FromMinutes(1);

    public static readonly KeyRange Range = new() { Prefix = SystemKeys.ClusterRecords, WithValues = true };

    /// <summary>The members in the order in which they first got a vote.</summary>
    public IReadOnlyList<NodeId> VoteOrder { get; init; } = [];

    /// <summary>The number <c>members</c> that each node has last read in its file, by the node's name.</summary>
    public IReadOnlyDictionary<string, int> InFiles { get; init; } = ReadOnlyDictionary<string, int>.Empty;

    /// <summary>Returns null if the records cannot be read.</summary>
    /// <param name="main">Group 0.</param>
    public static async Task<MemberRecords?> ReadAsync(IKeyStore main, ReadConsistency consistency)
    {
        var page = await main.ListAsync(Range, consistency);
        return page.Error is null ? From(page.Keys) : null;
    }

    /// <param name="keys">The keys of the <see cref="Range"/>.</param>
    public static MemberRecords From(IReadOnlyList<ListedKey> keys)
    {
        DesiredMembers? desired = null;
        if (Find(SystemKeys.DesiredMembers) is { } number)
        {
            var isRecent = Find(SystemKeys.DesiredMembersAreRecent) is not null;
            desired = new DesiredMembers(ReadNumber(number), number.ModRevision, isRecent);
        }

        MemberIntent[] intents = [.. keys.Where(key => key.Key.Span.StartsWith(SystemKeys.StopIntents.Span)).Select(ReadIntent)];
        var permit = Find(SystemKeys.StopPermit);
        var holder = permit is null ? null : Encoding.UTF8.GetString(permit.Value.Value.Span);
        var ids = Find(SystemKeys.VoteOrder)?.Value.ToArray().Chunk(sizeof(ulong)) ?? [];
        return new MemberRecords(holder, permit?.ModRevision ?? 0, intents, desired)
        {
            VoteOrder = [.. ids.Select(id => new NodeId(BinaryPrimitives.ReadUInt64BigEndian(id)))],
            InFiles = keys.Where(key => key.Key.Span.StartsWith(SystemKeys.MembersInFiles.Span))
                .ToDictionary(key => NameAfter(SystemKeys.MembersInFiles, key), ReadNumber, StringComparer.Ordinal),
        };

        ListedKey? Find(ReadOnlyMemory<byte> wanted) =>
            keys.Where(key => key.Key.Span.SequenceEqual(wanted.Span)).Cast<ListedKey?>().FirstOrDefault();
    }

    public static Transaction ToAsk(string member, StopIntent intent) => Transaction.Of(SetIntent(member, intent));

    public static Transaction ToReportFile(string member, int members) =>
        Transaction.Of(SetNumber((byte[])[.. SystemKeys.MembersInFiles.Span, .. Encoding.UTF8.GetBytes(member)], members));

    public static Transaction ToOrderVotes(IReadOnlyList<NodeId> members)
    {
        var ids = new byte[members.Count * sizeof(ulong)];
        for (var i = 0; i < members.Count; i++)
        {
            BinaryPrimitives.WriteUInt64BigEndian(ids.AsSpan(i * sizeof(ulong)), members[i].Value);
        }

        return Transaction.Of(TransactionStep.Set(SystemKeys.VoteOrder, ids));
    }

    public StopIntent? IntentOf(string member) => Intents.FirstOrDefault(one => one.Member == member)?.Intent;

    /// <summary>Fails if the member has asked again meanwhile, or if another member has got the permit.</summary>
    public Transaction ToAnswer(MemberIntent asked, StopAnswer answer)
    {
        var isUnchanged = Condition.RevisionIs(KeyOf(asked.Member), asked.Revision);
        var answered = SetIntent(asked.Member, asked.Intent with { Answer = answer });
        return answer.Outcome == StopOutcome.Permit
            ? new Transaction([isUnchanged, IsPermitUnchanged()], [answered, SetPermit(asked.Member)], [])
            : new Transaction([isUnchanged], [answered], []);
    }

    public Transaction ToGivePermit(string member) => new([IsPermitUnchanged()], [SetPermit(member)], []);

    public Transaction ToReturnPermit() => new([IsPermitUnchanged()], [TransactionStep.Delete(SystemKeys.StopPermit)], []);

    /// <summary>Deletes the member's intent and its permit. Returns null if the member has neither.</summary>
    public Transaction? ToWithdraw(string member)
    {
        if (Holder == member)
        {
            return ToDeleteBoth(member, IsPermitUnchanged());
        }

        return IntentOf(member) is null ? null : Transaction.Of(TransactionStep.Delete(KeyOf(member)));
    }

    /// <summary>Like <see cref="ToWithdraw"/>, but also deletes a permit that the member has got since these records were read.</summary>
    public Transaction? ToCancel(string member) => Holder == member || IntentOf(member) is not null
        ? ToDeleteBoth(member, Condition.ValueIs(SystemKeys.StopPermit, Encoding.UTF8.GetBytes(member)))
        : null;

    /// <summary>Fails if another node has written a number meanwhile.</summary>
    public Transaction ToDesire(int members)
    {
        var isUnchanged = Condition.RevisionIs(SystemKeys.DesiredMembers, Desired?.Revision ?? 0);
        var number = SetNumber(SystemKeys.DesiredMembers, members);
        return new Transaction([isUnchanged], [number, Set(SystemKeys.DesiredMembersAreRecent, [], DesiredMembers.FileDelay)], []);
    }

    private static byte[] KeyOf(string member) => [.. SystemKeys.StopIntents.Span, .. Encoding.UTF8.GetBytes(member)];

    private static Transaction ToDeleteBoth(string member, Condition hasPermit)
    {
        var deleteIntent = TransactionStep.Delete(KeyOf(member));
        return new Transaction([hasPermit], [TransactionStep.Delete(SystemKeys.StopPermit), deleteIntent], [deleteIntent]);
    }

    private static string NameAfter(ReadOnlyMemory<byte> prefix, ListedKey record) =>
        Encoding.UTF8.GetString(record.Key.Span[prefix.Length..]);

    private static int ReadNumber(ListedKey record) => int.Parse(record.Value.Span, CultureInfo.InvariantCulture);

    private static TransactionStep SetNumber(ReadOnlyMemory<byte> key, int number) =>
        TransactionStep.Set(key, Encoding.UTF8.GetBytes(number.ToString(CultureInfo.InvariantCulture)));

    private static MemberIntent ReadIntent(ListedKey record) => new(
        NameAfter(SystemKeys.StopIntents, record),
        record.ModRevision,
        JsonSerializer.Deserialize(record.Value.Span, StopJson.Default.StopIntent)!);

    private static TransactionStep SetIntent(string member, StopIntent intent) =>
        Set(KeyOf(member), JsonSerializer.SerializeToUtf8Bytes(intent, StopJson.Default.StopIntent), StopIntent.Lifetime);

    // Nodes of release 1.3.0 read and write the permit, too, so its key and its value must stay as they are.
    private static TransactionStep SetPermit(string member) => Set(SystemKeys.StopPermit, Encoding.UTF8.GetBytes(member), PermitLifetime);

    private static TransactionStep Set(ReadOnlyMemory<byte> key, byte[] value, TimeSpan lifetime) =>
        TransactionStep.Set(key, value) with { TimeToLive = (long)lifetime.TotalMilliseconds };

    private Condition IsPermitUnchanged() => Condition.RevisionIs(SystemKeys.StopPermit, PermitRevision);
}
