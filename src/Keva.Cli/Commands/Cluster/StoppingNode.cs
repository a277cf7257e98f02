using Keva.Cli.Connection;
using Keva.Cli.Printing;
using Keva.Client;
using Keva.Journal.Directories;
using Keva.Node.Base.Text;
using Keva.Node.Http.Answers;

namespace Keva.Cli.Commands.Cluster;

/// <summary>Finds the node that is about to stop. Another node's permit would say nothing about this node.</summary>
/// <param name="directory">The node's working directory; null or empty if the user has named none.</param>
internal sealed class StoppingNode(NodeAddress given, string? directory)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <exception cref="InputException">The addresses do not lead to that node.</exception>
    /// <exception cref="KevaException">The node may be at an address that does not answer.</exception>
    public async Task<NodeAddress> FindAsync(CancellationToken cancellation)
    {
        var name = ReadName();
        if (name is null)
        {
            return given.Others.Count == 0
                ? given
                : throw new InputException(
                    $"{given.Source} has several addresses, but a permit is for one node: "
                    + "name the node that will stop, with --working-directory or with a single --address");
        }

        NodeAddress[] addresses = [.. given.Others.Prepend(given.Url).Select(url => given with { Url = url, Others = [] })];
        Task<string>[] probes = [.. addresses.Select(address => AskNameAsync(address, cancellation))];
        await foreach (var probe in Task.WhenEach(probes))
        {
            if (probe.IsCompletedSuccessfully && await probe == name)
            {
                return addresses[Array.IndexOf(probes, probe)];
            }
        }

        var others = await Task.WhenAll(probes);
        throw new InputException(
            $"the working directory belongs to {name}, but {given.Source} leads to {NameList.Join(others)}: "
            + $"set --address to the address of {name}");
    }

    private static async Task<string> AskNameAsync(NodeAddress address, CancellationToken cancellation)
    {
        // The directory's secret is only for its own node.
        using var connection = new NodeConnection(address with { Token = null }, Timeout);
        using var answer = await connection.OpenAsync(HttpMethod.Get, "/health/live", cancellation);
        return answer.Headers.TryGetValues(KevaHeaders.Node, out var names) ? names.First() : "a server without a name";
    }

    private string? ReadName()
    {
        try
        {
            return string.IsNullOrEmpty(directory) ? null : WorkingDirectory.PeekIdentity(directory)?.Name;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new InputException($"the node's identity cannot be read: {exception.Message}");
        }
    }
}
