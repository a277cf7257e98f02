// Preloaded into a program, this library delays each sync. The length of the file SLOW_DISK is the delay in milliseconds.
// The length of the file SLOW_JOURNAL is the throughput of the journal's write-ahead log in KB a second.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

// The journal writes and syncs on one thread.
static __thread long unsynced_bytes;

static long length_of(const char *variable)
{
    struct stat file;
    const char *path = getenv(variable);
    return path && stat(path, &file) == 0 ? file.st_size : 0;
}

static int is_journal(int descriptor)
{
    char link[32];
    char path[PATH_MAX] = "";
    snprintf(link, sizeof link, "/proc/self/fd/%d", descriptor);
    return readlink(link, path, sizeof path - 1) > 0 && strstr(path, "/journal.db-wal");
}

static int sync_late(long call, int descriptor)
{
    long microseconds = length_of("SLOW_DISK") * 1000;
    long throughput = length_of("SLOW_JOURNAL");
    if (throughput > 0 && is_journal(descriptor)) {
        microseconds += unsynced_bytes * 1000 / throughput;
    }

    unsynced_bytes = 0;
    if (microseconds > 0) {
        struct timespec left = { microseconds / 1000000, microseconds % 1000000 * 1000 };
        while (nanosleep(&left, &left) != 0 && errno == EINTR) {
        }
    }

    return syscall(call, descriptor);
}

ssize_t pwrite64(int descriptor, const void *bytes, size_t count, off64_t offset)
{
    unsynced_bytes += count;
    return syscall(SYS_pwrite64, descriptor, bytes, count, offset);
}

int fsync(int descriptor)
{
    return sync_late(SYS_fsync, descriptor);
}

int fdatasync(int descriptor)
{
    return sync_late(SYS_fdatasync, descriptor);
}

// For a DllImport, .NET asks libc itself for the function, which would bypass a preloaded library.
void *dlsym(void *library, const char *name)
{
    if (strcmp(name, "fsync") == 0) {
        return fsync;
    }

    void *(*real_dlsym)(void *, const char *) = dlvsym(RTLD_NEXT, "dlsym", "GLIBC_2.34");
    return strcmp(name, "fdatasync") == 0 ? fdatasync : real_dlsym(library, name);
}
