using System.Net;
using Keva.Serf.Wire;

namespace Keva.Serf.Swim;

/// <summary>
/// The open TCP streams. On each stream, the side that opened it sends one message, and the other side sends one message or none. A
/// stream's source address does not identify the other node, because all nodes on one machine connect from the same address.
/// </summary>
internal sealed class StreamTable(SerfOptions options, TimerQueue timers, KeyringHolder keys, NonceSource nonces, Outbox outbox)
{
    /// <summary>The maximum number of incoming streams that may be open at the same time. Serf agents have the same limit.</summary>
    private const int MaxAccepted = 128;

    /// <summary>The limit for the total size of the partly received messages on all streams.</summary>
    private const long MaxBufferedBytes = 4L * WireLimits.StreamBytes;

    private readonly Dictionary<long, Exchange> exchanges = [];
    private long lastStream;
    private int accepted;
    private long bufferedBytes;

    /// <summary>Answers a request. Returns null if the protocol has no answer for it.</summary>
    public required Func<MemberlistMessage, MemberlistMessage?> Serve { get; init; }

    /// <summary>Called after the answer to a request was sent.</summary>
    public required Action<MemberlistMessage> Served { get; init; }

    public long Refused { get; private set; }

    public long Accept()
    {
        var stream = ++lastStream;
        if (accepted >= MaxAccepted)
        {
            outbox.Add(new CloseStream(stream));
            return stream;
        }

        accepted++;
        Add(stream, new Exchange(new StreamMessageReader(keys.Current, options.TakesPlain), onAnswer: null), options.Timing.StreamTimeout);
        return stream;
    }

    /// <summary>
    /// Opens a stream and sends a request. <paramref name="onAnswer"/> gets the answer, or null and the reason why
    /// there is none.
    /// </summary>
    public void Open(IPEndPoint to, MemberlistMessage request, Action<MemberlistMessage?, string?> onAnswer, TimeSpan timeout)
    {
        var stream = ++lastStream;
        outbox.Add(new OpenStream(stream, to, Seal(request)));
        Add(stream, new Exchange(new StreamMessageReader(keys.Current, options.TakesPlain), onAnswer), timeout);
    }

    public void OnData(long stream, ReadOnlySpan<byte> bytes)
    {
        if (!exchanges.TryGetValue(stream, out var exchange))
        {
            return;
        }

        try
        {
            var before = exchange.Reader.BufferedBytes;
            var message = exchange.Reader.Append(bytes);
            bufferedBytes += exchange.Reader.BufferedBytes - before;
            if (message is not null)
            {
                OnMessage(stream, exchange, message);
            }
            else if (bufferedBytes > MaxBufferedBytes)
            {
                Refused++;
                End(stream, exchange, null, "there are too many bytes of unfinished messages");
            }
        }
        catch (MalformedMessageException exception)
        {
            Refused++;
            if (exchange.OnAnswer is null)
            {
                outbox.Add(new WriteStream(stream, Seal(new ErrorMessage(exchange.Reader.Refusal ?? exception.Message))));
            }

            End(stream, exchange, null, exception.Message);
        }
    }

    public void OnClosed(long stream)
    {
        if (exchanges.TryGetValue(stream, out var exchange))
        {
            End(stream, exchange, null, "there is no connection, or it ended before the answer was complete");
        }
    }

    public void CloseAll()
    {
        foreach (var stream in exchanges.Keys.Order().ToList())
        {
            End(stream, exchanges[stream], null, "this node is stopping");
        }
    }

    private void OnMessage(long stream, Exchange exchange, MemberlistMessage message)
    {
        if (exchange.OnAnswer is not null)
        {
            End(stream, exchange, message, message is ErrorMessage error ? error.Error : null);
            return;
        }

        if (Serve(message) is { } answer)
        {
            outbox.Add(new WriteStream(stream, Seal(answer)));
        }

        End(stream, exchange, message, null);
        Served(message);
    }

    private void Add(long stream, Exchange exchange, TimeSpan timeout)
    {
        exchanges.Add(stream, exchange);
        exchange.Timer = timers.Schedule(timeout, () => End(stream, exchange, null, "no answer arrived in time"));
    }

    private void End(long stream, Exchange exchange, MemberlistMessage? answer, string? failure)
    {
        if (!exchanges.Remove(stream))
        {
            return;
        }

        exchange.Timer?.Cancel();
        bufferedBytes -= exchange.Reader.BufferedBytes;
        accepted -= exchange.OnAnswer is null ? 1 : 0;
        outbox.Add(new CloseStream(stream));
        exchange.OnAnswer?.Invoke(answer is ErrorMessage ? null : answer, failure);
    }

    private byte[] Seal(MemberlistMessage message) => StreamEncoder.Seal(message, options.Compress, keys.Sealing, nonces);

    private sealed class Exchange(StreamMessageReader reader, Action<MemberlistMessage?, string?>? onAnswer)
    {
        public StreamMessageReader Reader { get; } = reader;

        /// <summary>Null if another node opened the stream.</summary>
        public Action<MemberlistMessage?, string?>? OnAnswer { get; } = onAnswer;

        public ScheduledTimer? Timer { get; set; }
    }
}
