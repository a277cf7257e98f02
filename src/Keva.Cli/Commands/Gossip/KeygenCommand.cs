using System.CommandLine;
using System.Security.Cryptography;
using Keva.Cli.Outputs;
using Keva.Cli.Printing;

namespace Keva.Cli.Commands.Gossip;

/// <summary><c>keva keygen</c>: creates a new key for the encryption of gossip.</summary>
internal static class KeygenCommand
{
    private const int KeyBytes = 32;

    private const string Description = """
        Creates a new key for the encryption of gossip. The key is 32 random bytes in base 64. Use it in the setting gossip.encrypt-key,
        or with 'keva keys'.

        Example:
          keva keygen
        """;

    public static Command Create()
    {
        var command = new Command("keygen", Description);
        var format = new OutputFormatOption();
        format.AddTo(command);
        command.SetAction(parsed =>
        {
            var key = Convert.ToBase64String(RandomNumberGenerator.GetBytes(KeyBytes));
            format.Read(parsed).Print(new KeygenOutput(key), CliJson.Default.KeygenOutput, key);
            return ExitCode.Ok;
        });
        return command;
    }
}
