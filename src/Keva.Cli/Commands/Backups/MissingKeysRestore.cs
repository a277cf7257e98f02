using System.Globalization;
using Keva.Api;
using Keva.Client;
using Keva.Client.Json;
using Keva.Client.Requests;
using Keva.Node.Copies;

namespace Keva.Cli.Commands.Backups;

/// <summary><c>keva restore --missing</c>: checks the whole backup, and sends it to a node, which writes the keys that it lacks.</summary>
internal static class MissingKeysRestore
{
    private static readonly TimeSpan UploadTimeout = TimeSpan.FromHours(12);

    /// <param name="connection">The cluster.</param>
    /// <param name="input">The backup.</param>
    /// <param name="group">The space or part whose keys to restore; null for all keys.</param>
    /// <param name="cancellation">Stops the command.</param>
    public static async Task<int> RunAsync(NodeConnection connection, BackupInput input, string? group, CancellationToken cancellation)
    {
        try
        {
            await using var file = await input.OpenSeekableAsync(cancellation);
            using var reader = new BackupReader(file, input.Name);
            await reader.BeginAsync(cancellation);
            while (await reader.ReadAsync(cancellation) is not null)
            {
                // A damaged backup must change nothing, so read it to its end first.
            }

            file.Position = 0;
            var route = $"/v1/restore{(group is null ? "" : "/" + RequestText.Escape(group))}?missing=true";
            var upload = new NodeRequest("restore", HttpMethod.Put, route) { Upload = () => new StreamContent(file), Wait = UploadTimeout };
            var answer = await Progress.ShowAsync("sending the backup", () => connection.Requester.AskAsync(upload, cancellation).AsTask());
            var counts = KevaJson.Read(answer.Body.Span, ApiJson.Default.MissingKeysModel);
            Terminal.Line(string.Create(CultureInfo.InvariantCulture, $"restored {counts.Restored} keys; {counts.Existing} existed"));
            return ExitCode.Ok;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            Terminal.Error(exception.Message);
            return ExitCode.Failure;
        }
    }
}
