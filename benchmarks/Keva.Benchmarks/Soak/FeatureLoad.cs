using System.Diagnostics;
using Keva.Client;

namespace Keva.Benchmarks.Soak;

/// <summary>
/// Uses quotas, eviction, expiry, versions, mirrors and tokens, and checks their answers. Most callers keep inventing names, because a
/// table that a node never cleans up grows only with new names.
/// </summary>
internal sealed class FeatureLoad(PacedCallers callers, SoakCluster cluster, Latencies latencies)
{
    private const int ProbeKeys = 1000;
    private const int UploadBytes = 64 * 1024;
    private const int CachedBytes = 4096;
    private const int Settings = 20;

    private static readonly TimeSpan QuickPace = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan ProbePace = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan SlowPace = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RarePace = TimeSpan.FromSeconds(15);

    public void Start()
    {
        callers.Start("probe", callers.NodeCount, ProbePace, ProbeAsync);
        callers.Start("expiring", count: 1, QuickPace, WriteExpiringAsync);
        callers.Start(SoakCluster.Cache + "page", count: 1, QuickPace, CacheAsync);
        callers.Start(SoakCluster.Uploads + "file", count: 1, SlowPace, FillQuotaAsync);
        callers.Start(SoakCluster.Settings + "app", count: 1, SlowPace, ChangeSettingAsync);
        callers.Start("mirror", callers.NodeCount, SlowPace, MirrorAsync);
        callers.Start("guest", count: 1, RarePace, UseNewTokenAsync);
    }

    private static string NewName() => Guid.NewGuid().ToString("n");

    private static async Task<bool> IsRefusedAsync(KevaClient guest, string key, int status, Step step)
    {
        try
        {
            await guest.SetAsync(key, "not allowed", ttl: null, step.Token);
            return false;
        }
        catch (KevaException exception) when (exception.Status == status)
        {
            return true;
        }
    }

    private async Task<long> SetAsync(Step step, string key, string value, TimeSpan? ttl = null)
    {
        var revision = await step.Client.SetAsync(key, value, ttl, step.Token);
        callers.CountWrite();
        return revision;
    }

    private async Task ProbeAsync(Step step)
    {
        var key = step.KeyOf(step.Number % ProbeKeys);
        var began = Stopwatch.GetTimestamp();
        var revision = await SetAsync(step, key, NewName());
        latencies.AddWrite(Stopwatch.GetElapsedTime(began));

        began = Stopwatch.GetTimestamp();
        var read = await step.Client.GetAsync(key, step.Token);
        latencies.AddRead(Stopwatch.GetElapsedTime(began));
        callers.Check(read?.Revision >= revision, $"a read of {key} missed the write of revision {revision}");
    }

    // Each key has a first folder of its own, by which the nodes count the usage.
    private Task<long> WriteExpiringAsync(Step step) => SetAsync(step, $"{NewName()}/expiring", "soon gone", RarePace);

    private Task<long> CacheAsync(Step step) => SetAsync(step, step.Prefix + NewName(), new string('c', CachedBytes));

    private async Task FillQuotaAsync(Step step)
    {
        await step.Client.DeletePrefixAsync(step.Prefix, step.Token);
        for (var bytes = UploadBytes; bytes <= 2 * SoakCluster.UploadsQuotaBytes; bytes += UploadBytes)
        {
            try
            {
                await SetAsync(step, step.Prefix + NewName(), new string('u', UploadBytes));
                await step.PauseAsync(SlowPace / 2);
            }
            catch (KevaException exception) when (exception.Code == "store_full")
            {
                callers.Check(bytes > SoakCluster.UploadsQuotaBytes / 2, $"{step.Prefix} was full at {bytes} bytes");
                return;
            }
        }

        callers.Check(isRight: false, $"{step.Prefix} has grown to twice its quota");
    }

    private async Task ChangeSettingAsync(Step step)
    {
        var key = step.KeyOf(step.Number % Settings);
        var (older, newer) = (NewName(), NewName());
        await SetAsync(step, key, older);
        await SetAsync(step, key, newer);
        var history = await step.Client.GetHistoryAsync(key, step.Token).Select(version => version.Text).ToListAsync(step.Token);
        callers.Check(history.Contains(older) && history.Contains(newer), $"the history of {key} lacks one of its last two values");

        // The versions of deleted keys fill the rule's budget.
        var temporary = step.Prefix + NewName();
        await SetAsync(step, temporary, new string('s', CachedBytes));
        await step.Client.DeleteAsync(temporary, step.Token);
    }

    private async Task MirrorAsync(Step step)
    {
        await using var mirror = await step.Client.MirrorAsync(step.Prefix, options: null, step.Token);
        do
        {
            var key = step.KeyOf(Random.Shared.Next(Settings));
            var revision = await SetAsync(step, key, NewName());
            var snapshot = await mirror.WaitForRevisionAsync(revision, step.Token);
            callers.Check(snapshot.Get(key)?.Revision >= revision, $"the mirror of {key} missed the write of revision {revision}");
            await step.PauseAsync(SlowPace);
        }
        while (!callers.IsFinishing);
    }

    private async Task UseNewTokenAsync(Step step)
    {
        var name = $"guest-{NewName()}";
        var token = await CommandAsync(["token", "create", name, "--allow", $"write:{step.Prefix}*", "--ttl", "2m"]);
        await using var guest = cluster.Connect(string.Join(',', cluster.Urls), token.Trim());
        await SetAsync(step with { Client = guest }, step.KeyOf(0), name);
        callers.Check(await IsRefusedAsync(guest, "forbidden", status: 403, step), $"a token has written a key without the right");

        // The revocation takes a moment to reach each node.
        await CommandAsync(["token", "revoke", name]);
        while (!await IsRefusedAsync(guest, step.KeyOf(0), status: 401, step))
        {
            await Task.Delay(QuickPace, step.Token);
        }

        // A kill can interrupt a command, like any other call.
        async Task<string> CommandAsync(string[] arguments)
        {
            var result = await cluster.TryAskAsync(arguments, step.Token);
            return result.ExitCode == 0 ? result.Output : throw new KevaException(KevaException.NoAnswer, result.Errors.Trim());
        }
    }
}
