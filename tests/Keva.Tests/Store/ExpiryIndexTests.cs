using System.Text;
using Keva.Store;

namespace Keva.Tests.Store;

public sealed class ExpiryIndexTests
{
    [Theory]
    [InlineData(1, 3)] // Most keys share their deadline.
    [InlineData(2, 100_000)]
    public void The_index_has_the_order_of_a_sorted_list_while_it_grows_and_shrinks(int seed, int deadlines)
    {
        var (random, index, model) = (new Random(seed), new ExpiryIndex(), new Dictionary<int, long>());
        for (var step = 1; step <= 40_000; step++)
        {
            var key = random.Next(3000);
            if (model.Remove(key, out var before))
            {
                index.Remove(before, RecordOf(key));
            }

            if (random.Next(40_000) > step)
            {
                index.Put(model[key] = 1 + random.Next(deadlines), RecordOf(key));
            }

            if (step % 1000 == 0)
            {
                var time = 1 + random.Next(deadlines);
                Assert.Equal(
                    model.Where(one => one.Value <= time).OrderBy(one => (one.Value, one.Key)).Select(one => RecordOf(one.Key)),
                    index.ExpiredAt(time));
                Assert.Equal(model.Values.Min(deadline => (long?)deadline), index.FirstDeadline);
            }
        }
    }

    private static KeyValueRecord RecordOf(int key) =>
        KeyValueRecord.Create(new RecordView(Encoding.UTF8.GetBytes($"{key:d4}"), default, 1, 1, 1));
}
