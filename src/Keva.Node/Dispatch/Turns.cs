namespace Keva.Node.Dispatch;

/// <summary>
/// Keeps a chain of messages on one thread. A turn is one run of an actor, in which it handles its queued messages. When an actor's turn
/// ends, its thread runs the actors to which that actor has sent messages. Waking another thread for each message would usually cost more
/// than handling the message. Because the actors share a thread, a message handler must never block: it would delay the actors to which it
/// has just sent messages. Code outside of actors, such as the callback of a socket or a timer, can have a turn, too: see
/// <see cref="BeginTurn"/>.
/// </summary>
internal static class Turns
{
    // After this many turns, the thread returns to the pool, so that other work can run, such as answers to clients.
    private const int MaxTurnsInARow = 16;

    [ThreadStatic]
    private static LocalWork? current;

    /// <summary>
    /// Begins a turn on the calling thread, as if the thread were running an actor. When the turn ends, the thread runs the actors to which
    /// it has sent messages. Meant for a thread that delivers a message from a socket or a timer, and has nothing else to do afterwards.
    /// </summary>
    /// <returns>The turn. Dispose of it on the same thread.</returns>
    public static Turn BeginTurn() => new(GetLocalWork());

    /// <summary>Whether the calling thread is in a turn. If so, other actors may be waiting for the turn to end.</summary>
    public static bool IsInTurn => current is { IsRunning: true };

    /// <summary>Runs <paramref name="work"/> soon: on this thread after the current actor's turn, or on any other thread.</summary>
    /// <param name="work">Short work that does not block.</param>
    /// <param name="next">
    /// Whether to run this work before all other waiting work when the turn ends. Use this if another process is waiting for the result,
    /// for example if the work sends data on a socket.
    /// </param>
    public static void Continue(IThreadPoolWorkItem work, bool next = false)
    {
        if (current is not { IsRunning: true } local || !local.TryAdd(work, next))
        {
            Queue(work);
        }
    }

    /// <summary>Call this if the current turn may take a while. Other threads then run the work that was scheduled in this turn.</summary>
    public static void ReleaseNext() => current?.Release();

    private static LocalWork GetLocalWork() => current ??= new LocalWork();

    private static void Queue(IThreadPoolWorkItem work) => ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);

    /// <summary>The turn of a thread. It ends when it is disposed.</summary>
    public readonly ref struct Turn
    {
        private readonly LocalWork? began;

        internal Turn(LocalWork local)
        {
            // A turn inside another turn is part of the outer one.
            began = local.IsRunning ? null : local;
            local.IsRunning = true;
        }

        /// <summary>Runs the work that was scheduled during the turn.</summary>
        public void Dispose()
        {
            if (began is null)
            {
                return;
            }

            try
            {
                for (var turns = 1; turns < MaxTurnsInARow && began.TryTake() is { } work; turns++)
                {
                    work.Execute();
                }
            }
            finally
            {
                began.IsRunning = false;
                began.Release();
            }
        }
    }

    /// <summary>
    /// The work that a thread does after its current turn. The work runs depth-first: if an actor sends two messages in one turn, all work
    /// caused by the first message runs before the second message is handled. So messages take effect in the order in which an actor sent
    /// them. For example, a leader sends entries to its followers before it wakes its journal. The entries pass through further actors on
    /// their way to a socket. If the journal's thread woke up before these actors had run, it could take the CPU away from them and delay
    /// sending the entries.
    /// </summary>
    internal sealed class LocalWork
    {
        // A stack: the last item runs next. If a turn schedules more work than fits, the rest goes to the thread pool.
        private readonly IThreadPoolWorkItem?[] items = new IThreadPoolWorkItem?[4];
        private int count;

        // The number of items that were already waiting when the current turn began.
        private int older;

        public bool IsRunning { get; set; }

        public bool TryAdd(IThreadPoolWorkItem work, bool next)
        {
            if (count == items.Length)
            {
                return false;
            }

            var index = next ? count : older;
            for (var i = count++; i > index; i--)
            {
                items[i] = items[i - 1];
            }

            items[index] = work;
            return true;
        }

        public IThreadPoolWorkItem? TryTake()
        {
            if (count == 0)
            {
                return null;
            }

            older = --count;
            var work = items[count];
            items[count] = null;
            return work;
        }

        public void Release()
        {
            while (TryTake() is { } work)
            {
                Queue(work);
            }
        }
    }
}
