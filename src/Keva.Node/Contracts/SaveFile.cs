namespace Keva.Node.Contracts;

/// <summary>Writes a file into the working directory, durably and atomically. Returns at once.</summary>
/// <param name="write">Writes the content, on any thread.</param>
/// <param name="completed">Gets the reason of a failure, or null, on any thread.</param>
internal delegate void SaveFile(string name, Action<Stream> write, Action<string?> completed);
