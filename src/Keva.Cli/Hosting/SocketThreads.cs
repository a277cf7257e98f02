namespace Keva.Cli.Hosting;

/// <summary>Decides which threads handle data that arrives on sockets.</summary>
internal static class SocketThreads
{
    /// <summary>.NET reads this variable once, before the first socket is used. There is no other way to change this setting.</summary>
    private const string Variable = "DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS";

    /// <summary>
    /// Lets the thread that detects new data on a socket also handle that data, instead of waking a thread-pool thread. For a heartbeat,
    /// waking a thread costs several times as much as handling the heartbeat. Call this only in a process that runs a node. A node never
    /// blocks the socket threads, but a CLI command that prompts its user would block them. If the user has set the environment variable,
    /// the user's value takes precedence.
    /// </summary>
    public static void EnableInlineCompletions()
    {
        if (Environment.GetEnvironmentVariable(Variable) is null)
        {
            Environment.SetEnvironmentVariable(Variable, "1");
        }
    }
}
