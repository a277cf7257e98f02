using Akka.Actor;
using Akka.Event;
using Akka.Hosting.Logging;
using Keva.Node.Base;
using Microsoft.Extensions.Logging;

namespace Keva.Node.Dispatch;

/// <summary>
/// Writes the log lines of the actor system into the node's log. When a connection ends, Akka.Remote logs a warning and an error with a
/// stack trace. The node already logs one line about the ended connection, so this class logs Akka's lines at debug level, in a separate
/// category. This class also suppresses one repeated error: if a journal of Akka.Persistence cannot find its database, the journal reports
/// the same error three times a second. This class logs that error only once.
/// </summary>
internal sealed class ActorSystemLogger : LoggerFactoryLogger
{
    private readonly ILogger remoting = LoggerOf("Akka.Remote");
    private readonly ILogger node = LoggerOf("Keva");

    private string? databaseProblem;

    protected override void Log(LogEvent log, ActorPath path)
    {
        if (log.LogSource.Contains("/system/endpointManager", StringComparison.Ordinal)
            || log.LogSource.Contains("/system/transports", StringComparison.Ordinal)
            || log.LogSource.Contains("/system/cluster", StringComparison.Ordinal)
            || log.LogSource.StartsWith("remoting", StringComparison.Ordinal)
            || log.LogSource.StartsWith("Akka.Remote.", StringComparison.Ordinal)
            || log.LogSource.StartsWith("CoordinatedShutdown", StringComparison.Ordinal))
        {
            NodeLog.AkkaRemote(remoting, log.Cause, log.Message.ToString());
            return;
        }

        if (log.LogSource.Contains("/system/akka.persistence.journal", StringComparison.Ordinal)
            && log.Cause?.GetBaseException().Message is { } problem)
        {
            if (problem != databaseProblem)
            {
                NodeLog.JournalDatabase(node, problem);
            }

            databaseProblem = problem;
            return;
        }

        base.Log(log, path);
    }

    private static ILogger LoggerOf(string category) =>
        Context.System.Settings.Setup.Get<LoggerFactorySetup>().Value.LoggerFactory.CreateLogger(category);
}
