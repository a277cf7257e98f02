using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Keva.Journal.Storage;

/// <summary>The properties of a file that Linux reports and .NET does not expose.</summary>
/// <param name="IsRegular">Whether this is a regular file, and not a pipe, a device or a socket.</param>
/// <param name="Owner">The user id of the owner.</param>
/// <param name="Group">The group id.</param>
/// <param name="Mode">Who may read and write the file.</param>
internal sealed record UnixFile(bool IsRegular, int Owner, int Group, UnixFileMode Mode)
{
    private const int CurrentDirectory = -100; // AT_FDCWD
    private const uint BasicStats = 0x7ff; // STATX_BASIC_STATS
    private const int StatxBytes = 256;
    private const int TypeMask = 0xf000;
    private const int RegularType = 0x8000;
    private const int ModeMask = 0x1ff;

    /// <summary>
    /// Returns the properties of the file at this path, following symbolic links. Returns null if there is no such file, or if the system
    /// is not Linux.
    /// </summary>
    public static UnixFile? Find(string path)
    {
        Span<byte> facts = stackalloc byte[StatxBytes];
        if (!OperatingSystem.IsLinux() || statx(CurrentDirectory, path, 0, BasicStats, ref MemoryMarshal.GetReference(facts)) != 0)
        {
            return null;
        }

        // The struct that statx(2) fills has the same layout on every processor architecture.
        var mode = MemoryMarshal.Read<ushort>(facts[28..]);
        return new UnixFile(
            (mode & TypeMask) == RegularType,
            MemoryMarshal.Read<int>(facts[20..]),
            MemoryMarshal.Read<int>(facts[24..]),
            (UnixFileMode)(mode & ModeMask));
    }

    /// <summary>
    /// Returns the canonical path, with symbolic links, <c>.</c> and <c>..</c> resolved. Returns null if there is no such file.
    /// </summary>
    public static string? RealPathOf(string path)
    {
        var real = realpath(path, 0);
        try
        {
            return Marshal.PtrToStringUTF8(real);
        }
        finally
        {
            free(real);
        }
    }

    /// <summary>Changes the owner and the group of a file. Returns whether the change succeeded.</summary>
    /// <param name="path">The file.</param>
    /// <param name="owner">The user; -1 for no change.</param>
    /// <param name="group">The group.</param>
    public static bool TryChangeOwner(string path, int owner, int group) => chown(path, owner, group) == 0;

    /// <summary>Gives an open file the owner and the group of this file. Returns whether the change succeeded.</summary>
    public bool TryPassOwnerTo(SafeFileHandle file) => fchown(file, Owner, Group) == 0;

    [DllImport("libc", BestFitMapping = false, ThrowOnUnmappableChar = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int statx(int directory, [MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags, uint mask, ref byte facts);

    [DllImport("libc", BestFitMapping = false, ThrowOnUnmappableChar = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern nint realpath([MarshalAs(UnmanagedType.LPUTF8Str)] string path, nint resolved);

    [DllImport("libc", BestFitMapping = false, ThrowOnUnmappableChar = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int chown([MarshalAs(UnmanagedType.LPUTF8Str)] string path, int owner, int group);

    [DllImport("libc")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int fchown(SafeFileHandle file, int owner, int group);

    [DllImport("libc")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern void free(nint memory);
}
