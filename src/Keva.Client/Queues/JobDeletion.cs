namespace Keva.Client.Queues;

/// <summary>Deletes a job or a dead letter in a transaction.</summary>
internal static class JobDeletion
{
    private const int MaxAnsweredBytes = 1024;

    /// <summary>A deletion answers with the value, and the cluster stores that answer. So a large value is emptied first.</summary>
    public static KevaCommand[] CommandsFor(KevaEntry job) =>
        job.Value.Length > MaxAnsweredBytes ? [KevaCommand.Set(job.Key, ""), KevaCommand.Delete(job.Key)] : [KevaCommand.Delete(job.Key)];
}
