using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Eventing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Aspire.Hosting;

/// <summary>
/// For Aspire, a <see cref="KevaResource"/> is only the first node. This class extends what the app host says about that resource to the
/// whole cluster. Create it after the nodes are added, and before the app host configures the resource.
/// </summary>
internal sealed class ClusterAnnotations(KevaResource cluster)
{
    private readonly HashSet<IResourceAnnotation> ofFirstNode = [.. cluster.Annotations];

    /// <summary>Call this when the app host is complete, and before any resource starts.</summary>
    public void Apply(DistributedApplicationModel model, IDistributedApplicationEventing eventing)
    {
        var shared = cluster.Annotations
            .Where(annotation => annotation is EnvironmentCallbackAnnotation or CommandLineArgsCallbackAnnotation or WaitAnnotation)
            .Except(ofFirstNode)
            .ToList();
        foreach (var node in cluster.Nodes.Skip(1))
        {
            shared.ForEach(annotation => node.Annotations.Add(CopyOf(annotation)));
        }

        foreach (var resource in model.Resources)
        {
            foreach (var wait in resource.Annotations.OfType<WaitAnnotation>().Where(IsWaitForService).ToArray())
            {
                resource.Annotations.Remove(wait);
                eventing.Subscribe<BeforeResourceStartedEvent>(
                    resource, (starting, cancellation) => WaitAsync(starting, wait.WaitType, cancellation));
            }
        }
    }

    // Aspire caches the result of a callback in its annotation, so each node needs an annotation of its own.
    private static IResourceAnnotation CopyOf(IResourceAnnotation annotation) => annotation switch
    {
        EnvironmentCallbackAnnotation variables => new EnvironmentCallbackAnnotation(variables.Callback),
        CommandLineArgsCallbackAnnotation arguments => new CommandLineArgsCallbackAnnotation(arguments.Callback),
        _ => annotation,
    };

    private bool IsWaitForService(WaitAnnotation wait) => wait.Resource == cluster && wait.WaitType != WaitType.WaitForCompletion;

    // A node is healthy only while it knows a leader. So one healthy node shows that the cluster serves.
    private async Task WaitAsync(BeforeResourceStartedEvent starting, WaitType type, CancellationToken cancellation)
    {
        var resources = starting.Services.GetRequiredService<ResourceNotificationService>();
        await resources.PublishUpdateAsync(starting.Resource, state => state with { State = KnownResourceStates.Waiting });
        await foreach (var change in resources.WatchAsync(cancellation))
        {
            if (cluster.Nodes.Contains(change.Resource) && change.Snapshot.State?.Text == KnownResourceStates.Running
                && (type == WaitType.WaitUntilStarted || change.Snapshot.HealthStatus == HealthStatus.Healthy))
            {
                return;
            }
        }

        cancellation.ThrowIfCancellationRequested();
    }
}
