/* Reads the output pipes of runs. */
#include <errno.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

#include <chronos/plugin_log.h>

#include "supervisor_internal.h"

enum { DRAIN_MAX = 2 << 20 }; /* a pipe holds at most 1 MiB, so further output comes from background children */

/* Removes the pipe from epoll explicitly: a child between fork and exec may have a copy of the descriptor, which would
 * still cause events. */
void run_pipe_close(const struct supervisor *s, struct output_pipe *pipe)
{
    if (pipe->fd >= 0) {
        (void)epoll_ctl(s->epoll_fd, EPOLL_CTL_DEL, pipe->fd, NULL);
        (void)close(pipe->fd);
        pipe->fd = -1;
    }
}

/* Keeps the pipe open, because a background program must be able to write to it. */
void run_pipe_leave(struct supervisor *s, struct output_pipe *pipe)
{
    if (pipe->fd < 0) {
        return;
    }
    (void)epoll_ctl(s->epoll_fd, EPOLL_CTL_DEL, pipe->fd, NULL);
    if (!drain_link_take(&s->drain, pipe->fd)) {
        plugin_log(s->host, CHRONOS_LOG_WARN,
                   "%d background programs wait for a reader of their output already; another one gets none",
                   (int)DRAIN_WAITING_MAX);
    }
    pipe->fd = -1;
}

/* Called when the program has started, so that syslog gets its process id with the first line. */
void run_pipe_watch(struct supervisor *s, struct output_pipe *pipe)
{
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = pipe};

    if (pipe->fd >= 0 && epoll_ctl(s->epoll_fd, EPOLL_CTL_ADD, pipe->fd, &event) != 0) {
        plugin_log(s->host, CHRONOS_LOG_ERROR, "the output of process %d is lost: %s", (int)pipe->run->pid,
                   strerror(errno));
        run_pipe_leave(s, pipe);
    }
}

/* Reads once; false if there is nothing more at present. */
static bool read_pipe(struct supervisor *s, struct output_pipe *pipe, size_t *ret_size)
{
    ssize_t got;

    *ret_size = 0;
    if (pipe->fd < 0) {
        return false;
    }
    do {
        got = read(pipe->fd, s->buffer, READ_SIZE);
    } while (got < 0 && errno == EINTR);
    if (got > 0) {
        run_output_write(&pipe->run->output, pipe->stream, pipe->run->pid, s->buffer, (size_t)got);
        *ret_size = (size_t)got;
        return true;
    }
    if (got == 0 || errno != EAGAIN) {
        run_pipe_close(s, pipe);
    }
    return false;
}

void run_pipe_drain(struct supervisor *s, struct output_pipe *pipe)
{
    size_t size, total = 0;

    while (total < DRAIN_MAX && read_pipe(s, pipe, &size)) {
        total += size;
    }
}

bool run_pipes_at_end(const struct run *run)
{
    return run->pipes[0].fd < 0 && run->pipes[1].fd < 0;
}

void run_pipe_ready(struct supervisor *s, struct output_pipe *pipe)
{
    struct run *run = pipe->run;
    size_t size;

    if (run->state == RUN_DONE) { /* the run has ended earlier in this turn */
        return;
    }
    (void)read_pipe(s, pipe, &size);
    if (run->state == RUN_LINGERING && run_pipes_at_end(run)) {
        run_finish_exited(s, run);
    }
}
