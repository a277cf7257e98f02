using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Keva.Raft;

/// <summary>
/// Assertions that are enabled in every build. A check that fails means that this program has a bug. The exception must stop the node and
/// must not be handled, because a node that continues could lose acknowledged data.
/// </summary>
internal static class Invariant
{
    public static void Check(
        [DoesNotReturnIf(false)] bool condition,
        string rule,
        [CallerArgumentExpression(nameof(condition))] string expression = "")
    {
        if (!condition)
        {
            Fail(rule, expression);
        }
    }

    [DoesNotReturn]
    public static void Fail(string rule, string detail = "") =>
        throw new InvariantViolationException(detail.Length == 0 ? rule : $"{rule} (violated: {detail})");
}

/// <summary>A rule that must always hold was violated. The node must stop.</summary>
internal sealed class InvariantViolationException(string message) : Exception(message);
