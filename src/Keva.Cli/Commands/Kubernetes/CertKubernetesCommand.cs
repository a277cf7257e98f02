using System.CommandLine;
using System.Security.Cryptography;
using Keva.Cli.Printing;

namespace Keva.Cli.Commands.Kubernetes;

/// <summary><c>keva cert kubernetes</c>: what the Jobs of the Helm chart run. No node calls Kubernetes' API.</summary>
internal static class CertKubernetesCommand
{
    private const string Description = """
        Creates the missing Secrets of the Helm chart. The chart's Jobs run this command in a pod. NAME-tokens gets the first tokens and the
        gossip key. If you name hosts, NAME-authority gets a certificate authority, and NAME-tls a certificate for these hosts. The command
        never replaces tokens or an authority. It replaces the certificate if the hosts have changed, or if half of its time has passed.

        Example:
          keva cert kubernetes keva keva-0 keva-1 keva-2 keva.default.svc
        """;

    public static Command Create()
    {
        var name = new Argument<string>("name") { Description = "the beginning of the Secrets' names" };
        var hosts = new Argument<string[]>("host") { Description = "the names in the certificate", Arity = ArgumentArity.ZeroOrMore };
        var renew = new Option<bool>("--renew") { Description = "replace the certificate in any case" };
        var command = new Command("kubernetes", Description) { name, hosts, renew };
        command.SetAction(async (parsed, cancellation) =>
        {
            var names = parsed.GetValue(hosts) ?? [];
            if (Array.Find(names, IsNoHost) is { } bad)
            {
                throw new InputException($"'{bad}' is neither a host's name nor an address");
            }

            try
            {
                using var api = KubernetesSecrets.OfThisPod(cancellation);
                var secrets = new ChartSecrets(api, parsed.GetRequiredValue(name), TimeProvider.System);
                Terminal.Line(await secrets.EnsureTokensAsync());
                if (names.Length > 0)
                {
                    Terminal.Line(await secrets.EnsureCertificateAsync(names, parsed.GetValue(renew)));
                }

                return ExitCode.Ok;
            }
            catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or CryptographicException)
            {
                Terminal.Error(exception.Message);
                return ExitCode.Failure;
            }
        });
        return command;
    }

    private static bool IsNoHost(string name)
    {
        var withoutWildcard = name.StartsWith("*.", StringComparison.Ordinal) ? name[2..] : name;
        return Uri.CheckHostName(withoutWildcard) == UriHostNameType.Unknown;
    }
}
