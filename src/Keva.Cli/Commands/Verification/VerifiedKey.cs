using Keva.Linearizability;

namespace Keva.Cli.Commands.Verification;

/// <summary>
/// A key, and all operations on it. <see cref="KeyPool"/> changes this object while clients use the key. After the clients have finished
/// with the key, only one task uses the object at a time.
/// </summary>
internal sealed class VerifiedKey(string key)
{
    public string Key => key;

    public List<Operation> Operations { get; } = [];

    /// <summary>How many operations have begun.</summary>
    public int Started { get; set; }

    /// <summary>How many operations have ended, with or without an answer.</summary>
    public int Ended { get; set; }
}
