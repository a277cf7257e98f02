using System.Text.Json;

namespace Keva.Benchmarks.Soak;

/// <summary>What a later soak needs to continue from a cluster's directory.</summary>
/// <param name="Ports">Two for each node. The members remember each other's addresses, so the ports stay.</param>
internal sealed record SoakRecord(int[] Ports)
{
    private const string FileName = "soak.json";

    /// <summary>How many soaks have written their <see cref="Archive"/>.</summary>
    public int Runs { get; init; }

    public double Minutes { get; init; }

    public long Writes { get; init; }

    /// <summary>Returns null if the directory is missing or empty.</summary>
    /// <exception cref="BenchmarkException">The directory has other files, or the record is damaged.</exception>
    public static SoakRecord? Read(string directory)
    {
        if (!Directory.Exists(directory) || Directory.GetFileSystemEntries(directory).Length == 0)
        {
            return null;
        }

        var file = Path.Combine(directory, FileName);
        BenchmarkException.ThrowUnless(
            File.Exists(file), $"{directory} has files, but no soak has set up its cluster there. Name a new or empty directory");
        try
        {
            var record = JsonSerializer.Deserialize<SoakRecord>(File.ReadAllText(file));
            return record is { Ports.Length: 2 * SoakCluster.Size } ? record : throw new JsonException("It does not name all ports.");
        }
        catch (JsonException exception)
        {
            throw new BenchmarkException($"{file} is damaged: {exception.Message}");
        }
    }

    public void Write(string directory)
    {
        var file = Path.Combine(directory, FileName);
        File.WriteAllText(file + ".new", JsonSerializer.Serialize(this) + "\n");
        File.Move(file + ".new", file, overwrite: true);
    }
}
