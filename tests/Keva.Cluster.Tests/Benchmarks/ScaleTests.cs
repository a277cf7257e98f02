using Keva.Benchmarks;
using Keva.Benchmarks.Figures;
using Keva.Benchmarks.Scenarios;
using Keva.Benchmarks.Servers;
using Keva.Cluster.Tests.Harness;
using Keva.Tests;

namespace Keva.Cluster.Tests.Benchmarks;

/// <summary>The comparison of nine nodes with three. Ordinary directories stand in for cgroups.</summary>
[Trait(Tier.Name, Tier.Quick)]
public sealed class ScaleTests
{
    [Fact]
    public void Nine_nodes_are_compared_with_the_best_three_node_setup()
    {
        var figures = new FigureSet();
        Add(ScaleScenario.ThreeAtLeader, 100, 900, 100);
        Add(ScaleScenario.ThreeAtAny, 200, 400, 200);
        Add(ScaleScenario.NineAtAny, 100, 400, 300);
        Add(ScaleScenario.NineAtLeaders, 800, 800, 800);
        ScaleScenario.AddRatios(figures, "scale");

        Assert.Equal([0.5, 1, 1.5], figures.Find("scale", ScaleScenario.NineAtAny, Metric.OverBestOfThree)!.Rounds);
        Assert.Equal(4, figures.Find("scale", ScaleScenario.NineAtLeaders, Metric.OverBestOfThree)!.Median);

        void Add(string system, params double[] rounds) =>
            Array.ForEach(rounds, value => figures.Add("scale", system, Metric.Throughput, value));
    }

    [Fact]
    public void The_comparison_runs_only_if_the_user_names_it()
    {
        var options = new BenchOptions { Seconds = 1, Rounds = 1, Only = [], Directory = "/" };

        Assert.DoesNotContain(BenchRun.ScenariosFor(options), scenario => scenario is ScaleScenario);
        Assert.IsType<ScaleScenario>(Assert.Single(BenchRun.ScenariosFor(options with { Only = ["scale-write-*"] })));
    }

    [FactOnLinux]
    public void With_cgroup_v1_the_parent_is_the_cpu_cgroup_of_the_process()
    {
        using var root = new TemporaryDirectory();
        Directory.CreateDirectory(root.Sub("set/own"));
        Directory.CreateDirectory(root.Sub("cpu/own"));
        var parent = CgroupParent.Find(
            [$"cgroup {root.Sub("set")} cgroup rw,cpuset 0 0", $"cgroup {root.Sub("cpu")} cgroup rw,cpu,cpuacct 0 0"],
            ["3:cpuset:/", "1:cpu,cpuacct:/own", "0::/"]);

        Assert.Equal(new CgroupParent(root.Sub("cpu/own"), IsVersion2: false), parent);
    }

    [FactOnLinux]
    public void With_cgroup_v2_the_parent_is_the_nearest_ancestor_that_delegates_the_cpu_controller()
    {
        using var root = new TemporaryDirectory();
        Directory.CreateDirectory(root.Sub("all/slice/own"));
        File.WriteAllText(root.Sub("all/cgroup.subtree_control"), "cpu\n");
        File.WriteAllText(root.Sub("all/slice/cgroup.subtree_control"), "memory cpu\n");
        File.WriteAllText(root.Sub("all/slice/own/cgroup.subtree_control"), "cpuset\n");
        var parent = CgroupParent.Find([$"cgroup2 {root.Sub("all")} cgroup2 rw 0 0"], ["0::/slice/own"]);

        Assert.Equal(new CgroupParent(root.Sub("all/slice"), IsVersion2: true), parent);
    }

    [Fact]
    public void Without_the_cpu_controller_the_comparison_fails_with_the_reason()
    {
        var refusal = Assert.Throws<BenchmarkException>(() => CgroupParent.Find([], ["0::/"]));

        Assert.Contains("no cgroup of this process offers the cpu controller", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void If_no_cgroup_can_be_created_the_comparison_fails_with_the_reason()
    {
        using var root = new TemporaryDirectory();
        File.WriteAllText(root.Sub("file"), "");
        var refusal = Assert.Throws<BenchmarkException>(() => new ProcessorLimit(new CgroupParent(root.Sub("file"), IsVersion2: true)));

        Assert.Contains($"cannot set up cgroups in {root.Sub("file")}", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, "cpu.cfs_quota_us", "-1")]
    [InlineData(true, "cpu.max", "max")]
    public void A_CPU_limit_sets_and_lifts_its_quota_and_removes_its_cgroup(bool isVersion2, string name, string lifted)
    {
        using var root = new TemporaryDirectory();
        var parent = Directory.CreateDirectory(root.Sub("parent")).FullName;
        using (var limit = new ProcessorLimit(new CgroupParent(parent, isVersion2)))
        {
            var file = Path.Combine(Directory.GetDirectories(parent).Single(), name);
            limit.Set(0.15);
            Assert.Equal("15000", File.ReadAllText(file));
            limit.Set(null);
            Assert.Equal(lifted, File.ReadAllText(file));

            // The files of a real cgroup do not prevent its removal.
            File.Delete(file);
        }

        Assert.Empty(Directory.GetDirectories(parent));
    }
}
