using Keva.Node.Telemetry.Warnings;
using Microsoft.Extensions.Logging;

namespace Keva.Tests.Node.Telemetry;

public sealed class WarningRegistryTests
{
    private static readonly DateTimeOffset Noon = new(2030, 1, 1, 12, 0, 0, TimeSpan.Zero);
    private readonly Lines lines = new();
    private readonly WarningRegistry board;

    public WarningRegistryTests() => board = new WarningRegistry(lines);

    [Fact]
    public void A_lasting_warning_updates_its_text_but_is_logged_only_once()
    {
        for (var second = 0; second < 100; second++)
        {
            Update(second, $"{second} MiB are free.");
        }

        var warning = Assert.Single(board.Current);
        Assert.Equal(("disk_low", Noon, "99 MiB are free.", "Free some."), (warning.Code, warning.Since, warning.Text, warning.Hint));
        Assert.Equal("disk_low: 0 MiB are free. Free some.", Assert.Single(lines.Texts));
    }

    [Fact]
    public void A_warning_clears_at_once_and_its_end_is_logged_after_a_delay()
    {
        Update(0, "Little is free.");
        Update(10, "Little is free.");
        Assert.Single(board.Current);
        Update(11, null);
        Assert.Empty(board.Current);
        Update(39, null);
        Assert.Single(lines.Texts);
        Update(40, null);
        Assert.Equal("disk_low: the warning ended after 10 s. Its text was: Little is free.", lines.Texts[^1]);
    }

    [Fact]
    public void A_flapping_warning_is_logged_and_counted_once()
    {
        for (var second = 0; second < 600; second++)
        {
            Update(second, second % 7 < 3 ? "Little is free." : null);
        }

        Assert.Single(lines.Texts);
        Assert.Equal(1, board.Raised["disk_low"]);
    }

    [Fact]
    public void A_warning_that_was_never_raised_has_a_count_of_zero()
    {
        Update(0, null);
        Assert.Equal(0, board.Raised["disk_low"]);
        Assert.Empty(lines.Texts);
    }

    [Fact]
    public void A_warning_that_returns_after_its_end_is_counted_again()
    {
        Update(0, "Little is free.");
        Update(30, null);
        Update(31, "Little is free.");
        Assert.Equal(2, board.Raised["disk_low"]);
        Assert.Equal(Noon.AddSeconds(31), Assert.Single(board.Current).Since);
    }

    private void Update(int second, string? text) => board.Update(
        [("disk_low", text is null ? null : new Finding(text, "Free some."))], TimeSpan.FromSeconds(second), Noon.AddSeconds(second));

    private sealed class Lines : ILogger
    {
        public List<string> Texts { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Texts.Add(formatter(state, exception));
    }
}
