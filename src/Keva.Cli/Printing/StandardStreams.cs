using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Keva.Cli.Printing;

/// <summary>The output of a command could not be written to the standard output.</summary>
internal sealed class OutputException(string reason) : Exception($"the standard output cannot be written: {reason}");

/// <summary>Ends a command whose reader has seen enough: see <see cref="ClosedPipe.EndsCommand"/>.</summary>
internal sealed class ReaderLeftException : Exception;

/// <summary>The standard input cannot be used. The program prints the message and exits with the given exit code.</summary>
internal sealed class InputException(string message, int exitCode = ExitCode.Usage) : Exception(message)
{
    public int ExitCode { get; } = exitCode;
}

/// <summary>
/// Provides direct access to the standard input, output and error, because .NET's console streams have three problems. They do not notice
/// when the reader has closed the pipe. They use the terminal's encoding even if the output is redirected to a file. And they end the
/// process when a log line cannot be written.
/// </summary>
internal static class StandardStreams
{
    private const int BrokenPipe = 32; // EPIPE
    private const int GetDescriptorFlags = 1; // F_GETFD
    private const int CloseOnExec = 1; // FD_CLOEXEC

    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false);

    private static Stream? output;

    /// <summary>The stream to which commands print their results. It writes bytes unchanged.</summary>
    public static Stream Output => output ??= Console.OpenStandardOutput();

    /// <summary>What a closed pipe does to the running command.</summary>
    public static ClosedPipe OnClosedPipe { get; set; }

    /// <summary>Replaces .NET's console streams. Call this once, before anything is printed.</summary>
    public static void Install()
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        output = new ResultStream(OpenOutput());
        if (Console.IsOutputRedirected)
        {
            Console.SetOut(new StreamWriter(output, Utf8) { AutoFlush = true });
        }

        var errors = IsGiven(2) ? Console.OpenStandardError() : Stream.Null;
        Console.SetError(
            new StreamWriter(new LogStream(errors), Console.IsErrorRedirected ? Utf8 : Console.OutputEncoding) { AutoFlush = true });
    }

    /// <exception cref="InputException">The process was started without a standard input.</exception>
    public static Stream OpenInput() => OperatingSystem.IsWindows() || IsGiven(0)
        ? Console.OpenStandardInput()
        : throw new InputException("the standard input is closed");

    /// <summary>
    /// Whether the standard input is a terminal whose keys are meant for another program. Reading them, or changing the terminal's mode,
    /// would suspend this process (SIGTTIN, SIGTTOU).
    /// </summary>
    public static bool IsBackgroundJob()
    {
        if (OperatingSystem.IsWindows())
        {
            return false;
        }

        var foreground = tcgetpgrp(0);
        return foreground >= 0 && foreground != getpgrp();
    }

    private static Stream? OpenOutput()
    {
        if (!IsGiven(1))
        {
            return null;
        }

        // Unlike the console's stream, a FileStream notices when the reader has closed the pipe. But do not use it if the output is a file:
        // if other programs write to the same file, a FileStream would write to the wrong position.
        var direct = new FileStream(new SafeFileHandle(1, ownsHandle: false), FileAccess.Write, bufferSize: 0);
        return direct.CanSeek ? Console.OpenStandardOutput() : direct;
    }

    /// <summary>
    /// Whether this file descriptor was open when the process started. If it was not, .NET has since reused the number for a file of its
    /// own, which has the close-on-exec flag. An inherited descriptor cannot have that flag, because the system would have closed the
    /// descriptor when it started this program.
    /// </summary>
    private static bool IsGiven(int descriptor) =>
        fcntl(descriptor, GetDescriptorFlags) is >= 0 and var flags && (flags & CloseOnExec) == 0;

    [DllImport("libc")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int fcntl(int descriptor, int command);

    [DllImport("libc")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int tcgetpgrp(int descriptor);

    [DllImport("libc")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int getpgrp();

    /// <summary>Treats a closed pipe as <see cref="OnClosedPipe"/> says, and reports all other problems.</summary>
    private sealed class ResultStream(Stream? target) : WriteOnlyStream
    {
        public override void Write(ReadOnlySpan<byte> buffer)
        {
            try
            {
                (target ?? throw new OutputException("it is closed")).Write(buffer);
            }
            catch (IOException exception) when (exception.HResult == BrokenPipe)
            {
                if (OnClosedPipe == ClosedPipe.EndsCommand)
                {
                    throw new ReaderLeftException();
                }

                if (OnClosedPipe == ClosedPipe.FailsCommand)
                {
                    throw new OutputException("its reader has closed the pipe");
                }
            }
            catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
            {
                throw new OutputException(exception.Message);
            }
        }
    }

    /// <summary>
    /// Drops log lines that cannot be written. So a node keeps running when the disk with its log file is full, and resumes logging when
    /// disk space is freed.
    /// </summary>
    private sealed class LogStream(Stream target) : WriteOnlyStream
    {
        public override void Write(ReadOnlySpan<byte> buffer)
        {
            try
            {
                target.Write(buffer);
            }
            catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
            {
                // There is no place left to report the problem.
            }
        }
    }
}
