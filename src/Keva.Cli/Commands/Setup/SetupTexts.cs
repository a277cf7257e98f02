using System.Globalization;
using Keva.Node.Base.Network;

namespace Keva.Cli.Commands.Setup;

/// <summary>The content of the files that <c>keva init</c> writes. Valid names and hosts need no escaping in any of these files.</summary>
internal static class SetupTexts
{
    public static string InstallScript => Resource("install.sh");

    public static string UnitTemplate => Resource("keva.service");

    public static string Settings(string cluster, string gossipKey, string bootstrapHash) => $$"""
        # Keep this file private: it contains the gossip key.
        [cluster]
        name = '{{cluster}}'

        [security]
        certificate = '{identity}.pem'
        key = '{identity}.key'
        ca = 'ca.pem'
        gossip_key = '{{gossipKey}}'
        tokens = true
        bootstrap_hash = '{{bootstrapHash}}'

        # For a directory outside /var/backups, add its parent to ReadWritePaths: systemctl edit keva
        [backup]
        directory = '/var/backups/keva'
        interval = '1h'
        keep = 24
        changes = true

        """;

    public static string NodeTable(PlannedNode node, int? etcdPort)
    {
        var etcd = etcdPort is null ? "" : string.Create(CultureInfo.InvariantCulture, $"etcd_port = {etcdPort}\n");
        return string.Create(CultureInfo.InvariantCulture, $"""

            [[node]]
            identity = '{node.Name}'
            address = '{node.Peer.Host}'
            keva_port = {node.Peer.Port}
            user_port = {node.User.Port}
            {etcd}
            """);
    }

    public static string Unit(string node, IReadOnlyList<HostAndPort> seeds) =>
        UnitFile.ForNode(UnitTemplate, node, string.Join(',', seeds));

    public static string ShellVariables(IEnumerable<PlannedNode> nodes) => $$"""
        # After 'keva login', read this file into bash or zsh with the command '.'.
        keva_folder=$(CDPATH= cd -- "$(dirname -- "${BASH_SOURCE:-$0}")" && pwd)
        export KEVA_ADDRESS='{{string.Join(',', nodes.Select(node => $"https://{node.User}"))}}'
        export KEVA_CA="$keva_folder/ca.pem"
        export KEVA_TOKEN="$(cat "$keva_folder/admin.token")"
        unset keva_folder

        """;

    public static string Prometheus(IEnumerable<PlannedNode> nodes) => $"""
        # Needs ca.pem and a token beside it: keva token create prometheus --allow metrics --output metrics.token
        scrape_configs:
          - job_name: keva
            scrape_interval: 15s
            scheme: https
            tls_config:
              ca_file: ca.pem
            authorization:
              credentials_file: metrics.token
            static_configs:
              - targets: [{string.Join(", ", nodes.Select(node => $"'{node.User}'"))}]

        """;

    private static string Resource(string name)
    {
        using var reader = new StreamReader(typeof(SetupTexts).Assembly.GetManifestResourceStream(name)!);
        return reader.ReadToEnd();
    }
}
