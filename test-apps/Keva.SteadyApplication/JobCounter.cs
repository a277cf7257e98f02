using Keva.Client;

namespace Keva.SteadyApplication;

/// <summary>Counts each job in the transaction that finishes it, so a job that is lost or finished twice shows in the count.</summary>
internal sealed class JobCounter : IKevaJobHandler<int>
{
    public const string Key = "finished-jobs";

    public Task HandleAsync(KevaJob<int> job, CancellationToken cancellationToken) =>
        job.FinishAsync(new KevaTransaction { Then = [KevaCommand.Increment(Key)] });
}
