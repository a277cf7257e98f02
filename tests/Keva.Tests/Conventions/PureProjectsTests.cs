using System.Reflection;

namespace Keva.Tests.Conventions;

/// <summary>
/// The pure projects make decisions and do no I/O. The banned-symbols list blocks the base library's clocks, files and sockets. These tests
/// block all other dependencies, except for the listed codecs.
/// </summary>
public sealed class PureProjectsTests
{
    private static readonly string SharedFramework = Path.GetDirectoryName(typeof(object).Assembly.Location)!;

    [Theory]
    [InlineData(typeof(Keva.Linearizability.LinearizabilityChecker))]
    [InlineData(typeof(Keva.Raft.RaftCore))]
    [InlineData(typeof(Keva.Serf.SerfNode), "MessagePack", "System.IO.Hashing")]
    [InlineData(typeof(Keva.Store.StateMachine), "System.IO.Hashing")]
    public void A_pure_project_references_nothing_but_the_base_library_and_its_codecs(Type anyOfItsTypes, params string[] codecs)
    {
        var references = anyOfItsTypes.Assembly.GetReferencedAssemblies()
            .ExceptBy(codecs, reference => reference.Name, StringComparer.Ordinal)
            .ToList();

        Assert.NotEmpty(references);
        Assert.All(
            references,
            reference => Assert.True(IsOfBaseLibrary(reference), $"{anyOfItsTypes.Assembly.GetName().Name} references {reference.Name}"));
    }

    [Fact]
    public void The_reference_check_distinguishes_the_base_library_from_other_assemblies()
    {
        Assert.False(IsOfBaseLibrary(typeof(FactAttribute).Assembly.GetName()));
        Assert.False(IsOfBaseLibrary(typeof(Keva.Raft.RaftCore).Assembly.GetName()));
        Assert.False(IsOfBaseLibrary(typeof(Microsoft.AspNetCore.Http.HttpContext).Assembly.GetName()));
        Assert.True(IsOfBaseLibrary(typeof(object).Assembly.GetName()));
    }

    private static bool IsOfBaseLibrary(AssemblyName name) =>
        name.Name!.StartsWith("System.", StringComparison.Ordinal) && File.Exists(Path.Combine(SharedFramework, $"{name.Name}.dll"));
}
