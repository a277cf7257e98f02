using Keva.Serf.Swim;

namespace Keva.Serf.Queries;

/// <summary>
/// A query that the application has started. Each acknowledgement and answer is passed to the application as a <see cref="SerfOutput"/>.
/// </summary>
internal sealed class ApplicationQuery(Outbox outbox) : IQueryObserver
{
    public void OnAcknowledged(QueryId query, string from) => outbox.Add(new QueryAcknowledged(query, from));

    public void OnAnswered(QueryId query, string from, byte[] payload) => outbox.Add(new QueryAnswered(query, from, payload));

    public void OnFinished(QueryId query, int acknowledgements, int answers) =>
        outbox.Add(new QueryFinished(query, acknowledgements, answers));
}
