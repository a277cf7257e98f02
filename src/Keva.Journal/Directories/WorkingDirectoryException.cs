namespace Keva.Journal.Directories;

/// <summary>The working directory cannot be used in its present state. The message says why, and what to do.</summary>
internal sealed class WorkingDirectoryException(string message, Exception? inner = null) : IOException(message, inner);
