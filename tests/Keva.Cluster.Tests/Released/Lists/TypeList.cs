using System.Reflection;
using System.Runtime.CompilerServices;
using Keva.Node.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Keva.Cluster.Tests.Released.Lists;

/// <summary>
/// What programs rely on, but the files <c>PublicAPI.Shipped.txt</c> do not record: the kind and the base types of each public type, the
/// members that a program must supply, and the services of <c>AddKeva</c>.
/// </summary>
internal static class TypeList
{
    // This project does not load Keva.Aspire.Hosting, Keva.Orleans and Keva.Testing, so only the analyzer guards them.
    private static readonly string[] Packages =
    [
        "Keva.Akka", "Keva.AspNetCore", "Keva.Client", "Keva.DistributedLock", "Keva.Extensions", "Keva.FusionCache", "Keva.Journal",
        "Keva.Node", "Keva.Raft", "Keva.Serf", "Keva.ServiceDiscovery", "Keva.Store",
    ];

    private static readonly string[] NodeLibraries = ["Keva.Journal", "Keva.Node", "Keva.Raft", "Keva.Serf", "Keva.Store"];

    public static IEnumerable<string> Current()
    {
        var services = new ServiceCollection().AddKeva(new StartOptions())
            .Where(service => service.ServiceType is { IsInterface: true, IsPublic: true } type
                && Packages.Contains(type.Assembly.GetName().Name))
            .Select(service => $"AddKeva adds {service.ServiceType}: {service.Lifetime}");
        return Packages.SelectMany(package => Assembly.Load(package).GetExportedTypes())
            .Where(type => !type.IsSpecialName)
            .SelectMany(LinesOf)
            .Concat(services);
    }

    /// <summary>
    /// Whether the line is about a type of the node's libraries that is not public. Release 1.3.0 had hundreds of public types there that
    /// no manual showed, and the changelog has one step for all of them. The analyzer reports each further type that ceases to be public.
    /// </summary>
    public static bool IsOfInternalNodeType(string line)
    {
        var name = line.Split(' ', ':', '[')[0];
        return NodeLibraries.Any(library => name.StartsWith(library + ".", StringComparison.Ordinal))
            && NodeLibraries.All(library => Assembly.Load(library).GetType(name) is not { IsVisible: true });
    }

    private static IEnumerable<string> LinesOf(Type type)
    {
        var heading = $"{type}: {KindOf(type)}";
        var members = type.GetMembers(BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly);
        return
        [
            heading,
            .. type is { IsClass: true, IsSealed: false } ? [$"{type} can be a base class"] : Array.Empty<string>(),
            .. type.GetInterfaces().Concat(BaseTypesOf(type)).Where(IsRelevant).Select(parent => $"{type} is {parent}"),

            // A new required member breaks programs that create the type. A new abstract one breaks programs that implement the type.
            .. members
                .Where(member => member.IsDefined(typeof(RequiredMemberAttribute)) || member is MethodInfo { IsAbstract: true })
                .Select(member => $"{heading} needs {member}"),
        ];
    }

    private static IEnumerable<Type> BaseTypesOf(Type type) => type.BaseType is { } parent ? BaseTypesOf(parent).Append(parent) : [];

    /// <summary>Excludes what no program can name, and what the compiler or the runtime adds to every record, enum and struct.</summary>
    private static bool IsRelevant(Type parent) =>
        parent.IsVisible && (parent.IsInterface
            ? parent.Namespace is not ("System" or "System.Runtime.Serialization")
                || parent == typeof(IDisposable)
                || parent == typeof(IAsyncDisposable)
            : parent != typeof(object) && parent != typeof(ValueType) && parent != typeof(Enum));

    private static string KindOf(Type type) =>
        type.IsEnum ? "enum"
        : type.IsInterface ? "interface"
        : type.IsValueType ? "struct"
        : type is { IsAbstract: true, IsSealed: true } ? "static class"
        : "class";
}
