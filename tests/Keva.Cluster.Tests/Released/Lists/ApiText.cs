using System.Globalization;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Keva.Cluster.Tests.Released.Lists;

/// <summary>Formats members in C# syntax, with nullability and default values.</summary>
internal static class ApiText
{
    private static readonly NullabilityInfoContext Nullability = new();

    private static readonly Dictionary<Type, string> Keywords = new()
    {
        [typeof(void)] = "void",
        [typeof(object)] = "object",
        [typeof(string)] = "string",
        [typeof(bool)] = "bool",
        [typeof(byte)] = "byte",
        [typeof(int)] = "int",
        [typeof(uint)] = "uint",
        [typeof(long)] = "long",
        [typeof(ulong)] = "ulong",
        [typeof(double)] = "double",
    };

    public static string Of(MemberInfo member)
    {
        // The context is not thread-safe.
        lock (Nullability)
        {
            return member switch
            {
                ConstructorInfo made => $"new({Parameters(made)})",
                MethodInfo method =>
                    $"{method.Name}({Parameters(method)}): {Of(method.ReturnType, Nullability.Create(method.ReturnParameter))}",
                PropertyInfo property => $"{property.Name}: {Of(property.PropertyType, Nullability.Create(property))}",
                FieldInfo { IsLiteral: true } constant =>
                    string.Create(CultureInfo.InvariantCulture, $"{constant.Name} = {constant.GetRawConstantValue()}"),
                FieldInfo field => $"{field.Name}: {Of(field.FieldType, Nullability.Create(field))}",
                EventInfo happening => $"{happening.Name}: event {Of(happening.EventHandlerType!)}",
                _ => member.Name,
            };
        }
    }

    public static string Of(Type type, NullabilityInfo? nullability = null)
    {
        if (Nullable.GetUnderlyingType(type) is { } value)
        {
            return Of(value) + "?";
        }

        var mark = !type.IsValueType && nullability?.ReadState == NullabilityState.Nullable ? "?" : "";
        if (type.IsArray)
        {
            return Of(type.GetElementType()!, nullability?.ElementType) + "[]" + mark;
        }

        if (type.IsByRef)
        {
            return Of(type.GetElementType()!, nullability);
        }

        // Include the namespace, because some of Keva's types share a name.
        var full = !type.IsGenericParameter && type.Namespace!.StartsWith("Keva.", StringComparison.Ordinal)
            ? $"{type.Namespace}.{type.Name}"
            : type.Name;
        var name = Keywords.GetValueOrDefault(type, full.Split('`')[0]);
        var arguments = type.GetGenericArguments()
            .Select((argument, i) => Of(argument, nullability?.GenericTypeArguments.ElementAtOrDefault(i)));
        return name + (type.IsGenericType ? $"<{string.Join(", ", arguments)}>" : "") + mark;
    }

    private static string Parameters(MethodBase method) =>
        (method.IsDefined(typeof(ExtensionAttribute)) ? "this " : "") + string.Join(", ", method.GetParameters().Select(Parameter));

    private static string Parameter(ParameterInfo parameter)
    {
        var text = $"{(parameter.IsOut ? "out " : "")}{Of(parameter.ParameterType, Nullability.Create(parameter))} {parameter.Name}";
        return parameter.HasDefaultValue
            ? text + " = " + (parameter.DefaultValue switch
            {
                null when parameter.ParameterType.IsValueType && Nullable.GetUnderlyingType(parameter.ParameterType) is null => "default",
                null => "null",
                bool value => value ? "true" : "false",
                string value => $"\"{value}\"",
                var value => Convert.ToString(value, CultureInfo.InvariantCulture),
            })
            : text;
    }
}
