namespace Keva.Serf.Swim;

/// <summary>
/// A score for how much a node doubts its own health (Lifeguard, local health multiplier). A node that misses expected answers is probably
/// slow itself, so it gives other nodes more time to answer.
/// </summary>
internal sealed class Awareness(int maxMultiplier)
{
    /// <summary>Zero means healthy.</summary>
    public int Score { get; private set; }

    public void Apply(int delta) => Score = Math.Clamp(Score + delta, 0, maxMultiplier - 1);

    public TimeSpan Scale(TimeSpan interval) => interval * (Score + 1);
}
