using Keva.Node.Configuration.Layers;

namespace Keva.Node.Journaling.Sql;

/// <summary><c>journal.sql</c>: the database for the log if <c>journal.plugin = sql</c>.</summary>
internal sealed record SqlJournalSettings
{
    /// <summary>The kind of database, by its name in linq2db; empty for an SQLite file in the working directory.</summary>
    public required string Provider { get; init; }

    /// <summary>The connection string. Empty if <see cref="Provider"/> is empty.</summary>
    public required string ConnectionString { get; init; }

    /// <summary>Whether the database is an SQLite file in the working directory.</summary>
    internal bool IsLocalSqlite => Provider.Length == 0;

    internal static SqlJournalSettings Bind(SettingsSection section) => new()
    {
        Provider = section.Text("provider"),
        ConnectionString = section.SecretText("connection-string"),
    };
}
