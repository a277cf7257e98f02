using System.Runtime.Loader;
using Keva.Simulator.Applications;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.Internal;
using Mono.Cecil;
using Mono.Cecil.Cil;

namespace Keva.Simulator.Workers;

/// <summary>
/// FusionCache takes no <see cref="TimeProvider"/>. So the simulator loads a copy in which the calls for time and chance lead to this
/// class. The copy exists only in memory. The project file keeps the runtime from finding the original.
/// </summary>
public static class RedirectedFusionCache
{
    private const string Name = "ZiggyCreatures.FusionCache";

    private static readonly Dictionary<string, string> Redirections = new(StringComparer.Ordinal)
    {
        ["DateTimeOffset.get_UtcNow()"] = nameof(GetUtcNow),
        ["Stopwatch.GetTimestamp()"] = nameof(GetTimestamp),
        ["Stopwatch.GetElapsedTime(Int64)"] = nameof(GetElapsedTime),
        ["Task.Delay(TimeSpan,CancellationToken)"] = nameof(Delay),
        ["Task.Delay(Int32)"] = nameof(DelayMilliseconds),
        ["Guid.NewGuid()"] = nameof(NewGuid),
        ["FusionCacheInternalUtils.GenerateOperationId()"] = nameof(NewId),
        ["MemoryCacheOptions..ctor()"] = nameof(NewMemoryOptions),
    };

    public static DateTimeOffset GetUtcNow() => SimulatedRuntime.Current.Clock.GetUtcNow();

    public static long GetTimestamp() => GetUtcNow().UtcTicks;

    public static TimeSpan GetElapsedTime(long start) => TimeSpan.FromTicks(GetTimestamp() - start);

    public static Task Delay(TimeSpan time, CancellationToken cancellation) =>
        Task.Delay(time, SimulatedRuntime.Current.Clock, cancellation);

    public static Task DelayMilliseconds(int time) => Delay(TimeSpan.FromMilliseconds(time), CancellationToken.None);

    public static Guid NewGuid() => SimulatedRuntime.Current.NewGuid();

    /// <summary>The original counts up from the real time. The id of an instance is in each message of the backplane.</summary>
    public static string NewId() => NewGuid().ToString("N");

    public static MemoryCacheOptions NewMemoryOptions() => new() { Clock = new MemoryClock() };

    internal static void Install() =>
        AssemblyLoadContext.Default.Resolving += static (context, wanted) => wanted.Name == Name ? context.LoadFromStream(Copy()) : null;

    private static MemoryStream Copy()
    {
        using var module = ModuleDefinition.ReadModule(Path.Combine(AppContext.BaseDirectory, "Originals", Name + ".dll"));
        var methods = module.GetTypes().SelectMany(type => type.Methods).Where(method => method.HasBody);
        foreach (var instruction in methods.SelectMany(method => method.Body.Instructions))
        {
            if (instruction.Operand is MethodReference called && Redirections.TryGetValue(SignatureOf(called), out var replacement))
            {
                instruction.OpCode = OpCodes.Call;
                instruction.Operand = module.ImportReference(typeof(RedirectedFusionCache).GetMethod(replacement));
            }
        }

        var copy = new MemoryStream();
        module.Write(copy);
        copy.Position = 0;
        return copy;
    }

    private static string SignatureOf(MethodReference method) =>
        $"{method.DeclaringType.Name}.{method.Name}({string.Join(',', method.Parameters.Select(one => one.ParameterType.Name))})";

    private sealed class MemoryClock : ISystemClock
    {
        public DateTimeOffset UtcNow => GetUtcNow();
    }
}
