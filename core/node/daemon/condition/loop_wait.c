#include "node/daemon/condition/loop_wait.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { STATUS_BYTES_MAX = 16 * 1024 };

int loop_wait_open(void)
{
    return open("/proc/thread-self/status", O_RDONLY | O_CLOEXEC);
}

uint64_t loop_wait_read(int fd)
{
    static const char sleeps[] = "\nvoluntary_ctxt_switches:";
    char status[STATUS_BYTES_MAX];
    const ssize_t size = pread(fd, status, sizeof status - 1, 0);
    if (size <= 0)
        return 0;
    status[size] = '\0';

    const char *count = strstr(status, sleeps);
    if (count == NULL || strstr(status, "\nState:\tD") == NULL)
        return 0;
    return strtoull(count + strlen(sleeps), NULL, 10) + 1;
}
