using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Primitives;

namespace Keva.Extensions.Configuration;

/// <summary>
/// Finds the options that the settings do not fit, by binding all options that follow the configuration. .NET binds options only when the
/// application reads them, so nothing else shows a wrong value before a request fails. Any thread may use this class.
/// </summary>
internal sealed class OptionsCheck(IServiceCollection registrations)
{
    private const string RegisteredClass = "Options are classes, and the application has registered these options itself.";

    // The reload token of the last settings that all options have accepted.
    private volatile IChangeToken? accepted;

    /// <summary>Leaves out the exceptions' messages, because they quote the value, which may be a secret.</summary>
    /// <param name="scope">The services of one health check.</param>
    public IReadOnlyList<string> FindProblems(IConfiguration configuration, IServiceProvider scope)
    {
        if (accepted is { HasChanged: false })
        {
            return [];
        }

        var token = configuration.GetReloadToken();
        var fits = registrations
            .Select(static service => service.ServiceType)
            .Where(static type => type.IsConstructedGenericType)
            .Where(static type => type.GetGenericTypeDefinition() == typeof(IOptionsChangeTokenSource<>))
            .Distinct()
            .ToLookup(sourceType => FitOf(sourceType, scope), static sourceType => sourceType.GenericTypeArguments[0].Name);
        accepted = fits.All(static some => some.Key == Fit.Binds) ? token : null;
        return [.. fits[Fit.Fails].Select(static name => $"The settings do not fit the options {name}.")];
    }

    /// <param name="sourceType">An <see cref="IOptionsChangeTokenSource{TOptions}"/>. Each instance names one set of options.</param>
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = RegisteredClass)]
    private static Fit FitOf(Type sourceType, IServiceProvider scope)
    {
        var options = sourceType.GenericTypeArguments;
        try
        {
            // A snapshot leaves the application's own options alone. But only the monitor has options with an asynchronous validator.
            var unbound = scope.GetServices(sourceType).OfType<IOptionsChangeTokenSource<object>>()
                .Select(static source => source.Name)
                .Where(name => !Succeeds(() => (Find(typeof(IOptionsSnapshot<>), options, scope) as IOptionsSnapshot<object>)?.Get(name)))
                .ToList();
            if (unbound.Count == 0)
            {
                return Fit.Binds;
            }

            var isInMonitor = unbound.TrueForAll(
                name => Succeeds(() => (Find(typeof(IOptionsMonitor<>), options, scope) as IOptionsMonitor<object>)?.Get(name)));
            return isInMonitor ? Fit.OnlyInMonitor : Fit.Fails;
        }
        catch (Exception exception) when (IsMissingCode(exception))
        {
            return Fit.Binds;
        }
    }

    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = RegisteredClass)]
    [UnconditionalSuppressMessage("Trimming", "IL2055", Justification = RegisteredClass)]
    private static object? Find(Type reader, Type[] options, IServiceProvider scope) => scope.GetService(reader.MakeGenericType(options));

    private static bool Succeeds(Func<object?> bind)
    {
        try
        {
            bind();
            return true;
        }
        catch (Exception exception) when (!IsMissingCode(exception))
        {
            return false;
        }
    }

    /// <summary>A trimmed or native program may lack the code for options that it never reads.</summary>
    private static bool IsMissingCode(Exception exception) => exception is MissingMethodException or NotSupportedException;

    private enum Fit
    {
        Binds,

        /// <summary>During a reload, the monitor may still have the earlier value. So the next check must look again.</summary>
        OnlyInMonitor,

        Fails,
    }
}
