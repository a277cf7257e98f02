using System.Globalization;
using Keva.Client;
using Microsoft.Extensions.Configuration;

namespace Keva.SteadyApplication;

/// <summary>Holds one lock and two watches throughout. Each round writes in several ways, and checks every answer.</summary>
internal sealed class Rounds(KevaClient keva, KevaQueue<int> queue, IConfiguration configuration)
{
    public const string Settings = "settings/";

    private const int ConcurrentCalls = 8;

    /// <summary>Long enough for a busy machine. No call may fail within this time.</summary>
    public static readonly TimeSpan Deadline = TimeSpan.FromMinutes(1);

    public async Task RunAsync(Task until)
    {
        await using var held = await keva.TryAcquireLockAsync("steady", new KevaLockOptions { TimeToLive = Deadline });
        var start = await keva.SetAsync("start", "");
        await using var rounds = keva.WatchAsync("round", start).GetAsyncEnumerator();
        await using var jobs = keva.WatchAsync(JobCounter.Key, start).GetAsyncEnumerator();
        for (var round = 1; !until.IsCompleted; round++)
        {
            var text = round.ToString(CultureInfo.InvariantCulture);
            await WriteConcurrentlyAsync(round, text);
            await AdvanceAsync(round, text);
            Require(await NextTextAsync(rounds) == text, "the watch has skipped or repeated a change");

            await queue.AddAsync(round);
            Require(await NextTextAsync(jobs) == text, "a job was finished twice");

            await ChangeSettingAsync(text);
            Require(held is { LostToken.IsCancellationRequested: false }, "the lock is lost");
            Console.WriteLine($"round {text}");
        }
    }

    private static void Require(bool isTrue, string problem)
    {
        if (!isTrue)
        {
            throw new InvalidOperationException(problem);
        }
    }

    private static async Task<string> NextTextAsync(IAsyncEnumerator<KevaChange> watch)
    {
        Require(await watch.MoveNextAsync().AsTask().WaitAsync(Deadline), "a watch has ended");
        return watch.Current.Text;
    }

    /// <summary>The client sends concurrent calls in batches.</summary>
    private async Task WriteConcurrentlyAsync(int round, string text)
    {
        string[] keys = [.. Enumerable.Range(0, ConcurrentCalls).Select(number => FormattableString.Invariant($"keys/{number}"))];
        await Task.WhenAll(keys.Select(key => keva.SetAsync(key, text, Deadline * 10)));
        var entries = await Task.WhenAll(keys.Select(key => keva.GetAsync(key)));
        Require(Array.TrueForAll(entries, entry => entry?.Text == text), "a read has missed a write");

        var counts = await Task.WhenAll(keys.Select(_ => keva.IncrementAsync("calls")));
        Require(counts.Max() == round * ConcurrentCalls, "an increment was lost or repeated");
    }

    private async Task AdvanceAsync(int round, string text)
    {
        var previous = (round - 1).ToString(CultureInfo.InvariantCulture);
        var condition = round == 1 ? KevaCondition.IsMissing("round") : KevaCondition.ValueIs("round", previous);
        var result = await keva.TransactAsync(new KevaTransaction { If = [condition], Then = [KevaCommand.Set("round", text)] });
        Require(result.Succeeded, "a transaction has missed the round before, or has run twice");
    }

    private async Task ChangeSettingAsync(string text)
    {
        await keva.SetAsync(Settings + "Round", text);
        while (true)
        {
            var reloaded = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            using var callback = configuration.GetReloadToken().RegisterChangeCallback(_ => reloaded.TrySetResult(), state: null);
            if (configuration["Round"] == text)
            {
                return;
            }

            await reloaded.Task.WaitAsync(Deadline);
        }
    }
}
