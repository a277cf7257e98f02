using Keva.Journal.Directories;
using Keva.Node.Contracts;

namespace Keva.Node.Membership.Joining;

/// <summary>Stores the node's identity in the working directory. The writes run on the thread pool, one after the other.</summary>
internal sealed class IdentityFile(WorkingDirectory directory) : IIdentityStore
{
    private readonly Lock gate = new();
    private Task last = Task.CompletedTask;

    public NodeIdentity Current => directory.Identity;

    public void Form(ulong cluster, string clusterName, ReadOnlyMemory<byte> firstConfiguration, Action<string?> completed) =>
        Write(() => directory.Form(cluster, firstConfiguration, clusterName), completed);

    public void SetAdmitted(bool isAdmitted, Action<string?> completed) =>
        Write(() => directory.SetAdmitted(isAdmitted), completed);

    public void SetElectionTimeout(TimeSpan timeout, Action<string?> completed) =>
        Write(() => directory.SetElectionTimeout(timeout), completed);

    public void SetImplicitFounding(ImplicitFounding? founding, Action<string?> completed) =>
        Write(() => directory.SetImplicitFounding(founding), completed);

    private void Write(Action write, Action<string?> completed)
    {
        lock (gate)
        {
            last = last.ContinueWith(_ => completed(TryWrite(write)), TaskScheduler.Default);
        }
    }

    private static string? TryWrite(Action write)
    {
        try
        {
            write();
            return null;
        }
        catch (IOException exception)
        {
            return exception.Message;
        }
    }
}
