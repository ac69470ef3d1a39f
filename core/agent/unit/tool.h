/* Runs a program of systemd, from /usr/bin or /bin and with a fixed environment. Its input, output and errors share one
 * socket. Any thread. */
#ifndef CHRONOS_AGENT_UNIT_TOOL_H
#define CHRONOS_AGENT_UNIT_TOOL_H

#include <sys/types.h>

#include "lib/base/buffer.h"
#include "lib/base/error.h"

enum { TOOL_COMPLAINT_SIZE = 200 };

struct tool {
    const char *name;
    pid_t pid; /* 0: it does not run */
    int fd;    /* has POLLHUP once the program has ended */
    struct buffer text;
    size_t taken;                        /* bytes of `text` */
    bool is_at_end;                      /* of its output */
    char complaint[TOOL_COMPLAINT_SIZE]; /* the first line that may explain a failure */
};

/* `arguments` ends with NULL; the first is the name of the program, and is borrowed. */
must_use enum status tool_start(const char *const *arguments, struct tool *ret, struct error *err);
/* The next line, valid until the next call. NULL: there is no more, the program has hung, the line is too long, or
 * `stop_fd` (-1: none) is readable. */
const char *tool_next_line(struct tool *tool, int stop_fd);
/* Kills the program unless its output was read to the end. OK: it has exited with 0. */
must_use enum status tool_end(struct tool *tool, struct error *err);
void tool_kill(struct tool *tool); /* no effect if it does not run */

/* Both wait for the end of the program, and drop its output. */
must_use enum status tool_finish(struct tool *tool, struct error *err);
must_use enum status tool_run(const char *const *arguments, struct error *err);

#endif
