namespace Keva.Serf.Wire;

/// <summary>The answer on a stream that a node does not serve. Serf agents show its text to their operator.</summary>
internal static class StreamRefusal
{
    public static byte[] Encode(string reason) => MemberlistEncoder.Encode(new ErrorMessage(reason));
}
