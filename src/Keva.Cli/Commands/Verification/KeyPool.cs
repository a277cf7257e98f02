using System.Globalization;
using Keva.Linearizability;

namespace Keva.Cli.Commands.Verification;

/// <summary>
/// Chooses the key for each operation of the clients. After a limited number of operations, a new key takes the place of the old one. So
/// the history of each key is short. It can be checked quickly and then discarded, while the clients continue with other keys.
/// </summary>
/// <param name="group">The Raft group of all keys.</param>
/// <param name="count">How many keys are in use at the same time.</param>
internal sealed class KeyPool(VerifiedGroup group, int count)
{
    private const int MaxOperations = 100;

    private readonly Lock gate = new();
    private readonly VerifiedKey?[] inUse = new VerifiedKey?[count];
    private int lastNumber;

    public VerifiedGroup Group => group;

    /// <summary>Returns a key for one operation.</summary>
    public VerifiedKey Take(Random random)
    {
        lock (gate)
        {
            var index = random.Next(inUse.Length);
            var history = inUse[index] ??= new VerifiedKey(string.Create(CultureInfo.InvariantCulture, $"{group.Prefix}{++lastNumber}"));
            if (++history.Started == MaxOperations)
            {
                inUse[index] = null;
            }

            return history;
        }
    }

    /// <summary>Adds the operation to the history of its key.</summary>
    /// <param name="history">What <see cref="Take"/> returned.</param>
    /// <param name="operation">The operation; null if it had no visible effect, such as a read that got no answer.</param>
    /// <returns>Whether this was the last operation on the key.</returns>
    public bool Return(VerifiedKey history, Operation? operation)
    {
        lock (gate)
        {
            if (operation is not null)
            {
                history.Operations.Add(operation);
            }

            return ++history.Ended == MaxOperations;
        }
    }

    /// <summary>Returns the keys that were still in use. To be called when all clients have ended.</summary>
    public IReadOnlyList<VerifiedKey> TakeRemaining()
    {
        lock (gate)
        {
            VerifiedKey[] rest = [.. inUse.OfType<VerifiedKey>()];
            Array.Clear(inUse);
            return rest;
        }
    }
}
