using Keva.Cli.Commands.Backups;
using Keva.Cli.Connection;
using Keva.Client;
using Keva.Node.Backups.Files;
using Keva.Node.Memory;
using Keva.Simulator.Applications.Wire;
using Keva.Simulator.World;
using static Keva.Simulator.Rules.Rule;

namespace Keva.Simulator.Applications;

/// <summary>
/// While the applications run, a script damages the keys of a prefix, and fills the prefix's quota or the store with junk. An operator then
/// runs the real code of <c>keva restore --prefix --replace</c>, once.
/// </summary>
internal sealed class UndoRun(ApplicationWorld world, SeededRandom random)
{
    private const string Prefix = "undone/";
    private const string RuleName = "one restore undoes a prefix";
    private const int OperatorNumber = 99;
    private const int GoodKeys = 300;
    private const int GoodValueBytes = 100;

    // The good keys take five sixths of the quota.
    private const int QuotaBytes = 64 << 10;

    // In a full store, the applications compete for the room that the undo frees. So the junk is much larger than the good keys.
    private const int JunkKeysInStore = 40;
    private const int JunkValueBytesInStore = 10_000;

    private readonly bool hasQuota = random.Chance(0.6);
    private readonly bool overwritesGoodKeys = random.Chance(0.4);
    private int junkKeys;

    private SimulatedCluster Cluster => world.Cluster;

    /// <summary>Needs a healed cluster, and leaves one. In the other seeds, the applications recover from the faults alone.</summary>
    public void RunInSomeSeeds()
    {
        if (random.Chance(0.35))
        {
            // The last fault may have ended with a new token or a new limit. The nodes need a moment to learn of these.
            world.IsQuiet = false;
            world.Wait(5);
            Run();
            world.IsQuiet = true;
        }
    }

    private static string GoodKey(int number) => $"{Prefix}{number:000}";

    private static SortedSet<string> Read(Instance shell)
    {
        var keys = shell.Call(() => shell.Client.ListAsync(Prefix).ToListAsync().AsTask());
        return new(keys.Select(key => $"{key.Key} with {key.Value.Length} bytes"), StringComparer.Ordinal);
    }

    private static Task<long> SetAsync(Instance shell, string key, int bytes) => shell.Client.SetAsync(key, new string('x', bytes));

    private void Run()
    {
        Cluster.Log($"a script damages '{Prefix}', {(hasQuota ? "at a quota" : "in a full store")}");
        if (hasQuota)
        {
            AddQuota();
        }

        var shell = world.Start(addresses: string.Join(',', Cluster.Machines.Select(AddressBook.ForwardedUrlOf)), number: OperatorNumber);
        shell.Call(() => Task.WhenAll(Enumerable.Range(0, GoodKeys).Select(number => SetAsync(shell, GoodKey(number), GoodValueBytes))));
        var good = TakeMoment(shell);
        DamageGoodKeys(shell);
        if (hasQuota)
        {
            UndoAtQuota(shell, good);
        }
        else
        {
            UndoInFullStore(shell, good);
        }

        shell.Stop();
    }

    /// <summary>As the manual says, the nodes get the quota by a restart.</summary>
    private void AddQuota()
    {
        var budgets = Cluster.BudgetsOf(Cluster.Machines[0]);
        var quotas = budgets.Quotas.Add(new Quota(Prefix, QuotaBytes)).OrderBy(quota => quota.Prefix, StringComparer.Ordinal);
        Cluster.Budgets = budgets with { Quotas = [.. quotas] };
        world.Operator.RestartInTurn();
    }

    private Moment TakeMoment(Instance shell) => new(world.Operator.BackUp(), Read(shell));

    private void DamageGoodKeys(Instance shell)
    {
        var damaged = Enumerable.Range(0, GoodKeys / 2).Select(GoodKey).ToArray();
        shell.Call(() => Task.WhenAll(damaged.Select(Task (key) =>
            random.Chance(0.7) ? shell.Client.DeleteAsync(key) : SetAsync(shell, key, bytes: 1))));
    }

    private void WriteJunk(Instance shell, int bytes)
    {
        junkKeys++;
        var key = overwritesGoodKeys ? GoodKey(GoodKeys - junkKeys) : $"{GoodKey(random.Below(GoodKeys))}-junk{junkKeys}";
        shell.Call(() => SetAsync(shell, key, bytes));
    }

