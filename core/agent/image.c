/* Starts new process images, and notices that the present one is outdated. */
#include "agent/image.h"

#include <fcntl.h>
#include <link.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/base/codec.h"
#include "lib/base/fd.h"
#include "lib/base/file.h"
#include "lib/base/system_clock.h"

enum { LOOK_EVERY_MS = 1000, LIBRARIES_MAX = 64 };

void image_execute(const char *role, struct bytes order)
{
    const int memory = memfd_create("order", MFD_CLOEXEC);
    if (memory < 0)
        return;
    if (!fd_write_all_at(memory, order, 0))
        return;
    if (dup2(memory, STDIN_FILENO) < 0)
        return;

    (void)execl("/proc/self/exe", "chronos-agent", role, (char *)NULL);
}

static bool replace_with_null(int fd)
{
    const int null = open("/dev/null", O_RDWR | O_CLOEXEC);
    if (null < 0)
        return false;

    const bool is_replaced = dup2(null, fd) == fd;
    (void)close(null);
    return is_replaced;
}

bool image_read_order(struct buffer *out)
{
    (void)prctl(PR_SET_NAME, "chronos-agent"); /* The kernel has named the process "exe". */
    if (fd_read_to_end(STDIN_FILENO, out) != STATUS_OK)
        return false;
    return replace_with_null(STDIN_FILENO);
}

/* --- upgrades --- */

/* Those of the first call, because the C library loads further modules later. */
static struct {
    const char *paths[LIBRARIES_MAX];
    uint32_t count;
} libraries;

static int note_library(struct dl_phdr_info *library, size_t size, void *arg)
{
    (void)size, (void)arg;
    const bool is_shared_library = library->dlpi_name[0] == '/' && strstr(library->dlpi_name, ".so") != NULL;
    if (is_shared_library && libraries.count < LIBRARIES_MAX)
        libraries.paths[libraries.count++] = library->dlpi_name;
    return 0;
}

static uint64_t stamp_of_file(const char *path)
{
    struct stat file;
    if (stat(path, &file) != 0)
        return 0;
    return hash64(file.st_ino, &file.st_mtim, sizeof file.st_mtim);
}

static uint64_t stamp_of_neighbours(const char *library)
{
    char path[FILE_PATH_SIZE];
    const int size = (int)(strrchr(library, '/') - library);
    (void)snprintf(path, sizeof path, "%.*s/libpam.so.0", size, library);
    const uint64_t of_pam = stamp_of_file(path);

    (void)snprintf(path, sizeof path, "%.*s/", size, library);
    return of_pam + stamp_of_file(path);
}

static uint64_t sum_stamps(uint64_t (*stamp_of)(const char *library))
{
    if (libraries.count == 0)
        (void)dl_iterate_phdr(note_library, NULL);

    uint64_t sum = 0;
    for (uint32_t i = 0; i < libraries.count; i++)
        sum += stamp_of(libraries.paths[i]);
    return sum;
}

bool image_is_outdated(void)
{
    static uint64_t first, latest;
    static int64_t next_ms;
    if (clock_boot_ms() < next_ms)
        return latest != first;

    latest = sum_stamps(stamp_of_file);
    if (next_ms == 0)
        first = latest;
    next_ms = clock_boot_ms() + LOOK_EVERY_MS;
    return latest != first;
}

uint64_t image_stamp_of_system(void)
{
    return sum_stamps(stamp_of_neighbours);
}

bool image_can_start(const char *program)
{
    const pid_t pid = fork();
    if (pid < 0)
        return false;
    if (pid == 0) {
        if (replace_with_null(STDOUT_FILENO))
            (void)execl(program, program, "--version", (char *)NULL);
        _exit(1);
    }

    int status = -1;
    (void)waitpid(pid, &status, 0);
    return status == 0;
}
