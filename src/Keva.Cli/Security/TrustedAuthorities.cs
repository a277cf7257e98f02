using System.CommandLine;
using System.Diagnostics.CodeAnalysis;
using Keva.Client.Access;
using Keva.Node.Security;

namespace Keva.Cli.Security;

/// <summary>The certificate authorities that the program trusts to issue the nodes' certificates.</summary>
/// <param name="File">The path of the file with the authorities.</param>
/// <param name="Certificates">The certificates of the authorities, which follow the changes of the file.</param>
internal sealed record TrustedAuthorities(string File, AuthorityFile Certificates)
{
    public const string Variable = "KEVA_CA";
    private const string OptionName = "--ca";

    /// <summary>
    /// The environment variable from which a node gets the path of its CA file. In a container, CLI commands have the same environment as
    /// the node, so they can use this variable, too.
    /// </summary>
    private const string NodeVariable = "KEVA__SECURITY__CA";

    /// <param name="recursive">Whether subcommands have the option, too.</param>
    public static Option<string?> CreateOption(bool recursive = false) => new(OptionName)
    {
        Description = $"the authority of the nodes' certificates, in PEM (default: {Variable}, then those of this machine)",
        HelpName = "file",
        Recursive = recursive,
    };

    /// <summary>
    /// Returns a phrase that says where the program looks for trusted certificate authorities. The phrase completes the error message for a
    /// certificate with an unknown issuer: "it was issued by ISSUER, which is not PHRASE". If <paramref name="trusted"/> is null, the
    /// phrase refers to the authorities that this machine trusts.
    /// </summary>
    public static string DescribeSource(TrustedAuthorities? trusted) =>
        trusted is null
            ? $"known to this machine; {OptionName} or {Variable} names the authority of your nodes (ca.pem)"
            : "in " + trusted.File;

    /// <summary>Finds the authorities. If the result is true and <paramref name="trusted"/> is null, the user has named no file.</summary>
    public static bool TryFind(string? given, out TrustedAuthorities? trusted, [NotNullWhen(false)] out string? problem)
    {
        trusted = null;
        problem = null;
        var (file, source) = (given, Environment.GetEnvironmentVariable(Variable)) switch
        {
            ({ } option, _) => (option, OptionName),
            (_, { Length: > 0 } named) => (named, Variable),
            _ => (FileOfNode(), NodeVariable),
        };
        if (string.IsNullOrEmpty(file))
        {
            problem = given is null ? null : $"{OptionName} needs a file";
            return problem is null;
        }

        try
        {
            trusted = new TrustedAuthorities(file, new AuthorityFile(file, PemFile.Read(source, file).LoadCertificates()));
            return true;
        }
        catch (IOException exception)
        {
            problem = exception.Message;
            return false;
        }
    }

    // Ignore the variable if no such file exists: the path may contain the placeholder {identity}, or be relative to another directory.
    private static string? FileOfNode() => Environment.GetEnvironmentVariable(NodeVariable) is { } file && Path.Exists(file) ? file : null;
}
