namespace Keva.Extensions;

/// <summary>Work that only one instance of an application does at a time. Register it with <c>AddKevaLeader</c>.</summary>
public interface IKevaLeader
{
    /// <summary>
    /// Called each time this instance becomes the leader, in a new scope of services. If the method returns, the instance stays the
    /// leader. If it throws, the instance resigns, and stands for election again.
    /// </summary>
    /// <param name="fence">Greater than the fences of all earlier leaders, so that other systems can refuse a former leader.</param>
    /// <param name="cancellationToken">Cancelled as soon as another instance may lead, or when the application stops.</param>
    Task LeadAsync(long fence, CancellationToken cancellationToken);
}
