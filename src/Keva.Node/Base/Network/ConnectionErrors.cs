using System.Net.Sockets;

namespace Keva.Node.Base.Network;

/// <summary>Recognizes and describes the exceptions that are thrown when a connection ends.</summary>
internal static class ConnectionErrors
{
    /// <summary>Whether this exception means that the connection, or the machine at its other end, is gone.</summary>
    public static bool IsDisconnect(Exception exception) =>
        exception is SocketException or IOException or ObjectDisposedException or OperationCanceledException;

    /// <summary>The operating system's error message, without the exceptions wrapped around it.</summary>
    public static string Describe(Exception exception) =>
        exception is IOException { InnerException: SocketException inner } ? inner.Message : exception.Message;
}
