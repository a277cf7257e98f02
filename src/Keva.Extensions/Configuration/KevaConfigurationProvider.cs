using Keva.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Primitives;

namespace Keva.Extensions.Configuration;

/// <summary>Provides the keys that begin with a prefix as settings, and updates the settings when the keys change.</summary>
/// <remarks>
/// <see cref="ConfigurationProvider.Data"/> must contain all settings: Microsoft.FeatureManagement reads that property by reflection.
/// </remarks>
internal sealed partial class KevaConfigurationProvider(KevaConfigurationSource source, KevaClientOptions firstNodes)
    : ConfigurationProvider, ISettingsSource, IDisposable
{
    private const int MaxNamedKeys = 10;

    private const string AddressAdvice =
        "The settings load before AddKevaClient runs, so name the nodes only in ConnectionStrings:keva, or pass them to AddKeva, too.";

    /// <summary>How long one request may take. After that, the request fails, and the watch tries again.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(3);

    private readonly Lock gate = new();
    private KevaClientOptions nodes = firstNodes;
    private SettingsWatch? current;

    // Null until the first settings have arrived.
    private volatile SettingKeys? published;
    private volatile ILogger? logger;

    // Whether the application has written a setting since the last change of the keys.
    private volatile bool hasOwnSettings;

    // Not null while a test may still name other nodes.
    private IDisposable? following;

    /// <summary>Says why the application lacks the current settings: they cannot be read, or their JSON is invalid.</summary>
    public IEnumerable<string> FindProblems() => new[] { DescribeLastError(), DescribeInvalidJson() }.OfType<string>();

    public override void Set(string key, string? value)
    {
        lock (gate)
        {
            base.Set(key, value);
            hasOwnSettings = true;
        }
    }

    /// <summary>The base class would search all settings for each section that an application binds.</summary>
    public override IEnumerable<string> GetChildKeys(IEnumerable<string> earlierKeys, string? parentPath)
    {
        if (hasOwnSettings || published is not { } keys)
        {
            return base.GetChildKeys(earlierKeys, parentPath);
        }

        string[] children = [.. keys.Settings.ChildrenOf(parentPath), .. earlierKeys];
        Array.Sort(children, ConfigurationKeyComparer.Instance);
        return children;
    }

    /// <summary>The client calls this method when the application starts, so the configuration is complete.</summary>
    /// <exception cref="InvalidOperationException">The settings of a <see cref="TestHost"/> are still missing, or invalid.</exception>
    public void LogTo(ILoggerFactory loggers)
    {
        logger = loggers.CreateLogger<KevaConfigurationSource>();
        if (!StopFollowing() || source.Optional)
        {
            return;
        }

        if (published is null)
        {
            Load();
        }

        if (DescribeInvalidJson() is { } problem)
        {
            throw new InvalidOperationException(problem);
        }
    }

    /// <summary>Only the source's own addresses may give the settings other nodes than the client's.</summary>
    /// <exception cref="InvalidOperationException">The settings and the client have no node in common.</exception>
    public void OnClientOptions(KevaClientOptions client)
    {
        if (source.Addresses is null && !SettingsNodes.ShareANode(nodes, client))
        {
            throw new InvalidOperationException(
                $"The settings below '{source.Prefix}' come from {SettingsNodes.AddressesOf(nodes)}, "
                + $"but the client uses {SettingsNodes.AddressesOf(client)}. {AddressAdvice}");
        }
    }

    /// <summary>For a <see cref="TestHost"/>: loads the settings anew if a source names other nodes, and postpones errors.</summary>
    public void FollowUntilStart(IConfiguration configuration, Func<KevaClientOptions> findNodes) =>
        following = ChangeToken.OnChange(configuration.GetReloadToken, () => SwitchTo(findNodes()));

    /// <summary>Loads or reloads the settings, and then watches them for changes.</summary>
    /// <exception cref="InvalidOperationException">The first settings cannot be read or are invalid, and are not optional.</exception>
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
        var error = watch.Start(hasSettings ? source.ReloadTimeout : source.LoadTimeout);
        var isRequired = !hasSettings && !source.Optional && !watch.IsImpatient;
        if (isRequired && DescribeFailedStart(error) is { } problem)
        {
            if (former is null)
            {
                // If the first load fails, no caller will dispose of the provider, so it disposes of itself.
                Dispose();
            }

            throw new InvalidOperationException(problem, error);
        }

        if (error is not null)
        {
            var result = hasSettings ? "keeps the old ones until a node answers" : "gets them as soon as a node answers";
            Warn($"{DescribeError(error)} The application {result}.");
        }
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

    private string DescribeError(Exception error) => $"The settings below '{source.Prefix}' cannot be read from Keva: {error.Message}";

    /// <summary>Returns null if the application may start.</summary>
    private string? DescribeFailedStart(Exception? error)
    {
        if (error is null)
        {
            return DescribeInvalidJson();
        }

        var mayLackAddress = SettingsNodes.GivenTo(nodes) is null && error is not KevaException { Status: 401 or 403 };
        return mayLackAddress ? $"{DescribeError(error)} {AddressAdvice}" : DescribeError(error);
    }

    private string? DescribeLastError() => Volatile.Read(ref current)?.LastError is { } error ? DescribeError(error) : null;

    private string? DescribeInvalidJson()
    {
        lock (gate)
        {
            var keys = published?.KeysWithInvalidJson ?? [];
            if (keys.Count == 0)
            {
                return null;
            }

            var named = string.Join(", ", keys.Order(StringComparer.Ordinal).Take(MaxNamedKeys).Select(static key => $"'{key}'"));
            var more = keys.Count > MaxNamedKeys ? FormattableString.Invariant($" and {keys.Count - MaxNamedKeys} more") : "";
            return $"The JSON in {named}{more} is not valid, so the application lacks the current settings. Correct the value in Keva.";
        }
    }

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

    private void Publish(SettingsWatch watch, KevaSnapshot snapshot, IReadOnlyList<KevaChange>? changes)
    {
        List<string> warnings = [];
        bool hasChanged;
        lock (gate)
        {
            if (watch != current)
            {
                return;
            }

            var keys = published ?? new SettingKeys(source.Prefix, source.ParseJson);
            hasChanged = keys.Update(snapshot, changes, warnings.Add);
            Data = keys.Settings.Fork();
            hasOwnSettings = false;
            published = keys;
        }

        try
        {
            warnings.ForEach(Warn);
        }
        finally
        {
            // Even if the application's OnWarning throws: no later update would report this change.
            if (hasChanged && !watch.IsAwaited)
            {
                Announce();
            }
        }
    }

    private void Announce()
    {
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
