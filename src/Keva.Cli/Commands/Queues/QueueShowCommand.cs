using System.CommandLine;
using System.Globalization;
using Keva.Cli.Connection;
using Keva.Cli.Outputs;
using Keva.Cli.Printing;
using Keva.Client;
using Keva.Client.Queues;

namespace Keva.Cli.Commands.Queues;

/// <summary><c>keva queue show</c>: counts the jobs, and lists dead letters.</summary>
internal static class QueueShowCommand
{
    private const int MaxDeadLetters = 100;

    private const string Description = """
        Counts the jobs of all queues, or of one queue. A delayed job that is due counts as ready. For one queue, the command also lists
        the first 100 dead letters, each with its last error.

        Example:
          keva queue show
          keva queue show mail
        """;

    public static Command Create()
    {
        var name = new Argument<string?>("name") { Description = "the name of the queue (default: all)", Arity = ArgumentArity.ZeroOrOne };
        var node = new NodeOptions();
        var show = new Command("show", Description) { name };
        node.AddTo(show);
        show.SetAction((parsed, cancellation) => node.RunAsync(parsed, async (connection, output) =>
        {
            var keys = parsed.GetValue(name) is { } given ? QueueCommand.KeysOf(given) : null;
            var shown = keys is null
                ? new QueuesOutput(await CountAllAsync(connection, cancellation), [])
                : new QueuesOutput(
                    [await CountAsync(connection, keys, cancellation)], await ReadDeadLettersAsync(connection.Keys, keys, cancellation));
            output.Print(shown, CliJson.Default.QueuesOutput, string.Join('\n', LinesOf(shown)));
            return ExitCode.Ok;
        }));
        return show;
    }

    private static async Task<List<QueueOutput>> CountAllAsync(NodeConnection connection, CancellationToken cancellation)
    {
        var queues = new List<QueueOutput>();
        var range = new KevaRange { Prefix = QueueKeys.Root, Delimiter = "/" };
        do
        {
            var page = await connection.Keys.ListPageAsync(range, cancellation);
            foreach (var name in page.Prefixes.Select(prefix => prefix[QueueKeys.Root.Length..^1]).Where(QueueKeys.IsName))
            {
                queues.Add(await CountAsync(connection, new QueueKeys(name), cancellation));
            }

            range = range.NextRange(page);
        }
        while (range.After is not null);

        return queues.FindAll(queue => queue is not { Jobs: 0, Delayed: 0, Running: 0, Dead: 0 });
    }

    private static async Task<QueueOutput> CountAsync(NodeConnection connection, QueueKeys keys, CancellationToken cancellation)
    {
        var counts = await new QueueOperations(connection.Keys, keys, TimeProvider.System).CountAsync(cancellation);
        return new QueueOutput(keys.Name, counts.Ready, counts.Delayed, counts.Running, counts.Dead);
    }

    private static async Task<DeadLetterOutput[]> ReadDeadLettersAsync(KevaClient keva, QueueKeys keys, CancellationToken cancellation) =>
        await new QueueOperations(keva, keys, TimeProvider.System).ListDeadLettersAsync(withValues: false, cancellation)
            .Take(MaxDeadLetters)
            .Select(letter => new DeadLetterOutput(letter.Id, letter.Error ?? "", letter.FailedAt, letter.ErrorDetails))
            .ToArrayAsync(cancellation);

    private static IEnumerable<string> LinesOf(QueuesOutput shown)
    {
        var width = shown.Queues.Select(queue => queue.Name).Append("queue").Max(name => name.Length);
        yield return $"{"queue".PadRight(width)}    ready  delayed  running     dead";
        foreach (var (name, jobs, delayed, running, dead) in shown.Queues)
        {
            yield return string.Create(CultureInfo.InvariantCulture, $"{name.PadRight(width)} {jobs,8} {delayed,8} {running,8} {dead,8}");
        }

        if (shown.DeadLetters.Count > 0)
        {
            yield return "\ndead letters:";
        }

        foreach (var letter in shown.DeadLetters)
        {
            var time = letter.FailedAt is { } known ? string.Create(CultureInfo.InvariantCulture, $"  ({known:u})") : "";
            yield return Terminal.OneLine($"{letter.Id}  {letter.Error}{time}");
        }
    }
}
