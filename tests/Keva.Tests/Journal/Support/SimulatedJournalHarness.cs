using Keva.Journal;
using Keva.Simulator.Disks;

namespace Keva.Tests.Journal.Support;

/// <summary>The simulated journal in virtual time.</summary>
/// <param name="seed">The seed for the journal's delays and faults.</param>
/// <param name="watchingEvents">Wraps the receiver of the journal's events; null for no wrapper.</param>
/// <param name="watching">Wraps the journal; null for no wrapper.</param>
internal sealed class SimulatedJournalHarness(
    int seed, Func<IJournalEvents, IJournalEvents>? watchingEvents = null, Func<IJournal, IJournal>? watching = null) : JournalHarness
{
    private readonly SimulatedJournalDisk disk = new();
    private readonly Random random = new(seed);
    private readonly VirtualSchedule schedule = new();
    private SimulatedJournal? simulated;

    public override void Open()
    {
        Events = new RecordingEvents();
        Journal = new LogJournal(
            events =>
            {
                simulated = new SimulatedJournal(disk, watchingEvents?.Invoke(events) ?? events, schedule.After, random);
                return watching?.Invoke(simulated) ?? simulated;
            },
            Events);
    }

    public override void Close() => Journal.Dispose();

    public override void Crash()
    {
        for (var steps = random.Next(4); steps > 0; steps--)
        {
            schedule.Step();
        }

        simulated!.Crash();
    }

    public override void WaitFor(Func<RecordingEvents, bool> condition) => schedule.RunUntil(() => condition(Events));

    public override void SetDiskFull(bool full) => disk.IsFull = full;

    public override void FailDisk() => disk.IsFailing = true;

    public override void DamageLastRow() => disk.TearLastRow();

    public override void LoseLastRow() => disk.LoseLastRow();

    public override void Dispose()
    {
    }
}
