using System.Runtime.CompilerServices;
using Akka.Configuration;
using Keva.Journal;
using Keva.Journal.Directories;
using Keva.Node.Hosting.Settings;
using Keva.Node.Journaling;
using Keva.Node.Journaling.Sql;
using Keva.Node.Telemetry;

namespace Keva.Node.Hosting;

/// <summary>
/// The journal that <c>journal.plugin</c> selects. Each plugin has a nested subclass, which contains all the code that starts that plugin.
/// </summary>
internal abstract class NodeJournal : IDisposable
{
    /// <summary>Selects the journal, and opens nothing yet.</summary>
    /// <exception cref="KevaConfigurationException">The application lacks a package that the journal needs, or cannot load it.</exception>
    public static NodeJournal Create(NodeSettings settings)
    {
        if (settings.Journal.Plugin != JournalKind.Sql)
        {
            return new KevaPlugin(settings.Journal);
        }

        // The native compiler knows this condition, and leaves the SQL journal out.
        return RuntimeFeature.IsDynamicCodeSupported
            ? new SqlPlugin(settings.Journal, settings.SqlJournal)
            : throw new KevaConfigurationException(NativeProgramRules.NoSqlJournal);
    }

    /// <summary>The configuration for this journal. It must be passed to the actor system when that system is created.</summary>
    public virtual Config ConfigurationFor(WorkingDirectory directory) => Config.Empty;

    public abstract JournalPlugin Open(WorkingDirectory directory, NodeTelemetry telemetry);

    /// <summary>Call this only when the journal's actor has ended.</summary>
    public virtual void Dispose()
    {
    }

    /// <summary>Keva's own journal, in <c>journal.db</c>.</summary>
    private sealed class KevaPlugin(JournalSettings settings) : NodeJournal
    {
        private IJournal? journal;

        public override JournalPlugin Open(WorkingDirectory directory, NodeTelemetry telemetry)
        {
            var options = new JournalOptions
            {
                CheckpointBytes = settings.WalBytes,

                // On a full disk, the journal first empties its write-ahead log, which can take as much space again.
                ReserveBytes = settings.ReserveBytes > 0 ? settings.ReserveBytes + settings.WalBytes : 0,
                StallRetry = settings.RetryInterval,
            };
            var props = KevaJournalActor.PropsOver(events =>
            {
                journal = SqliteJournal.Open(directory.JournalPath, telemetry.Instrument(events), options);
                return telemetry.Instrument(journal);
            });
            return new JournalPlugin(directory.JournalPath, props, () => journal?.Statistics ?? default);
        }

        public override void Dispose() => journal?.Dispose();
    }

    /// <summary>The journal of Akka.Persistence.Sql, in any database that it supports.</summary>
    private sealed class SqlPlugin : NodeJournal
    {
        private readonly JournalSettings settings;
        private readonly SqlJournalSettings database;

        public SqlPlugin(JournalSettings settings, SqlJournalSettings database)
        {
            SqlJournal.RequirePackages(database);
            this.settings = settings;
            this.database = database;
        }

        public override Config ConfigurationFor(WorkingDirectory directory) => SqlJournal.ConfigurationOf(database, directory);

        public override JournalPlugin Open(WorkingDirectory directory, NodeTelemetry telemetry) =>
            SqlJournal.Open(database, settings.RetryInterval, directory, telemetry.InstrumentJournal());
    }
}
