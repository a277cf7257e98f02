namespace Keva.Tests.Conventions;

/// <summary>The build compares each package with its files <c>PublicAPI.*.txt</c>. It accepts a removal that these files declare.</summary>
public sealed class PublicApiTests
{
    [Fact]
    public void No_package_declares_a_released_type_or_member_as_removed()
    {
        var files = Directory.GetFiles(Repository.PathOf("src"), "PublicAPI.*.txt", SearchOption.AllDirectories);

        Assert.NotEmpty(files);
        Assert.DoesNotContain(files.SelectMany(File.ReadLines), line => line.StartsWith("*REMOVED*", StringComparison.Ordinal));
    }
}
