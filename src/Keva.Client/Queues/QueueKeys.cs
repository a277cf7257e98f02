using System.Diagnostics;
using System.Globalization;
using System.Text;
using Keva.Api;

namespace Keva.Client.Queues;

/// <summary>The keys of one queue. docs/reference/HTTP.md promises this layout to other programs.</summary>
internal sealed class QueueKeys
{
    public const string Root = QueueCounter.Root;
    public const string NameRule = "a queue's name has 1 to 100 ASCII letters, digits, dots, dashes and underscores";

    // With this limit, the keys of a transaction fit beside a job of the largest size.
    public const int MaxIdBytes = 200;

    private const int DueDigits = 13;
    private const long MaxDue = 9_999_999_999_999;

    public QueueKeys(string name)
    {
        Name = IsName(name) ? name : throw new ArgumentException($"'{name}' is invalid: {NameRule}.", nameof(name));
        Prefix = $"{Root}{name}/";
        Jobs = Prefix + "jobs/";
        Delayed = Prefix + "delayed/";
        Claims = Prefix + "claims/";
    }

    public string Name { get; }

    public string Prefix { get; }

    public string Jobs { get; }

    public string Delayed { get; }

    public string Claims { get; }

    public string Dead => Prefix + "dead/";

    public string Errors => Prefix + "errors/";

    public string Schedules => Prefix + "schedules/";

    public static bool IsName(string name) => QueueCounter.IsName(name);

    /// <param name="adding">The span that adds the job, if there is one.</param>
    public (string Id, string Key) NewJob(ClientRuntime runtime, TimeSpan delay, Activity? adding = null)
    {
        var due = delay > TimeSpan.Zero ? DueAfter(runtime.Clock.GetUtcNow(), delay) : 0;
        var id = JobTelemetry.Identify(adding, JobIds.WithDue(runtime.NewJobId(), due));
        return (id, due > 0 ? DelayedKey(id, attempts: 0, due) : Jobs + id);
    }

    public string DelayedKey(string id, int attempts, DateTimeOffset now, TimeSpan delay) => DelayedKey(id, attempts, DueAfter(now, delay));

    /// <param name="due">The Unix time in milliseconds.</param>
    public string DelayedKey(string id, int attempts, long due) =>
        string.Create(CultureInfo.InvariantCulture, $"{Delayed}{due:D13}-{attempts}-{id}");

    /// <summary>Sorts after the keys of all delayed jobs that are due, and before the keys of the other delayed jobs.</summary>
    public string EndOfDue(DateTimeOffset now) =>
        string.Create(CultureInfo.InvariantCulture, $"{Delayed}{now.ToUnixTimeMilliseconds() + 1:D13}");

    /// <summary>Returns the id of the claimed job; null if the key is no claim.</summary>
    public string? ParseClaim(KevaKey key) => key.Key.StartsWith(Claims, StringComparison.Ordinal) ? key.Key[Claims.Length..] : null;

    /// <summary>Returns null if the key is neither under <see cref="Jobs"/> nor <see cref="Delayed"/>, or breaks the layout.</summary>
    public ListedJob? Parse(KevaKey key)
    {
        var job = key.Key.StartsWith(Jobs, StringComparison.Ordinal) ? new ListedJob(key, key.Key[Jobs.Length..]) : ParseDelayed(key);
        return job is not null && key.Bytes is null && IsId(job.Id) ? job : null;
    }

    private static long DueAfter(DateTimeOffset now, TimeSpan delay) =>
        Math.Min(MaxDue, (long)Math.Ceiling((now - DateTimeOffset.UnixEpoch).TotalMilliseconds + delay.TotalMilliseconds));

    private static bool IsId(string id) => Encoding.UTF8.GetByteCount(id) is > 0 and <= MaxIdBytes && !id.Any(char.IsControl);

    private ListedJob? ParseDelayed(KevaKey key) =>
        key.Key.StartsWith(Delayed, StringComparison.Ordinal)
        && key.Key[Delayed.Length..].Split('-', 3) is [{ Length: DueDigits } time, { Length: < 10 } count, var id]
        && long.TryParse(time, NumberStyles.None, CultureInfo.InvariantCulture, out var due)
        && int.TryParse(count, NumberStyles.None, CultureInfo.InvariantCulture, out var attempts)
            ? new ListedJob(key, id) { Due = DateTimeOffset.FromUnixTimeMilliseconds(due), EarlierAttempts = attempts, SortKey = time }
            : null;
}
