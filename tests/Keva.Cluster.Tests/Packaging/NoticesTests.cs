using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Packaging;

/// <summary>Which texts the build takes from restored packages for <c>THIRD-PARTY-NOTICES.txt</c>.</summary>
public sealed class NoticesTests : IDisposable
{
    private readonly TemporaryDirectory directory = new();
    private readonly List<string> packages = [];

    public void Dispose() => directory.Dispose();

    [FactOnLinux]
    public async Task A_package_gets_its_own_license_and_notices_or_else_the_standard_wording()
    {
        Restore("Own", "<license type='expression'>MIT</license>", ("LICENSE.md", "Own terms"), ("more/ThirdPartyNotices.txt", "Thanks"));
        Restore("Filed", "<license type='file'>legal\\terms.txt</license>", ("legal/terms.txt", "Filed terms"));
        Restore("First", "<license type='expression'>BSD-3-Clause</license><copyright>Copyright First</copyright>");
        Restore("Second", "<license type='expression'>BSD-3-Clause</license>");

        var result = await WriteAsync();

        Assert.True(result.ExitCode == 0, result.Output);
        var sections = (await File.ReadAllTextAsync(directory.Sub("notices"))).Split(new string('=', 100) + '\n')[1..]
            .Select(section => section.Split(new string('-', 100)))
            .Select(parts => (Packages: parts[0], Beginning: parts[1].Trim().Split('\n')[0]));
        Assert.Equal(
            [
                ("Filed 1.0.0\n    The Filed Authors\n", "Filed terms"),
                (
                    "First 1.0.0 (BSD-3-Clause)\n    Copyright First\nSecond 1.0.0 (BSD-3-Clause)\n    The Second Authors\n",
                    "Redistribution and use in source and binary forms, with or without"),
                ("Own 1.0.0 (MIT)\n    The Own Authors\n", "Own terms"),
                ("Own 1.0.0 (MIT)\n    The Own Authors\n", "Thanks"),
            ],
            sections);
    }

    [FactOnLinux]
    public async Task A_package_whose_license_has_no_text_fails_the_build()
    {
        Restore("Named", "<license type='expression'>MPL-2.0</license>");
        Restore("Linked", "<licenseUrl>https://keva.example/terms</licenseUrl>");

        var result = await WriteAsync();

        Assert.Equal(1, result.ExitCode);
        Assert.Matches("Named 1.0.0 .*MPL-2.0", result.Output);
        Assert.Matches("Linked 1.0.0 .*https://keva.example/terms", result.Output);
    }

    private void Restore(string id, string metadata, params (string Name, string Text)[] files)
    {
        packages.Add($"{id}/1.0.0");
        var specification = $"""
            <package xmlns='http://schemas.microsoft.com/packaging/2013/05/nuspec.xsd'>
              <metadata><id>{id}</id><version>1.0.0</version><authors>The {id} Authors</authors>{metadata}</metadata>
            </package>
            """;
        foreach (var (name, text) in files.Append(("package.nuspec", specification)))
        {
            var path = directory.Sub($"packages/{id.ToLowerInvariant()}/1.0.0/{name}");
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, text);
        }
    }

    private Task<ProgramResult> WriteAsync()
    {
        directory.WriteFile("notices.proj", $"""
            <Project>
              <Import Project='{Repository.PathOf("src", "Keva.Cli", "Publishing", "Notices", "Notices.targets")}' />
              <Target Name='Write'>
                <WriteNotices Packages='{string.Join(';', packages)}' PackageFolders='packages'
                  StandardLicenses='@(StandardLicense)' Destination='notices' />
              </Target>
            </Project>
            """);
        return BashCommand.RunAsync(
            "dotnet msbuild notices.proj -target:Write -nodeReuse:false",
            directory.Path,
            new Dictionary<string, string>(),
            DotnetProgram.Deadline);
    }
}
