using System.Reflection;
using System.Runtime.CompilerServices;
using Akka.Hosting;
using Keva.Node.Configuration;
using Keva.Node.Gateway;
using Keva.Node.Gossip;
using Keva.Node.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace Keva.Cluster.Tests.Released.Lists;

/// <summary>The API for a .NET program that hosts a node: the entry points and every type reachable from them.</summary>
internal static class ApiList
{
    private static readonly Type[] Beginnings =
    [
        typeof(KevaServiceCollectionExtensions), typeof(KevaAkkaHostingExtensions),
        typeof(ConfigurationBuilderExtensions), typeof(StartOptions),
        typeof(IKeyValueService), typeof(IClusterService), typeof(IGossipService),
        typeof(KevaConfigurationException), typeof(GossipException),
    ];

    public static IEnumerable<string> Today()
    {
        var services = new ServiceCollection().AddKeva(new StartOptions())
            .Where(service => service.ServiceType is { IsInterface: true } type && IsOwn(type))
            .Select(service => $"AddKeva adds {service.ServiceType.FullName}: {service.Lifetime}");
        return services.Concat(Reachable().SelectMany(OfType));
    }

    /// <summary>All public types of a package. Use this for packages that expose only the types that their users need.</summary>
    public static IEnumerable<string> Of(Assembly package) =>
        package.GetExportedTypes().Where(type => !type.IsSpecialName).SelectMany(OfType);

    private static HashSet<Type> Reachable()
    {
        var found = new HashSet<Type>();
        var open = new Stack<Type>(Beginnings);
        while (open.TryPop(out var type))
        {
            if (type.HasElementType)
            {
                open.Push(type.GetElementType()!);
                continue;
            }

            foreach (var argument in type.GetGenericArguments())
            {
                open.Push(argument);
            }

            if (IsOwn(type) && found.Add(type))
            {
                foreach (var seen in SeenFrom(type))
                {
                    open.Push(seen);
                }
            }
        }

        return found;
    }

    /// <summary>The types in this type's member signatures, its base type and, for an abstract class, its direct subclasses.</summary>
    private static IEnumerable<Type> SeenFrom(Type type) =>
    [
        .. MembersOf(type).SelectMany(member => member switch
        {
            MethodBase method =>
                method.GetParameters().Select(parameter => parameter.ParameterType).Append((method as MethodInfo)?.ReturnType ?? type),
            PropertyInfo property => [property.PropertyType],
            FieldInfo field => [field.FieldType],
            _ => [],
        }),
        .. type.BaseType is { } parent ? [parent] : Type.EmptyTypes,
        .. type is { IsClass: true, IsAbstract: true, IsSealed: false }
            ? type.Assembly.GetExportedTypes().Where(other => other.BaseType == type)
            : [],
    ];

    private static bool IsOwn(Type type) => type.Assembly.GetName().Name!.StartsWith("Keva.", StringComparison.Ordinal);

    private static IEnumerable<string> OfType(Type type)
    {
        yield return $"{type.FullName}: {KindOf(type)}";
        foreach (var parent in type.GetInterfaces().Append(type.BaseType).OfType<Type>().Where(IsTelling))
        {
            yield return $"{type.FullName} is {ApiText.Of(parent)}";
        }

        foreach (var member in MembersOf(type))
        {
            yield return $"{type.FullName}.{ApiText.Of(member)}";
            if (member is PropertyInfo { SetMethod: { IsPublic: true } set })
            {
                var isInit = set.ReturnParameter.GetRequiredCustomModifiers().Contains(typeof(IsExternalInit));
                yield return $"{type.FullName}.{member.Name} can be {(isInit ? "given when it is made" : "set")}";
            }

            if (member.IsDefined(typeof(RequiredMemberAttribute)))
            {
                yield return $"{type.FullName}: {KindOf(type)} needs {member.Name}";
            }
        }
    }

    /// <summary>Excludes the base types and interfaces that the compiler or runtime adds to every record, enum and struct.</summary>
    private static bool IsTelling(Type parent) =>
        parent.IsInterface
            ? parent.Namespace is not ("System" or "System.Runtime.Serialization")
                || parent == typeof(IDisposable)
                || parent == typeof(IAsyncDisposable)
            : parent != typeof(object) && parent != typeof(ValueType) && parent != typeof(Enum);

    private static string KindOf(Type type) =>
        type.IsEnum ? "enum"
        : type.IsInterface ? "interface"
        : type.IsValueType ? "struct"
        : type is { IsAbstract: true, IsSealed: true } ? "static class"
        : type.GetMethod("<Clone>$") is not null ? "record" : "class";

    /// <summary>The members declared in source, plus a record's <c>Deconstruct</c>. Excludes other members generated for records.</summary>
    private static IEnumerable<MemberInfo> MembersOf(Type type) => type
        .GetMembers(BindingFlags.Public | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly)
        .Where(member => member switch
        {
            MethodInfo { Name: "Deconstruct" } => true,
            MethodInfo method =>
                (!method.IsSpecialName || method.Name.StartsWith("op_", StringComparison.Ordinal))
                && !method.IsDefined(typeof(CompilerGeneratedAttribute))
                && method.GetBaseDefinition() == method,
            FieldInfo field => !field.IsSpecialName,
            PropertyInfo or ConstructorInfo or EventInfo => true,
            _ => false,
        });
}
