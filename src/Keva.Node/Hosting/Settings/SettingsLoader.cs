using System.Collections.Immutable;
using Keva.Node.Backups.Schedule;
using Keva.Node.Configuration;
using Keva.Node.Configuration.KevaToml;
using Keva.Node.Configuration.Layers;
using Keva.Node.Dispatch;
using Keva.Node.Gossip;
using Keva.Node.Group.Consensus;
using Keva.Node.Group.State;
using Keva.Node.Http.Server;
using Keva.Node.Journaling;
using Keva.Node.Journaling.Sql;
using Keva.Node.Membership;
using Keva.Node.Membership.Clustering;
using Keva.Node.Security;
using Keva.Node.Telemetry;
using Keva.Node.Telemetry.Warnings;
using Keva.Node.Transport;

namespace Keva.Node.Hosting.Settings;

/// <summary>
/// Reads the configuration in layers. Each layer takes precedence over those before it: the built-in reference.conf, <c>--hocon</c>,
/// keva.toml, the environment, <c>--set</c>. The loader's only inputs are the <see cref="StartOptions"/> that it is given and the files
/// that those options name.
/// </summary>
internal static class SettingsLoader
{
    /// <summary>
    /// Returns the settings of the node that the options name. If the user has made a mistake, the result contains the problem, and no
    /// exception is thrown.
    /// </summary>
    public static SettingsLoadResult Load(StartOptions options)
    {
        var problems = new List<ConfigurationProblem>();
        var file = options.ConfigFile is null ? null : KevaTomlReader.Read(options.ConfigFile, problems);
        return Load(options, file, problems);
    }

    /// <summary>
    /// Returns all problems of a configuration. If the file lists several nodes and the options name none of them, checks each node.
    /// </summary>
    public static ImmutableArray<ConfigurationProblem> Check(StartOptions options) =>
        [.. LoadEach(options).SelectMany(result => result.Problems).DistinctBy(problem => problem.ToString(), StringComparer.Ordinal)];

    /// <summary>
    /// Returns the settings of the node that the options name. If they name none, returns the settings of each node in the file.
    /// </summary>
    internal static IReadOnlyList<SettingsLoadResult> LoadEach(StartOptions options)
    {
        var problems = new List<ConfigurationProblem>();
        var file = options.ConfigFile is null ? null : KevaTomlReader.Read(options.ConfigFile, problems);
        return file is null || options.NodeIdentity is not null || file.Nodes.Count < 2
            ? [Load(options, file, problems)]
            : [.. file.Nodes.Select(node => Load(options with { NodeIdentity = node.Member.Name }, file, [.. problems]))];
    }

    private static SettingsLoadResult Load(StartOptions options, KevaTomlFile? file, List<ConfigurationProblem> problems)
    {
        // Every node gets its settings from this method, before any code that uses Akka.NET is compiled.
        if (AkkaVersionRule.FindProblem() is { } unsupported)
        {
            problems.Add(unsupported);
        }

        // Any problems with the file have already been reported. If there are any, do not look for this node in the file, because the file
        // may have been read only in part.
        var resolved = problems.Count > 0 ? null : NodeResolver.Resolve(options, file, problems);
        var binder = new SettingsBinder(
            [
                .. HoconLayer.Read(options, problems),
                .. file?.Settings ?? [],
                .. resolved?.WaitTime is { } waitTime ? [waitTime] : ImmutableArray<SettingValue>.Empty,
                .. EnvironmentLayer.Read(options.Environment, problems),
                .. CommandLineLayer.Read(options.Set, problems),
            ],
            problems);
        var settings = Bind(binder, resolved, file, options);
        binder.ReportUnknown();
        if (problems.Count == 0 && settings is not null)
        {
            new SettingsRules(
                path => resolved?.Values.FirstOrDefault(value => value.Path == path)?.Origin ?? binder.Take(path).Origin, problems)
                .Check(settings);
        }

        var values = binder.Effective().AddRange(resolved?.Values ?? []);
        return new SettingsLoadResult(
            problems.Count == 0 ? settings : null,
            new EffectiveConfiguration([.. values.OrderBy(value => value.Path, StringComparer.Ordinal)]),
            Limit(problems));
    }

    private static ImmutableArray<ConfigurationProblem> Limit(List<ConfigurationProblem> problems) =>
        problems.Count <= SettingsBinder.MaxProblems
            ? [.. problems]
            : [
                .. problems.Take(SettingsBinder.MaxProblems),
                new ConfigurationProblem(
                    problems[SettingsBinder.MaxProblems].Origin, "there are more problems than these; correct the first hundred"),
            ];

    /// <summary>Reads every section, so that each is checked. Returns null if it is not known which node this is.</summary>
    private static NodeSettings? Bind(SettingsBinder binder, ResolvedNode? resolved, KevaTomlFile? file, StartOptions options)
    {
        var clusterName = binder.Section("cluster").Name("name");
        var clustering = ClusteringSettings.Bind(binder.Section("cluster"));
        var raft = RaftSettings.Bind(binder.Section("raft"));
        var journal = JournalSettings.Bind(binder.Section("journal"));
        var sqlJournal = SqlJournalSettings.Bind(binder.Section("journal.sql"));
        var store = StoreSettings.Bind(binder.Section("store"));
        var http = HttpSettings.Bind(binder.Section("http"));
        var transport = TransportSettings.Bind(binder.Section("transport"));
        var gossip = GossipSettings.Bind(binder.Section("gossip"));
        var security = SecuritySettings.Bind(binder.Section("security"));
        var membership = MembershipSettings.Bind(binder.Section("membership"));
        var actors = ActorSettings.Bind(binder.Section("actors"));
        var akka = AkkaSettings.Bind(binder.TakeAll("akka"));
        var logging = LoggingSettings.Bind(binder.Section("logging"));
        var telemetry = TelemetrySettings.Bind(binder.Section("telemetry"));
        var warnings = WarningSettings.Bind(binder.Section("warnings"));
        var backup = BackupSettings.Bind(
            binder.Section("backup"), store.EvictPrefixes, options.BacksUpByDefault ? resolved?.WorkingDirectory : null);
        return resolved is null ? null : new NodeSettings
        {
            Identity = resolved.Self.Name,
            WorkingDirectory = resolved.WorkingDirectory,
            ClusterName = clusterName,
            AdoptsClusterName = binder.Take("cluster.name").Origin.Kind == OriginKind.Reference,
            PeerEndpoint = resolved.Self.PeerEndpoint,
            HttpEndpoint = resolved.Self.HttpEndpoint,
            EtcdEndpoint = resolved.EtcdEndpoint,
            InitialMembers = resolved.InitialMembers,
            JoinAddresses = resolved.JoinAddresses,
            IsNewCluster = resolved.IsNewCluster,
            ListedHosts = [.. file?.Nodes.Select(node => node.Member.PeerEndpoint.Host) ?? []],
            Raft = raft,
            Journal = journal,
            SqlJournal = sqlJournal,
            Store = store,
            Http = http,
            Transport = transport,
            Gossip = gossip,
            Security = security.ForNode(resolved.Self.Name),
            Membership = membership,
            Clustering = clustering,
            Actors = actors,
            Akka = akka,
            Logging = logging,
            Telemetry = telemetry,
            Warnings = warnings,
            Backup = backup,
        };
    }
}
