namespace Keva.Cluster.Tests.Promises;

/// <summary>Something that the manual says about the store.</summary>
/// <param name="Name">Its name in the table of differences.</param>
internal sealed record Promise(string Name, Func<PromiseCase, Task> CheckAsync)
{
    /// <summary>Changes the whole site before the first front is tried.</summary>
    public Func<PromiseCluster, Task> PrepareAsync { get; init; } = _ => Task.CompletedTask;
}
