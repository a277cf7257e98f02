using Akka.Actor;
using Akka.Cluster;

namespace Keva.Application;

/// <summary>Makes the calls to Akka.Cluster that Petabridge.Cmd's cluster commands stand for.</summary>
internal static class ClusterOrders
{
    public static void Execute(Akka.Cluster.Cluster cluster, string order)
    {
        switch (order.Split(' '))
        {
            case ["show"]:
                Console.WriteLine("shown " + string.Join(", ", cluster.State.Members.Select(member => Describe(cluster, member))));
                break;
            case ["join", var name]:
                cluster.Join(AddressOf(cluster, name));
                break;
            case ["leave"]:
                cluster.Leave(cluster.SelfAddress);
                break;
            case ["leave", var name]:
                cluster.Leave(AddressOf(cluster, name));
                break;
            case ["down", var name]:
                cluster.Down(AddressOf(cluster, name));
                break;
            case ["down-unreachable"]:
                foreach (var member in cluster.State.Unreachable)
                {
                    cluster.Down(member.Address);
                }

                break;
        }
    }

    private static string Describe(Akka.Cluster.Cluster cluster, Member member) =>
        $"{member.Address} {(cluster.State.Unreachable.Contains(member) ? "Unreachable" : member.Status.ToString())}";

    private static Address AddressOf(Akka.Cluster.Cluster cluster, string name) =>
        cluster.State.Members.Single(member => member.Address.Host!.StartsWith(name + "-", StringComparison.Ordinal)).Address;
}
