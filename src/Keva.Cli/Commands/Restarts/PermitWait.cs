using Keva.Api;

namespace Keva.Cli.Commands.Restarts;

/// <summary>Decides how long a restart waits for the stop permit.</summary>
/// <param name="patience">How long to wait while no other member has the permit.</param>
/// <param name="patiencePerHolder">How long to wait for each member that has the permit. A member can renew its permit for ever.</param>
internal sealed class PermitWait(TimeSpan patience, TimeSpan patiencePerHolder)
{
    private readonly Dictionary<string, TimeSpan> heldSince = new(StringComparer.Ordinal);
    private TimeSpan lastHeld;

    /// <param name="refusal">The node's latest answer.</param>
    /// <param name="now">The time since the first request.</param>
    public bool IsOver(StopPermitModel refusal, TimeSpan now)
    {
        if (refusal.Holder is not { } holder)
        {
            return now - lastHeld >= patience;
        }

        lastHeld = now;
        heldSince.TryAdd(holder, now);
        return now - heldSince[holder] >= patiencePerHolder;
    }
}
