using Keva.Node.Base.Text;

namespace Keva.Node.Memory;

/// <summary>Tells an operator what to do when the process has no memory left.</summary>
internal static class OutOfMemory
{
    /// <summary>Built in advance, because there may be no memory for it when it is needed.</summary>
    public static string Advice { get; } =
        $"the node has run out of memory: its heap is limited to {SizeText.Format(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes)}. "
        + "No acknowledged write is lost. Raise the memory of the container or the machine (or DOTNET_GCHeapHardLimit), and start the "
        + "node again. If store.max-bytes is set, set it to auto";

    public static bool IsCauseOf(Exception? exception) =>
        exception is not null && (exception is OutOfMemoryException || IsCauseOf(exception.InnerException));
}
