using Keva.Node.Gateway;
using Keva.Raft;

namespace Keva.Node.Routing.Forwarding;

/// <summary>Which members of a space get a request, and how often.</summary>
internal enum Delivery
{
    /// <summary>Only the leader. The request is sent again only after a refusal.</summary>
    Write,

    /// <summary>Any member. If the answer is late, the next member gets the request, too. The first answer counts.</summary>
    Read,

    /// <summary>Like a read, but each member is asked only once: that nobody answers is a finding, too.</summary>
    Survey,

    /// <summary>One member at a time, because the member keeps something open for the request. Only a late watch moves on.</summary>
    Stream,

    /// <summary>All members, or the one that the sender names. There is no answer.</summary>
    Notice,
}

/// <summary>A row of <see cref="SpaceRequests"/>: how one kind of request and its answer travel.</summary>
/// <param name="Number">The number on the wire, which never changes its meaning.</param>
internal sealed record RequestKind(
    uint Number,
    Delivery Delivery,
    Type Request,
    Type Answer,
    Func<object, Wire.Request> Encode,
    Func<Wire.Request, object?> Decode,
    Func<object, DateTimeOffset, Wire.Answer> EncodeAnswer,
    Func<object, Wire.Answer, DateTimeOffset, object?> DecodeAnswer)
{
    public static RequestKind Create<TRequest, TAnswer>(
        uint number,
        Delivery delivery,
        Func<TRequest, Wire.Request> encode,
        Func<Wire.Request, TRequest?> decode,
        Func<TAnswer, DateTimeOffset, Wire.Answer> encodeAnswer,
        Func<TRequest, Wire.Answer, DateTimeOffset, TAnswer?> decodeAnswer)
        where TRequest : class => new(
            number,
            delivery,
            typeof(TRequest),
            typeof(TAnswer),
            request => encode((TRequest)request),
            decode,
            (answer, now) => encodeAnswer((TAnswer)answer, now),
            (request, wire, now) => decodeAnswer((TRequest)request, wire, now));

    /// <summary>Returns the answer that the asker expects, with this error.</summary>
    public object Fail(object request, KevaFailure failure, NodeId leader = default) =>
        DecodeAnswer(request, new Wire.Answer { Failure = AnswerCodec.EncodeFailure(failure), Leader = leader.Value }, default)!;
}
