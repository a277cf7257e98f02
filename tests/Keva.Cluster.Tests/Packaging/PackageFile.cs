using System.IO.Compression;
using System.Reflection.PortableExecutable;
using System.Xml.Linq;

namespace Keva.Cluster.Tests.Packaging;

/// <summary>A package as a registry or a user reads it.</summary>
internal sealed class PackageFile : IDisposable
{
    private readonly ZipArchive archive;
    private readonly XElement about;

    public PackageFile(string path)
    {
        archive = ZipFile.OpenRead(path);
        using var specification = archive.Entries.Single(entry => entry.FullName.EndsWith(".nuspec", StringComparison.Ordinal)).Open();
        about = XDocument.Load(specification).Descendants().Single(element => element.Name.LocalName == "metadata");
    }

    public string Id => Metadata("id");

    public string Version => Metadata("version");

    public XElement Repository => Element("repository");

    public bool IsTool =>
        about.Descendants().Any(element => element.Name.LocalName == "packageType" && (string?)element.Attribute("name") == "DotnetTool");

    public IEnumerable<string> Files => archive.Entries.Select(entry => entry.FullName);

    /// <summary>The package's metadata field with this name.</summary>
    public string Metadata(string name) => Element(name).Value;

    /// <summary>The versions of another package that this package accepts; null if it does not depend on that package.</summary>
    public string? RangeOf(string dependency) => about.Descendants()
        .SingleOrDefault(element => element.Name.LocalName == "dependency" && (string?)element.Attribute("id") == dependency)
        ?.Attribute("version")?.Value;

    public string TextOf(string file)
    {
        using var reader = new StreamReader(archive.GetEntry(file)!.Open());
        return reader.ReadToEnd();
    }

    /// <summary>Whether a debugger finds the symbols in the assembly itself.</summary>
    public bool HasSymbolsIn(string assembly)
    {
        using var copy = new MemoryStream();
        using (var packed = archive.GetEntry(assembly)!.Open())
        {
            packed.CopyTo(copy);
        }

        copy.Position = 0;
        using var image = new PEReader(copy);
        return image.ReadDebugDirectory().Any(entry => entry.Type == DebugDirectoryEntryType.EmbeddedPortablePdb);
    }

    public void Dispose() => archive.Dispose();

    private XElement Element(string name) => Assert.Single(about.Elements(), element => element.Name.LocalName == name);
}
