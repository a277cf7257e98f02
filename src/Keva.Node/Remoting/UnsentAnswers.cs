using Keva.Raft.Messages;

namespace Keva.Node.Remoting;

/// <summary>
/// Holds the answers to client requests that a peer has forwarded, until this node has connected to that peer. Each direction has its own
/// connections, so the requests of a restarted node can arrive before this node has a connection for the answers. Raft repeats its own
/// messages, but nobody repeats an answer.
/// </summary>
/// <param name="mostBytes">The limit on the total size of the answers. Above this limit, the oldest answers are dropped.</param>
internal sealed class UnsentAnswers(long mostBytes)
{
    // The approximate memory that an answer needs besides its content.
    private const int BytesOfEach = 128;

    private readonly Queue<(SendToPeer Message, long Bytes)> waiting = new();
    private long bytes;

    /// <summary>Keeps the message if it is an answer. Returns false for all other messages.</summary>
    public bool TryKeep(SendToPeer message)
    {
        if (message.Message is not ClientAnswer answer)
        {
            return false;
        }

        var size = BytesOfEach + answer.Content.Length;
        waiting.Enqueue((message, size));
        bytes += size;
        while (bytes > mostBytes)
        {
            bytes -= waiting.Dequeue().Bytes;
        }

        return true;
    }

    /// <summary>Removes all answers and returns them, the oldest first.</summary>
    public SendToPeer[] TakeAll()
    {
        SendToPeer[] all = [.. waiting.Select(entry => entry.Message)];
        waiting.Clear();
        bytes = 0;
        return all;
    }
}
