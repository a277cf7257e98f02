namespace Keva.Tests.Node.Routing;

/// <summary>Walks through every state that a small model can reach, the nearest first.</summary>
internal static class ModelChecker
{
    /// <param name="first">Where the model begins. States are compared by value.</param>
    /// <param name="next">Every step that is possible in a state: its name, and the state after it.</param>
    /// <param name="isBroken">Whether a state breaks a promise.</param>
    /// <param name="max">The maximum number of states. A model with more states is too large.</param>
    /// <returns>The shortest way to a state that breaks a promise, step by step; null if there is none.</returns>
    public static IReadOnlyList<string>? FindViolation<TState>(
        TState first, Func<TState, IEnumerable<(string Step, TState State)>> next, Predicate<TState> isBroken, int max)
        where TState : notnull
    {
        var ways = new Dictionary<TState, (string Step, TState? Before)> { [first] = ("", default) };
        var open = new Queue<TState>([first]);
        while (open.TryDequeue(out var state))
        {
            if (isBroken(state))
            {
                return StepsTo(state, first, ways);
            }

            foreach (var (step, after) in next(state))
            {
                if (ways.TryAdd(after, (step, state)))
                {
                    open.Enqueue(after);
                }
            }

            Assert.True(ways.Count <= max, $"The model has more than {max} states.");
        }

        return null;
    }

    private static List<string> StepsTo<TState>(TState state, TState first, Dictionary<TState, (string Step, TState? Before)> ways)
        where TState : notnull
    {
        var steps = new List<string>();
        while (!state.Equals(first))
        {
            var (step, before) = ways[state];
            steps.Add(step);
            state = before!;
        }

        steps.Reverse();
        return steps;
    }
}
