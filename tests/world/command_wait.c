/* `sleep SECONDS` and `flock -s FILE|DESCRIPTOR [true]` for the commands of the world, on its time. */
#include "command_wait.h"

#include <fcntl.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

enum { LOCK_LOOK_MS = 100 };

static void wait_ms(int64_t ms)
{
    char done;
    if (write(COMMAND_WAIT_FD, &ms, sizeof ms) != sizeof ms || read(COMMAND_WAIT_FD, &done, 1) != 1)
        (void)kill(0, SIGKILL); /* the world has ended, and the command ends with it */
}

int main(int argc, char **argv)
{
    const char *name = basename(argv[0]);
    if (strcmp(name, "sleep") == 0 && argc == 2) {
        wait_ms((int64_t)(strtod(argv[1], NULL) * 1000));
        return 0;
    }
    if (strcmp(name, "flock") != 0 || argc < 3 || strcmp(argv[1], "-s") != 0) {
        (void)fputs("the world has only `sleep SECONDS` and `flock -s FILE|DESCRIPTOR`\n", stderr);
        return 2;
    }
    const int fd = argc == 3 ? atoi(argv[2]) : open(argv[2], O_RDONLY);
    while (fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) != 0)
        wait_ms(LOCK_LOOK_MS);
    return fd < 0;
}
