using Keva.Cluster.Tests.Harness;
using Keva.Cluster.Tests.Harness.Browser;

namespace Keva.Cluster.Tests.Monitoring;

/// <summary>The dashboard's own parser and its comparison, with seeded random texts in a real browser.</summary>
public sealed class DashboardTextTests(ITestOutputHelper output)
{
    private const string Random = "let seed = 1; const below = (limit) => (seed = (seed * 48271) % 2147483647) % limit;";

    [FactIfProgram(BrowserPage.Program)]
    public Task The_editor_finds_a_fault_in_exactly_the_texts_that_are_not_JSON() => FindsNothingAsync("""
        const { findJsonFault } = await import('/dashboard/json-fault.js');
        const sample = '{"a": [1, -2.5e3, true, null, {}], "b\\n\\u00e9": {"c": "d", "e": []}}';
        const signs = [...'{}[]:,"\\ \n\t01.e-ux\u0001\u007f\u00a0\ud800'];
        for (let round = 0; round < 50000; round += 1) {
          let text = sample;
          for (let edit = below(3); edit >= 0; edit -= 1) {
            const at = below(text.length + 1);
            text = text.slice(0, at) + (below(3) === 0 ? '' : signs[below(signs.length)]) + text.slice(at + below(3));
          }

          let isJson = true;
          try { JSON.parse(text); } catch { isJson = false; }
          const fault = findJsonFault(text);
          if (isJson !== (fault === null) || fault?.at > text.length) return text;
        }

        const [deep, long] = ['['.repeat(65536), `"${'x'.repeat(1 << 20)}`];
        return findJsonFault(deep).at === deep.length && findJsonFault(long).at === long.length ? '' : 'a long text';
        """);

    [FactIfProgram(BrowserPage.Program)]
    public Task A_difference_turns_the_one_text_into_the_other() => FindsNothingAsync("""
        const { diffOf } = await import('/dashboard/diff.js');
        const draw = () => Array.from({ length: below(5) }, () => ['', 'a', 'ab', 'ba', '😀a', '😁a'][below(6)]);
        for (let round = 0; round < 20000; round += 1) {
          const [before, after] = [draw(), draw()];
          const lines = diffOf(before, after);
          const side = (other) => JSON.stringify(lines.filter(({ kind }) => kind !== other).map(({ text }) => text));
          const isRight = side('added') === JSON.stringify(before) && side('removed') === JSON.stringify(after);
          if (!isRight && !lines.some(({ kind }) => kind === 'skipped')) return JSON.stringify([before, after]);
        }

        const many = Array.from({ length: 100000 }, (_, number) => String(number));
        return diffOf(many, many.with(500, 'x')).length === 10 && diffOf(many, many.toReversed()).length === 200000 ? '' : 'long texts';
        """);

    /// <param name="search">Returns an input that shows a fault, or else an empty text.</param>
    private async Task FindsNothingAsync(string search)
    {
        await using var cluster = await SharedClusters.BorrowAsync(output, size: 1);
        await using var page = await BrowserPage.StartAsync(1280, 720, isPhone: false);
        await page.GoToAsync(cluster.Nodes[0].Url);

        Assert.Equal("", (await page.EvaluateAsync($"(async () => {{ {Random} {search} }})()")).GetString());
    }
}
