namespace Keva.Node.Hosting;

/// <summary>What only the keva program can give to a node. An embedded node lacks these ports.</summary>
/// <param name="CollectGarbage">
/// Starts a garbage collection. An embedded node forces no collection, and leaves half of the memory to its application.
/// </param>
/// <param name="CreateEtcdFront">Creates the server for etcd's protocol. Applications do not pay for that server.</param>
/// <param name="Restart">See <see cref="NodePorts.Restart"/>.</param>
internal sealed record ProgramPorts(Action CollectGarbage, Func<FrontSetup, IFront> CreateEtcdFront, Action Restart);
