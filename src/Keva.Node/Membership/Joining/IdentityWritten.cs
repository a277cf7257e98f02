using Keva.Node.Contracts.Messages;

namespace Keva.Node.Membership.Joining;

/// <summary>From the membership actor to itself: a part of the node's identity is on disk now, or could not be written.</summary>
/// <param name="Problem">Why it could not be written; null if it is on disk.</param>
internal closed record IdentityWritten(string? Problem)
{
    /// <summary>
    /// Stops the node if the identity could not be written, because other nodes rely on this node remembering its identity after a restart.
    /// </summary>
    public void Require()
    {
        if (Problem is not null)
        {
            throw new NodeStartException($"the node's identity could not be written: {Problem}");
        }
    }
}

/// <summary>The result of recording on disk which cluster the node belongs to.</summary>
internal sealed record IdentitySaved(string? Problem) : IdentityWritten(Problem);

/// <summary>The result of recording on disk whether the node is a member of its cluster.</summary>
internal sealed record AdmissionSaved(string? Problem) : IdentityWritten(Problem);

/// <summary>The result of writing the node's election timeout.</summary>
internal sealed record ElectionTimeoutSaved(string? Problem) : IdentityWritten(Problem);
