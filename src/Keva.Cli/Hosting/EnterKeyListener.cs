using System.Runtime.InteropServices;
using Keva.Cli.Printing;

namespace Keva.Cli.Hosting;

/// <summary>
/// Invokes a callback whenever the user presses Enter or another program writes to the standard input. Stops when the input ends.
/// </summary>
internal sealed class EnterKeyListener
{
    private const short Readable = 1; // POLLIN
    private const int PollMilliseconds = 500;

    private readonly Action pressed;

    /// <param name="pressed">Called on a thread of its own.</param>
    public EnterKeyListener(Action pressed)
    {
        this.pressed = pressed;
        new Thread(Listen) { IsBackground = true, Name = "keva enter key" }.Start();
    }

    /// <summary>Whether the user can still press Enter.</summary>
    public bool IsAvailable { get; private set; } = true;

    private void Listen()
    {
        try
        {
            using var input = StandardStreams.OpenInput();
            var buffer = new byte[256];
            while (true)
            {
                if (!OperatingSystem.IsWindows() && !CanReadInput())
                {
                    continue;
                }

                if (input.Read(buffer) == 0)
                {
                    break;
                }

                pressed();
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or InputException)
        {
            // Treat this like the end of the input.
        }

        IsAvailable = false;
    }

    /// <summary>Waits a while for input, and returns whether there is input that this process may read.</summary>
    private static bool CanReadInput()
    {
        var input = new PollDescriptor { Descriptor = 0, Events = Readable };
        if (poll(ref input, 1, PollMilliseconds) <= 0)
        {
            return false;
        }

        if (!StandardStreams.IsBackgroundJob())
        {
            return true;
        }

        Thread.Sleep(PollMilliseconds);
        return false;
    }

    [DllImport("libc")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int poll(ref PollDescriptor descriptors, nuint count, int milliseconds);

    [StructLayout(LayoutKind.Sequential)]
    private struct PollDescriptor
    {
        public int Descriptor;
        public short Events;
        public short ReturnedEvents;
    }
}
