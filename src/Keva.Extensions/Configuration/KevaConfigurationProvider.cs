using System.Collections.Concurrent;
using Keva.Client;
using Keva.Client.Telemetry;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Primitives;

namespace Keva.Extensions.Configuration;

/// <summary>Provides the keys that begin with a prefix as settings, and updates the settings when the keys change.</summary>
internal sealed partial class KevaConfigurationProvider(KevaConfigurationSource source, KevaClientOptions firstNodes)
    : ConfigurationProvider, ILateLogging, IDisposable
{
    /// <summary>How long one request may take. After that, the request fails, and the watch tries again.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(3);

    private readonly Lock gate = new();
    private readonly ConcurrentDictionary<string, bool> reported = new(StringComparer.Ordinal);
    private KevaClientOptions nodes = firstNodes;
    private SettingsWatch? current;
    private Dictionary<string, string?>? published;
    private volatile ILogger? logger;

    // Not null while a test may still name other nodes.
    private IDisposable? following;

    /// <summary>Says why the cluster refuses to show the settings; null if it does not refuse.</summary>
    public string? Refusal => Volatile.Read(ref current)?.LastError is KevaException { Status: 401 or 403 } refusal
        ? $"The settings below '{source.Prefix}' cannot be read: {refusal.Message}"
        : null;

    /// <summary>The client calls this method when the application starts, so the configuration is complete.</summary>
    /// <exception cref="InvalidOperationException">The settings of a <see cref="TestHost"/> still cannot be read.</exception>
    public void LogTo(ILoggerFactory loggers)
    {
        logger = loggers.CreateLogger<KevaConfigurationSource>();
        if (StopFollowing() && Volatile.Read(ref published) is null && !source.Optional)
        {
            Load();
        }
    }

    /// <summary>For a <see cref="TestHost"/>: loads the settings anew if a source names other nodes, and postpones errors.</summary>
    public void FollowUntilStart(IConfiguration configuration, Func<KevaClientOptions> findNodes) =>
        following = ChangeToken.OnChange(configuration.GetReloadToken, () => SwitchTo(findNodes()));

    /// <summary>Loads or reloads the settings, and then watches them for changes.</summary>
    /// <exception cref="InvalidOperationException">The settings cannot be read, and they are not optional.</exception>
    public override void Load()
    {
        nodes.Timeout = source.LoadTimeout > TimeSpan.Zero && source.LoadTimeout / 4 < RequestTimeout
            ? source.LoadTimeout / 4
            : RequestTimeout;
        var watch = new SettingsWatch(new KevaClient(nodes), source.Prefix, Publish, Warn)
        {
            OnRecovered = LogRecovery,
            IsImpatient = following is not null,
        };
        SettingsWatch? former;
        bool hasSettings;
        lock (gate)
        {
            former = current;
            current = watch;
            hasSettings = published is not null;
        }

        former?.Dispose();
        if (watch.Start(hasSettings ? source.ReloadTimeout : source.LoadTimeout) is not { } error)
        {
            return;
        }

        var message = $"The settings below '{source.Prefix}' cannot be read from Keva: {error.Message}";
        if (hasSettings)
        {
            Warn(message + " The application keeps the old ones until a node answers.");
            return;
        }

        if (source.Optional || watch.IsImpatient)
        {
            Warn(message + " The application gets them as soon as a node answers.");
            return;
        }

        if (former is null)
        {
            // If the first load fails, no caller will dispose of the provider, so it disposes of itself.
            Dispose();
        }

        throw new InvalidOperationException(message, error);
    }

    public void Dispose()
    {
        StopFollowing();
        lock (gate)
        {
            current?.Dispose();
            current = null;
        }
    }

    public override string ToString() => $"{nameof(KevaConfigurationProvider)} for '{source.Prefix}'";

    [LoggerMessage(80, LogLevel.Warning, "{Problem}")]
    private static partial void LogProblem(ILogger logger, string problem);

    [LoggerMessage(81, LogLevel.Information, "The settings below '{Prefix}' are up to date again.")]
    private static partial void LogUpToDate(ILogger logger, string prefix);

    private static (string?, string?, string?, string?, bool) IdentityOf(KevaClientOptions options) =>
        (options.Addresses, options.Token, options.TokenFile, options.AuthorityFile, options.DiscoverMembers);

    private bool StopFollowing()
    {
        using var former = Interlocked.Exchange(ref following, null);
        return former is not null;
    }

    private void SwitchTo(KevaClientOptions others)
    {
        lock (gate)
        {
            if (current is null || IdentityOf(others) == IdentityOf(nodes))
            {
                return;
            }

            current.Dispose();
            (nodes, current, published) = (others, null, null);
            Data = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        }

        Load();
    }

    private void Warn(string problem)
    {
        if (logger is { } log && ReferenceEquals(source.OnWarning, KevaConfigurationSource.DefaultOnWarning))
        {
            LogProblem(log, problem);
        }
        else
        {
            source.OnWarning(problem);
        }
    }

    private void LogRecovery()
    {
        if (logger is { } log)
        {
            LogUpToDate(log, source.Prefix);
        }
    }

    private void Publish(SettingsWatch watch, KevaSnapshot keys)
    {
        var settings = new SettingKeys(source.Prefix, source.ParseJson).ToSettings(keys, problem =>
        {
            if (reported.TryAdd(problem, true))
            {
                Warn(problem);
            }
        });
        lock (gate)
        {
            if (watch != current)
            {
                return;
            }

            var former = published ?? [];
            var isSame = settings.Count == former.Count
                && settings.All(setting => former.TryGetValue(setting.Key, out var value) && value == setting.Value);
            published = settings;

            // A reader sees either all old settings or all new ones. Use a copy, because the application may write to Data.
            Data = new Dictionary<string, string?>(settings, StringComparer.OrdinalIgnoreCase);
            if (isSame || watch.IsAwaited)
            {
                return;
            }
        }

        try
        {
            OnReload();
        }
        catch (Exception exception)
        {
            Warn($"The settings below '{source.Prefix}' have changed, but a callback for this change has failed: {exception.Message}");
        }
    }
}
