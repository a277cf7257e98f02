using Keva.Cli.Printing;
using Keva.Cli.Security;
using Keva.Node.Configuration;
using Keva.Node.Configuration.KevaToml;

namespace Keva.Cli.Commands.Setup;

/// <summary>The folder that stays with the operator. <c>keva cert create</c> can renew the certificates in it.</summary>
internal sealed class OperatorFolder(string path)
{
    public const string Name = "operator";

    public CertificateDirectory Certificates { get; } = new(path, TimeProvider.System);

    public string SettingsFile => PathOf("keva.toml");

    public string SecretFile => PathOf("bootstrap-secret");

    public string TokenFile => PathOf("admin.token");

    public string EnvironmentFile => PathOf("env");

    public string PathOf(string file) => Path.Combine(path, file);

    /// <exception cref="InputException">The folder has no valid keva.toml.</exception>
    public IReadOnlyList<ConfiguredNode> ListNodes()
    {
        var problems = new List<ConfigurationProblem>();
        var nodes = KevaTomlReader.Read(SettingsFile, problems)?.Nodes ?? [];
        var problem = problems is [var first, ..] ? first.ToString() : $"{SettingsFile} lists no node";
        return problems is [] && nodes is not []
            ? nodes
            : throw new InputException($"{problem.TrimEnd('.')}; is {path} the folder '{Name}' that 'keva init' wrote?");
    }
}
