namespace Keva.Journal.Directories;

/// <summary>Which journal stores a node's log. The names are written to <c>node.json</c>, so they never change their meaning.</summary>
internal enum JournalKind
{
    /// <summary>Keva's own journal, in <c>journal.db</c>.</summary>
    Keva,

    /// <summary>Akka.Persistence.Sql, with any database.</summary>
    Sql,
}
