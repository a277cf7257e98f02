using System.Reflection;
using System.Runtime.CompilerServices;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Statistics;
using Keva.Node.Gateway;
using Keva.Node.Hosting;
using Keva.Raft;

namespace Keva.Tests.Conventions;

/// <summary>
/// A class of the node gets each function that it depends on when it is created. With a default, a forgotten function would compile, and
/// would give a wrong answer in silence.
/// </summary>
[Trait(Tier.Name, Tier.Conventions)]
public sealed class DependencyTests
{
    private const BindingFlags Declared =
        BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly;

    // Add nothing to this list.
    private static readonly string[] KnownExceptions = ["HoconReaderOptions.Includes"];

    private static IEnumerable<Type> NodeTypes => typeof(NodePorts).Assembly.GetTypes().Concat(typeof(RaftCore).Assembly.GetTypes());

    [Fact]
    public void Each_property_that_holds_a_function_is_required_and_never_replaced()
    {
        var optional = FindOptionalFunctions(NodeTypes).Except(KnownExceptions).ToArray();

        Assert.True(optional.Length == 0, $"Make these properties required, or constructor parameters: {string.Join(", ", optional)}");
    }

    [Fact]
    public void The_check_finds_defaults_setters_and_optional_parameters() => Assert.Equal(
        ["Sample.Optional", "Sample.Replaceable", "Sample.WithDefault"], FindOptionalFunctions([typeof(Sample)]).Order());

    [Fact]
    public void Statistics_and_views_offer_no_function() => Assert.Empty(NodeTypes
        .Where(type => type.Namespace == typeof(NodeStatistics).Namespace)
        .Concat([typeof(ClusterView), typeof(MemberView), typeof(ClusterStatus)])
        .SelectMany(FunctionsOf)
        .Select(NameOf));

    // The simulator runs the other files, and a seed must repeat their ids.
    [Fact]
    public void Only_the_code_that_opens_a_real_node_draws_ids_without_the_port() => Assert.Equal(
        ["KevaNode.cs", "NodeFoundation.cs"],
        Directory.GetFiles(Repository.PathOf("src/Keva.Node"), "*.cs", SearchOption.AllDirectories)
            .Where(path => File.ReadAllText(path).Contains($"{nameof(RandomId)}.", StringComparison.Ordinal))
            .Select(Path.GetFileName)
            .Order(StringComparer.Ordinal));

    private static IEnumerable<string> FindOptionalFunctions(IEnumerable<Type> types) => types
        .SelectMany(FunctionsOf)
        .Where(property => property.SetMethod is { IsPrivate: false } && !IsRequired(property))
        .Select(NameOf);

    private static IEnumerable<PropertyInfo> FunctionsOf(Type type) =>
        type.GetProperties(Declared).Where(property => property.PropertyType.IsAssignableTo(typeof(Delegate)));

    private static bool IsRequired(PropertyInfo property)
    {
        var isInitOnly = property.SetMethod!.ReturnParameter.GetRequiredCustomModifiers().Contains(typeof(IsExternalInit));
        var isParameter = property.DeclaringType!.GetConstructors(Declared)
            .SelectMany(constructor => constructor.GetParameters())
            .Any(parameter => parameter.Name == property.Name && !parameter.IsOptional);
        return isInitOnly && (isParameter || property.IsDefined(typeof(RequiredMemberAttribute)));
    }

    private static string NameOf(PropertyInfo property) => $"{property.DeclaringType!.Name}.{property.Name}";

    private sealed record Sample(Action Positional, Action? Optional = null)
    {
        public required Action Required { get; init; }

        public required Action Replaceable { get; set; }

        public Func<bool> WithDefault { get; init; } = () => false;
    }
}
