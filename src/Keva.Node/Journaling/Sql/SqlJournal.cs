using System.Data.Common;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Keva.Journal.Directories;
using Keva.Journal.Sqlite;
using Keva.Journal.Storage;
using Keva.Node.Configuration.Hocon;
using Keva.Node.Dispatch;
using Keva.Node.Hosting;

namespace Keva.Node.Journaling.Sql;

/// <summary>
/// Stores the log in a database, with Akka.Persistence.Sql. Only applications that store the log this way reference that package and its
/// dependencies. So Keva has no reference to the package, and loads it by name at run time, as Akka.NET does with all journals.
/// </summary>
internal static class SqlJournal
{
    private const string PluginId = "akka.persistence.journal.keva-log";
    private const string Plugin = "Akka.Persistence.Sql.Journal.SqlWriteJournal, Akka.Persistence.Sql";
    private const string Sqlite = "SQLite.MS";
    private const string SqliteDriver = "Microsoft.Data.Sqlite.SqliteConnection, Microsoft.Data.Sqlite";

    /// <exception cref="KevaConfigurationException">The application lacks a package.</exception>
    public static void RequirePackages(SqlJournalSettings settings)
    {
        Require(Plugin, "Akka.Persistence.Sql");
        if (settings.IsLocalSqlite)
        {
            Require(SqliteDriver, "Microsoft.Data.Sqlite");
        }
    }

    /// <summary>The configuration that the actor system needs when it is created.</summary>
    /// <param name="settings">The database to use.</param>
    /// <param name="directory">The directory that contains the SQLite database file.</param>
    public static Config ConfigurationOf(SqlJournalSettings settings, WorkingDirectory directory) => settings.IsLocalSqlite
        ? ConfigurationOf(Sqlite, ConnectionTo(directory.JournalPath))
        : ConfigurationOf(settings.Provider, settings.ConnectionString);

    // This is a separate method, so that only nodes that call it load the assembly with DbConnectionStringBuilder.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static string ConnectionTo(string file) => new DbConnectionStringBuilder { ["Data Source"] = file }.ConnectionString;

    /// <param name="provider">The kind of database, by its name in linq2db.</param>
    /// <param name="connection">The connection string.</param>
    public static Config ConfigurationOf(string provider, string connection)
    {
        // The plugin's database calls block their threads, so they must not run on the threads of Keva's actors. The plugin's replay filter
        // is not used: it would drop events that seem to come from two writers, and Keva itself checks whether events are missing. Keva
        // also avoids the plugin's circuit breaker, which would keep refusing writes for a while after the database has recovered.
        return ConfigurationFactory.ParseString($$"""
            {{PluginId}} {
              class = "{{Plugin}}"
              plugin-id = "{{PluginId}}"
              provider-name = {{HoconWriter.Quote(provider)}}
              connection-string = {{HoconWriter.Quote(connection)}}
              plugin-dispatcher = akka.actor.keva-database-dispatcher
              materializer-dispatcher = akka.actor.keva-database-dispatcher
              tag-write-mode = Csv
              parallelism = 1
              replay-filter.mode = off
              circuit-breaker { max-failures = 1000000000, call-timeout = 20s, reset-timeout = 1s }
            }
            akka.actor {
              keva-database-dispatcher.type = Dispatcher
              serializers.keva-log = "{{typeof(LogEventSerializer).FullName}}, Keva.Node"
              serialization-bindings { "Keva.Journal.Events.LogEvent, Keva.Journal" = keva-log }
            }
            """);
    }

    /// <param name="settings">The database to use.</param>
    /// <param name="retryInterval">How long the journal waits before it retries a failed write.</param>
    /// <param name="directory">
    /// The directory that contains the SQLite database file, and the file that records which events were acknowledged.
    /// </param>
    /// <param name="counters">Receives the journal's statistics.</param>
    public static JournalPlugin Open(
        SqlJournalSettings settings, TimeSpan retryInterval, WorkingDirectory directory, JournalCounters counters)
    {
        var name = settings.IsLocalSqlite ? directory.JournalPath : "the database of journal.sql";
        if (settings.IsLocalSqlite)
        {
            WriteAhead.Enable(directory.JournalPath);
        }

        var tail = TailFile.Open(directory.JournalTailPath);
        var setup = new SqlJournalSetup(
            name, Find, tail, retryInterval, counters, () => TimeProvider.System.GetElapsedTime(0))
        {
            Files = settings.IsLocalSqlite ? [directory.JournalTailPath, directory.JournalPath] : [directory.JournalTailPath],
        };
        return new JournalPlugin(name, ActorProps.Create(() => new SqlJournalActor(setup)), () => counters.Current);
    }

    /// <summary>Finds the journal of Akka.Persistence in an actor system that was configured for it.</summary>
    public static IActorRef Find(ActorSystem system) => Persistence.Instance.Apply(system).JournalFor(PluginId);

    private static void Require(string type, string package)
    {
        if (Type.GetType(type, throwOnError: false) is null)
        {
            throw new KevaConfigurationException($"journal.plugin = sql needs the package {package}: add it to the application.");
        }
    }
}
