#include "node/daemon/log_output.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/logging.h"

static int open_log_file(const char *path, struct error *err)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NOFOLLOW, 0640);
    if (fd < 0)
        (void)error_set_errno(err, STATUS_IO, errno, "logging.output: open %s", path);
    return fd;
}

/* Opens the terminal again, so that non-blocking mode does not affect the shell. */
static int open_terminal(int fd)
{
    char path[32];
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    int own = open(path, O_WRONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    return own >= 0 ? own : fd;
}

/* The descriptor of the log file. It stays the same when the file is reopened, so that no line is lost. */
static int log_fd = -1;

enum status log_output_open(const struct config *config, struct error *err)
{
    const char *output = config->logging.output;
    int fd = strcmp(output, "stdout") == 0 ? STDOUT_FILENO : STDERR_FILENO;
    if (strcmp(output, "stdout") != 0 && strcmp(output, "stderr") != 0)
        fd = log_fd = open_log_file(output, err);
    if (fd < 0)
        return STATUS_IO;
    if (isatty(fd)) /* a stopped terminal must not stop the node: lines that do not fit are dropped and counted */
        fd = open_terminal(fd);
    log_setup(config->logging.level, config->logging.format, fd);
    return STATUS_OK;
}

enum status log_output_reopen(const struct config *config, struct error *err)
{
    if (log_fd < 0)
        return STATUS_OK;
    int fd = open_log_file(config->logging.output, err);
    if (fd < 0)
        return STATUS_IO;
    int replaced = dup3(fd, log_fd, O_CLOEXEC);
    (void)close(fd); /* nothing was written through this descriptor */
    return replaced >= 0 ? STATUS_OK : error_set_errno(err, STATUS_IO, errno, "logging.output: replace the descriptor");
}
