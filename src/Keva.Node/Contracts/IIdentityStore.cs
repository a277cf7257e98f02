using Keva.Journal.Directories;

namespace Keva.Node.Contracts;

/// <summary>Stores a node's identity.</summary>
internal interface IIdentityStore
{
    NodeIdentity Current { get; }

    /// <summary>
    /// Records on disk that the node belongs to a cluster from now on. Returns at once. When the write has finished, calls back with null
    /// on success, or with the error.
    /// </summary>
    void Form(ulong cluster, string clusterName, ReadOnlyMemory<byte> firstConfiguration, Action<string?> completed);

    /// <summary>
    /// Stores whether the node is a member of its cluster, and calls back like <see cref="Form"/>. The writes happen in the order of the
    /// calls.
    /// </summary>
    void SetAdmitted(bool isAdmitted, Action<string?> completed);

    /// <summary>
    /// Stores the node's election timeout, and calls back like <see cref="Form"/>. A leader's lease assumes that, for this long after
    /// hearing from the leader, the node votes for no other candidate. That must hold even if the node restarts meanwhile.
    /// </summary>
    void SetElectionTimeout(TimeSpan timeout, Action<string?> completed);

    /// <summary>Stores <see cref="NodeIdentity.ImplicitFounding"/>, and calls back like <see cref="Form"/>.</summary>
    internal void SetImplicitFounding(ImplicitFounding? founding, Action<string?> completed);
}
