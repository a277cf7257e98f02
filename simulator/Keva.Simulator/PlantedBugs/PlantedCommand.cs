namespace Keva.Simulator.PlantedBugs;

/// <summary><c>--planted</c>: tests the planted bugs, and prints which rule catches each.</summary>
internal static class PlantedCommand
{
    /// <param name="only">Tests only bugs of this area, or whose name contains this text; null for all bugs.</param>
    /// <param name="onlyNoted">Whether to test only the bugs with a noted seed.</param>
    /// <param name="note">Whether to replace each noted seed that no longer catches its bug.</param>
    /// <returns>0 if all bugs were caught, 1 if some were not, 2 if some could not be inserted.</returns>
    public static int Run(string? only, bool onlyNoted, bool note, int threads)
    {
        var cache = SeedCache.OfUser();
        try
        {
            var catches = PlantedRuns.Run(IsWanted, bug => bug.Seed ?? cache.Find(bug.Name), PlantedRuns.ManySeeds, threads, OnResult);
            Console.WriteLine();
            foreach (var line in PlantedReport.Table(catches))
            {
                Console.WriteLine(line);
            }

            if (!note)
            {
                PlantedReport.StaleSeeds(catches).ToList().ForEach(Console.WriteLine);
            }

            var missed = catches.Count(caught => caught.Rule is null);
            Console.WriteLine();
            Console.WriteLine($"{catches.Count - missed} of {catches.Count} planted bugs were caught");
            return missed == 0 ? 0 : 1;
        }
        catch (PlantingException exception)
        {
            Console.Error.WriteLine(exception.Message);
            return 2;
        }

        bool IsWanted(PlantedBug bug)
        {
            var matches = only is null || bug.Area == only || bug.Name.Contains(only, StringComparison.Ordinal);
            return matches && (!onlyNoted || bug.Seed is not null);
        }

        // An audit can take hours. Each seed is saved at once, so that an interrupted audit loses little.
        void OnResult(BugResult result)
        {
            Console.WriteLine(PlantedReport.Line(result));
            if (result.Rule is null)
            {
                return;
            }

            if (result.Bug.Seed is null)
            {
                cache.Save(result.Bug.Name, result.Seed);
            }
            else if (note)
            {
                PlantedRuns.Note(result.Bug, result.Seed);
            }
        }
    }
}