    private void UndoAtQuota(Instance shell, Moment good)
    {
        FillQuota(shell, valueBytes: 4000);
        FillQuota(shell, valueBytes: 300);

        // A leader learns late what the voters hold in other groups. So spread junk may exceed the quota, and then cannot return.
        var junk = !world.Operator.HasSpread && random.Chance(0.5) ? TakeMoment(shell) : null;
        Undo(shell, good);
        if (junk is not null)
        {
            Undo(shell, junk);
        }
    }

    private void FillQuota(Instance shell, int valueBytes)
    {
        try
        {
            while (junkKeys < GoodKeys / 2)
            {
                WriteJunk(shell, valueBytes);
            }

            Require(false, "a quota holds", $"'{Prefix}' has taken {junkKeys} values of junk");
        }
        catch (KevaException refusal) when (refusal.Code == "store_full")
        {
            Cluster.Log($"the script gets: {refusal.Message}");
        }
    }

    private void UndoInFullStore(Instance shell, Moment good)
    {
        while (junkKeys < JunkKeysInStore)
        {
            WriteJunk(shell, JunkValueBytesInStore);
        }

        world.Wait(1);
        var limit = Cluster.BudgetsOf(Cluster.Machines[0]).MaxDataBytes;
        SetLimit(Cluster.Running.Max(process => process.Memory.Capacity.UsedBytes));
        Undo(shell, good);
        SetLimit(limit);
    }

    private void SetLimit(long maxBytes)
    {
        Cluster.Budgets = Cluster.BudgetsOf(Cluster.Machines[0]) with { MaxDataBytes = maxBytes };
        foreach (var process in Cluster.Running)
        {
            process.Memory.Budgets = process.Memory.Budgets with { MaxDataBytes = maxBytes };
        }
    }

    private void Undo(Instance shell, Moment wanted)
    {
        // After this time, the leaders know that the voters are full. A voter that fails then never reports the freed room.
        world.Wait(random.Between(0.0, 4));
        shell.Link.FaultRate = random.Pick([0, 0, 0.1]);
        SimulatedMachine[] down = random.Chance(0.25) ? [random.Pick(Cluster.Machines)] : [];
        world.Operator.WhileDown(down, () => RunCommand(shell, wanted.Backup));
        shell.Link.FaultRate = 0;
        world.Operator.WaitUntilReady();

        var present = Read(shell);
        present.SymmetricExceptWith(wanted.Keys);
        Require(present.Count == 0, RuleName, $"{present.Count} keys differ, such as {present.Min}");
    }

    private void RunCommand(Instance shell, byte[] backup)
    {
        // A worker process reports its results on the standard output.
        var output = Console.Out;
        var directory = Directory.CreateTempSubdirectory("keva-undo-");
        Console.SetOut(TextWriter.Null);
        try
        {
            var report = shell.Call(() => ReplaceAsync(shell, backup, Path.Combine(directory.FullName, "saved.jsonl")));
            Cluster.Log($"the operator is done: {report}");
        }
        catch (Exception failure) when (failure is KevaException or IOException)
        {
            Require(false, RuleName, $"the command fails: {failure.Message}");
        }
        finally
        {
            Console.SetOut(output);
            directory.Delete(recursive: true);
        }
    }

    private async Task<string> ReplaceAsync(Instance shell, byte[] file, string savePath)
    {
        const string Name = "the backup";
        var urls = Cluster.Machines.Select(machine => new Uri(AddressBook.ForwardedUrlOf(machine))).ToArray();
        var address = new NodeAddress(urls[0], "--address") { Others = urls[1..], Token = ClusterOperator.Secret };
        using var connection = new NodeConnection(address, handler: shell.Link, runtime: shell.Runtime);

        var stream = new MemoryStream(file);
        var reader = new BackupReader(stream, Name);
        await using var backup = new OpenBackup(stream, Name, reader, await reader.BeginAsync(shell.Stopping));
        var keys = new KeySelection(Prefix);
        await backup.CheckAsync(keys, shell.Stopping);
        var replacement = new PrefixReplacement(connection, new BackupInput(Name), isConfirmed: true) { Keys = keys, SavePath = savePath };
        return await replacement.WriteAsync(backup, shell.Stopping);
    }

    /// <param name="Keys">Each key of the prefix, with the length of its value.</param>
    private sealed record Moment(byte[] Backup, SortedSet<string> Keys);
}
