using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Aspire.Hosting;

/// <summary>
/// The directory and the ports of one cluster. Lock files reserve both, because the nodes open them only seconds later. So several app
/// hosts can start at the same time.
/// </summary>
internal sealed class ClusterReservation : IDisposable
{
    public const int DefaultPort = 3800;

    /// <summary>A node listens for other nodes on its client port minus this number. <c>keva dev</c> uses the same rule.</summary>
    public const int PortStride = 100;

    private const int MaxClusters = 100;

    private readonly List<FileStream> locks = [];

    /// <param name="directory">The preferred directory. If another app host uses it, the directory gets a number.</param>
    /// <param name="port">The first client port. Only the default port gives way if it is in use.</param>
    /// <param name="nodes">The number of nodes.</param>
    /// <exception cref="IOException">No directory or no ports are free.</exception>
    public ClusterReservation(string directory, int port, int nodes)
    {
        System.IO.Directory.CreateDirectory(Path.GetDirectoryName(directory)!);
        Directory = Enumerable.Range(1, MaxClusters)
            .Select(number => number == 1 ? directory : string.Create(CultureInfo.InvariantCulture, $"{directory}.{number}"))
            .FirstOrDefault(candidate => TryLock(candidate + ".lock"))
            ?? throw new IOException($"No directory for the nodes' data can be reserved at {directory}.");
        Port = port != DefaultPort
            ? port
            : Enumerable.Range(0, MaxClusters).Select(number => (int?)DefaultPort + (2 * PortStride * number))
                .FirstOrDefault(first => TryReserve(first!.Value, nodes))
                ?? throw new IOException("No ports are free for the nodes. Pass a port to AddKeva.");
    }

    public string Directory { get; }

    public int Port { get; }

    public void Dispose() => locks.ForEach(file => file.Dispose());

    private static bool IsFree(int port)
    {
        try
        {
            using var listener = new TcpListener(IPAddress.Loopback, port);
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    // Take the lock first. Otherwise this check could occupy a port at the moment at which another app host's node opens it.
    private bool TryReserve(int first, int nodes) =>
        TryLock(Path.Combine(Path.GetTempPath(), string.Create(CultureInfo.InvariantCulture, $"keva-port-{first}.lock")))
        && Enumerable.Range(first, nodes).All(port => IsFree(port) && IsFree(port - PortStride));

    private bool TryLock(string path)
    {
        try
        {
            locks.Add(new FileStream(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.None));
            return true;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
