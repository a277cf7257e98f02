using Keva.Serf.Queries;
using Keva.Serf.Wire;

namespace Keva.Serf.Keys;

/// <summary>Handles the queries that change or list the keys in this node's keyring.</summary>
internal sealed class KeyringRequests(SerfContext context)
{
    /// <summary>The maximum number of keys that an answer lists. This keeps the answer below its size limit.</summary>
    private const int MaxListed = 16;

    /// <summary>Returns the answer to a query that changed the keyring. Called after the attempt to save the new keyring.</summary>
    /// <param name="problem">Why the keyring could not be saved; null if it was saved.</param>
    public static byte[] AnswerSaved(string? problem) => SerfEncoder.Encode(problem is null ? Success() : Failure(problem));

    /// <summary>Returns the answer; null if it must wait until the changed keyring is saved (see <see cref="KeyringChanged"/>).</summary>
    public byte[]? Answer(ReceivedQuery query)
    {
        try
        {
            return Handle(query) is { } answer ? SerfEncoder.Encode(answer) : null;
        }
        catch (Exception exception) when (exception is MalformedMessageException or ArgumentException)
        {
            return SerfEncoder.Encode(Failure(exception.Message));
        }
    }

    private KeyResponseMessage? Handle(ReceivedQuery query)
    {
        var name = query.Name;
        var ring = context.Keys.Current;
        if (ring.IsEmpty)
        {
            return Failure("No keyring to modify (encryption not enabled)");
        }

        if (string.Equals(name, KeyQueries.List, StringComparison.Ordinal))
        {
            var keys = ring.Keys.Take(MaxListed).Select(Convert.ToBase64String).ToList();
            var message = ring.Keys.Count > MaxListed
                ? $"Truncated key list response, showing {MaxListed} of {ring.Keys.Count} keys"
                : "";
            return new KeyResponseMessage(Result: true, message, keys, Convert.ToBase64String(ring.Primary));
        }

        var key = SerfDecoder.Decode(query.Payload) is KeyRequestMessage request ? request.Key ?? [] : [];
        var changed = name switch
        {
            KeyQueries.Install => ring.Add(key),
            KeyQueries.Use => ring.WithPrimary(key),
            _ => ring.Remove(key),
        };
        if (changed == ring)
        {
            return Success();
        }

        context.Keys.Current = changed;
        context.Outbox.Add(new KeyringChanged(changed, query));
        return null;
    }

    private static KeyResponseMessage Success() => new(Result: true, "", Keys: null, "");

    private static KeyResponseMessage Failure(string message) => new(Result: false, message, Keys: null, "");
}
