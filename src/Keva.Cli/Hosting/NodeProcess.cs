using System.Runtime.InteropServices;
using Keva.Cli.Printing;
using Keva.Etcd.Transport;
using Keva.Journal.Directories;
using Keva.Node.Configuration;
using Keva.Node.Contracts;
using Keva.Node.Contracts.Messages;
using Keva.Node.Hosting;
using Keva.Node.Hosting.Settings;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Keva.Cli.Hosting;

/// <summary>Runs a node as a standalone process. This class handles signals, and returns an exit code.</summary>
internal static class NodeProcess
{
    /// <summary>
    /// If this variable is set, the node stops when its standard input closes. A parent process sets the variable and holds that input
    /// open, so that the node stops with the parent, no matter how the parent ends.
    /// </summary>
    public const string StopWithInputVariable = "KEVA_STOP_WITH_INPUT";

    /// <summary>If this variable is set, the node ignores SIGINT. The parent process decides when Ctrl-C ends the node.</summary>
    public const string IgnoreInterruptVariable = "KEVA_IGNORE_INTERRUPT";

    public static async Task<int> RunAsync(NodeSettings settings, CancellationToken cancellation)
    {
        if (HeapLimit.ApplyFromEnvironment() is { } problem)
        {
            Terminal.Error(problem);
            return ExitCode.Usage;
        }

        NoXmlSettings.Use();
        SocketThreads.EnableInlineCompletions();
        FatalErrors.HandleCrashes();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        if (Environment.GetEnvironmentVariable(StopWithInputVariable) is not null)
        {
            StopWithInput(stop);
        }

        while (true)
        {
            var restart = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var exitCode = await RunNodeAsync(settings, restart, stop);
            if (exitCode != ExitCode.Ok || stop.IsCancellationRequested || !restart.Task.IsCompleted)
            {
                return exitCode;
            }
        }
    }

    private static async Task<int> RunNodeAsync(NodeSettings settings, TaskCompletionSource restart, CancellationTokenSource stop)
    {
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, OnSignal);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, OnSignal);
        using var quit = PosixSignalRegistration.Create(PosixSignal.SIGQUIT, OnSignal);
        var program = new ProgramPorts(HeapControl.CollectInBackground, setup => new EtcdServer(setup), restart.SetResult);
        using var host = CreateHost(settings, program);
        var logger = host.Services.GetRequiredService<KevaNode>().Logger;
        using var hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, OnHangUp);
        try
        {
            await host.StartAsync(stop.Token);
        }
        catch (Exception exception) when (exception is IOException or WorkingDirectoryException)
        {
            return await FailAsync(exception);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return ExitCode.Ok;
        }

        return await ServeAsync(host, logger, restart.Task, stop.Token);

        void OnSignal(PosixSignalContext context)
        {
            context.Cancel = true;
            if (context.Signal == PosixSignal.SIGINT && Environment.GetEnvironmentVariable(IgnoreInterruptVariable) is not null)
            {
                return;
            }

            if (stop.IsCancellationRequested)
            {
                // This is the second signal, so its sender does not want to wait for a graceful shutdown. Exiting is safe: everything that
                // was acknowledged is on the disk.
                Environment.Exit(ExitCode.Failure);
            }

            stop.CancelUnlessDisposed();
        }

        // A terminal sends SIGHUP when it closes. Tools send it to rotate logs or to make a program reload its settings. Neither is a
        // request to stop, so the node keeps running.
        void OnHangUp(PosixSignalContext context)
        {
            context.Cancel = true;
            CliLog.HungUp(logger);
        }
    }

    // Waits until the node fails or is asked to stop, and returns the exit code.
    private static async Task<int> ServeAsync(IHost host, ILogger logger, Task restart, CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var node = host.Services.GetRequiredService<KevaNode>();
        _ = Systemd.ReportStartAsync(logger);
        _ = StartupMemory.ReleaseAsync(TimeProvider.System, stop.Token);
        _ = HeapControl.RunAsync(() => node.HeldBytes, TimeProvider.System, stop.Token);
        var catchUp = CatchUpReport.RunAsync(node.Store, logger, TimeProvider.System, stop.Token);
        var stopRequested = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = stop.Token.Register(() => stopRequested.TrySetResult());
        if (await Task.WhenAny(node.Ended, stopRequested.Task, restart) != node.Ended)
        {
            await stop.CancelAsync();
            await host.StopAsync(CancellationToken.None);
        }

        // A node can also fail while it stops.
        if (await node.Ended is { } cause)
        {
            // The error must be the last line that the operator sees. So end the progress messages first. Then dispose of the host, which
            // makes the console logger write the lines that are still in its queue.
            await stop.CancelAsync();
            await catchUp;
            host.Dispose();
            return await FailAsync(cause);
        }

        return ExitCode.Ok;
    }

    // If the node had been removed from its cluster before it started, or another cluster has claimed it, return the exit code for a usage
    // error, so that a service manager does not restart the node again and again.
    private static async Task<int> FailAsync(Exception cause)
    {
        await FatalErrors.PrintAsync(cause.Message);
        return (cause as NodeEndException ?? cause.InnerException) is NodeRemovedException { WasReady: false } or NodeClaimedException
            ? ExitCode.Usage
            : ExitCode.Failure;
    }

    private static void StopWithInput(CancellationTokenSource stop)
    {
        var thread = new Thread(() =>
        {
            using var input = Console.OpenStandardInput();
            while (input.ReadByte() >= 0)
            {
            }

            stop.CancelUnlessDisposed();
        })
        {
            IsBackground = true,
            Name = "keva input watch",
        };
        thread.Start();
    }

    private static IHost CreateHost(NodeSettings settings, ProgramPorts program)
    {
        // Use a builder without the host's defaults, because a node needs neither the host's configuration sources nor its signal handling.
        // A node reads only its own settings, and this class handles signals.
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddSingleton<IHostLifetime, NoSignalsLifetime>();
        builder.Services.Configure<HostOptions>(options => options.ShutdownTimeout = Timeout.InfiniteTimeSpan);
        NodeLogging.AddLoggers(builder.Logging, settings);
        builder.Services.AddSingleton(settings);
        builder.Services.AddSingleton(program);
        builder.Services.AddKeva(new StartOptions());
        return builder.Build();
    }

    private sealed class NoSignalsLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
