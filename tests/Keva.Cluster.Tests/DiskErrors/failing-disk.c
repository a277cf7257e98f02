// Preloaded into a program, this library records each write, sync and rename below a directory, and lets one of these calls fail.
//
//   DISK_ROOT     the directory
//   DISK_TRACE    the file that gets a line for each call: kind, file, error number, offset, length, new name
//   DISK_FAULT    optional: "sync /a/b 2 5" lets the second sync of DISK_ROOT/a/b fail with error number 5
//   DISK_DURABLE  the file that gets the content which a/b had before the writes that this sync should have made durable
#define _GNU_SOURCE
#include <ctype.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/syscall.h>
#include <unistd.h>

static char *root;
static int trace;
static int durable;
static struct { char kind[16]; char file[256]; int ordinal; int error; } fault;
static atomic_int matching_calls;
static atomic_flag has_saved_content = ATOMIC_FLAG_INIT;

__attribute__((constructor)) static void read_environment(void)
{
    trace = open(getenv("DISK_TRACE"), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    durable = open(getenv("DISK_DURABLE"), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    root = realpath(getenv("DISK_ROOT"), NULL);
    const char *wanted = getenv("DISK_FAULT");
    if (wanted != NULL) {
        sscanf(wanted, "%15s %255s %d %d", fault.kind, fault.file, &fault.ordinal, &fault.error);
    }
}

// Returns the path as if the root were "/", or NULL for a path outside of the root.
static const char *below_root(const char *path)
{
    if (root == NULL || strncmp(path, root, strlen(root)) != 0) {
        return NULL;
    }

    const char *rest = path + strlen(root);
    return *rest == '\0' ? "/" : rest;
}

// A digit matches any digit, also in hexadecimal, because spaces, clusters and chains get other numbers in each run.
static bool is_failing_file(const char *file)
{
    const char *wanted = fault.file;
    while (*file != '\0' && (*file == *wanted || (isxdigit(*file) && isxdigit(*wanted)))) {
        file++;
        wanted++;
    }

    return *file == *wanted;
}

// Records a call. If the call must fail, sets errno and returns true.
static bool fails(const char *kind, const char *file, long offset, size_t length, const char *new_name)
{
    bool is_hit = strcmp(kind, fault.kind) == 0 && is_failing_file(file) && ++matching_calls == fault.ordinal;
    dprintf(trace, "%s\t%s\t%d\t%ld\t%zu\t%s\n", kind, file, is_hit ? fault.error : 0, offset, length, new_name);
    if (is_hit) {
        errno = fault.error;
    }

    return is_hit;
}

// A negative offset stands for the descriptor's position.
static bool fails_on(int descriptor, const char *kind, long offset, size_t length)
{
    char link[32];
    char path[PATH_MAX] = "";
    snprintf(link, sizeof link, "/proc/self/fd/%d", descriptor);
    const char *file = readlink(link, path, sizeof path - 1) > 0 ? below_root(path) : NULL;
    if (file == NULL) {
        return false;
    }

    bool next_sync_fails = strcmp(fault.kind, "sync") == 0 && is_failing_file(file) && matching_calls == fault.ordinal - 1;
    if (next_sync_fails && !atomic_flag_test_and_set(&has_saved_content)) {
        // Closing a second descriptor would release SQLite's locks. Only new files have a descriptor that cannot be read.
        off_t start = 0;
        sendfile(durable, descriptor, &start, INT_MAX);
    }

    return fails(kind, file, offset < 0 ? lseek(descriptor, 0, SEEK_CUR) : offset, length, "");
}

// No test cuts the power, so a good sync need not wait for the real disk.
int fsync(int descriptor)
{
    return fails_on(descriptor, "sync", 0, 0) ? -1 : 0;
}

int fdatasync(int descriptor)
{
    return fsync(descriptor);
}

ssize_t write(int descriptor, const void *bytes, size_t length)
{
    return fails_on(descriptor, "write", -1, length) ? -1 : syscall(SYS_write, descriptor, bytes, length);
}

ssize_t pwrite(int descriptor, const void *bytes, size_t length, off_t offset)
{
    return fails_on(descriptor, "write", offset, length) ? -1 : syscall(SYS_pwrite64, descriptor, bytes, length, offset);
}

ssize_t pwrite64(int descriptor, const void *bytes, size_t length, off64_t offset)
{
    return pwrite(descriptor, bytes, length, offset);
}

int rename(const char *from, const char *to)
{
    bool is_below_root = below_root(from) != NULL && below_root(to) != NULL;
    return is_below_root && fails("rename", below_root(from), 0, 0, below_root(to)) ? -1 : renameat(AT_FDCWD, from, AT_FDCWD, to);
}

// For a DllImport, .NET asks libc itself for the function, which would bypass a preloaded library.
void *dlsym(void *library, const char *name)
{
    if (strcmp(name, "fsync") == 0 || strcmp(name, "fdatasync") == 0) {
        return fsync;
    }

    void *(*real_dlsym)(void *, const char *) = dlvsym(RTLD_NEXT, "dlsym", "GLIBC_2.34");
    return real_dlsym(library, name);
}
