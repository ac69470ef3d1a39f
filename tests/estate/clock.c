/* Preloaded into the nodes and agents of the estate. SHIM_CONTROL names a file with struct control, which estate.py
 * changes while they run. The thread of the executor `shell` notes the end of a run, so its monotonic clock decides the
 * duration. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

struct control {
    volatile int64_t wall_offset_ns, duration_ns;
};
static const struct control *control;
static int (*real_clock)(clockid_t clock, struct timespec *now);

static void begin(void)
{
    const char *path = getenv("SHIM_CONTROL");
    int fd = path != NULL ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    control = fd >= 0 ? mmap(NULL, sizeof *control, PROT_READ, MAP_SHARED, fd, 0) : MAP_FAILED;
    if (control == MAP_FAILED)
        abort();
    (void)close(fd);
    *(void **)&real_clock = dlsym(RTLD_NEXT, "clock_gettime");
}

static int64_t offset_ns(clockid_t clock)
{
    static _Thread_local char thread[16];
    if (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)
        return control->wall_offset_ns;
    if (thread[0] == '\0' && strcmp(program_invocation_short_name, "chronos") == 0) /* an agent forbids the call */
        (void)prctl(PR_GET_NAME, thread);
    return strcmp(thread, "shell") == 0 ? control->duration_ns : 0;
}

int clock_gettime(clockid_t clock, struct timespec *now)
{
    if (real_clock == NULL)
        begin();
    if (real_clock(clock, now) != 0)
        return -1;
    int64_t ns = (int64_t)now->tv_sec * 1000000000 + now->tv_nsec + offset_ns(clock);
    now->tv_sec = ns / 1000000000;
    now->tv_nsec = ns % 1000000000;
    return 0;
}
