// MSBuild compiles this file by itself, against .NET Standard 2.0: see Notices.targets. It is no part of the program.
#nullable enable

using System;
using System.Collections.Generic;
using System.IO;
using System.Linq;
using System.Text;
using System.Xml.Linq;
using Microsoft.Build.Framework;

namespace Keva.Cli.Publishing;

/// <summary>Writes the copyrights, licenses and notices of restored packages into one file. Each distinct text appears once.</summary>
public sealed class WriteNotices : Microsoft.Build.Utilities.Task
{
    private const string Introduction = "Keva contains code from the packages below. Each section lists packages with their copyrights, "
        + "and then\na license or a notice that applies to these packages.\n";

    private static readonly string[] LicenseNames = ["LICENSE", "LICENCE", "COPYING"];
    private static readonly string[] NoticeNames = ["NOTICE", "THIRDPARTYNOTICE"];

    /// <summary>The packages, each as ID/VERSION. A package may appear several times.</summary>
    [Required]
    public string[] Packages { get; set; } = [];

    /// <summary>The directories into which NuGet has restored packages.</summary>
    [Required]
    public string[] PackageFolders { get; set; } = [];

    /// <summary>Files with the wording of licenses. The metadata <c>Expression</c> is the license's SPDX identifier.</summary>
    [Required]
    public ITaskItem[] StandardLicenses { get; set; } = [];

    [Required]
    public string Destination { get; set; } = "";

    public override bool Execute()
    {
        var sections = Packages.Select(package => package.ToLowerInvariant()).Distinct().OrderBy(package => package, StringComparer.Ordinal)
            .SelectMany(Read)
            .OrderBy(text => text.IsNotice)
            .GroupBy(text => text.Wording, text => text.Heading);

        var notices = new StringBuilder(Introduction);
        foreach (var section in sections)
        {
            notices.Append('\n').Append('=', 100).Append('\n').Append(string.Concat(section.Distinct()));
            notices.Append('-', 100).Append("\n\n").Append(section.Key).Append('\n');
        }

        File.WriteAllText(Destination, notices.ToString());
        return !Log.HasLoggedErrors;
    }

    private IEnumerable<(string Heading, string Wording, bool IsNotice)> Read(string package)
    {
        var directory = PackageFolders.Select(folder => Path.Combine(folder, package)).First(Directory.Exists);
        var metadata = XDocument.Load(Directory.GetFiles(directory, "*.nuspec").Single()).Root.Elements()
            .Single(element => element.Name.LocalName == "metadata");
        XElement? Field(string name) => metadata.Element(metadata.Name.Namespace + name);

        var name = $"{Field("id")?.Value} {Field("version")?.Value}";
        var license = Field("license");
        var isFile = license?.Attribute("type")?.Value == "file";
        var licenses = isFile ? [Path.Combine(directory, license!.Value.Replace('\\', '/'))] : FilesNamed(LicenseNames, directory);
        if (licenses.Length == 0)
        {
            licenses = [.. StandardLicenses.Where(file => file.GetMetadata("Expression") == license?.Value).Select(file => file.ItemSpec)];
        }

        if (licenses.Length == 0)
        {
            Log.LogError(
                $"{name} contains no license, and Publishing/Notices lacks the text of '{(license ?? Field("licenseUrl"))?.Value}'. "
                + "Check that Keva may ship this package, and add that text.");
        }

        var owner = (Field("copyright") ?? Field("authors"))?.Value;
        var heading = $"{name}{(isFile || license is null ? "" : $" ({license.Value})")}\n    {owner}\n";
        return licenses.Select(file => (heading, WordingOf(file), false))
            .Concat(FilesNamed(NoticeNames, directory).Select(file => (heading, WordingOf(file), true)));
    }

    // Packages spell these names in many ways, such as THIRD-PARTY-NOTICES.TXT and notices/ThirdPartyNotices.txt.
    private static string[] FilesNamed(string[] names, string directory) =>
    [
        .. Directory.GetFiles(directory, "*", SearchOption.AllDirectories)
            .Where(file => Path.GetExtension(file).ToUpperInvariant() is "" or ".TXT" or ".MD")
            .Where(file => names.Any(name => Path.GetFileName(file).Replace("-", "").StartsWith(name, StringComparison.OrdinalIgnoreCase)))
            .OrderBy(file => file, StringComparer.Ordinal),
    ];

    private static string WordingOf(string file) => File.ReadAllText(file).Replace("\r\n", "\n").Trim('\n');
}
