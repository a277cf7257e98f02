using System.Text.Json;
using Keva.Node.Gateway;

namespace Keva.Node.Contracts;

/// <summary>Names each error as answers, metrics and traces do: <c>NoLeader</c> is <c>no_leader</c>.</summary>
internal static class ErrorCodes
{
    private static readonly string[] Codes = [.. Enum.GetNames<KevaError>().Select(JsonNamingPolicy.SnakeCaseLower.ConvertName)];

    public static string CodeOf(KevaError error) => Codes[(int)error];
}
