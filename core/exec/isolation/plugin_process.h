/* The process of a plugin, as the node sees it: chronos-plugin-host with a socket as descriptor 3, and a pipe for what
 * it prints. One thread starts, watches and ends it. */
#ifndef CHRONOS_EXEC_ISOLATION_PLUGIN_PROCESS_H
#define CHRONOS_EXEC_ISOLATION_PLUGIN_PROCESS_H

#include "exec/isolation/wire.h"
#include "lib/base/process/cgroup.h"

enum { PRINTED_LINE_MAX = 1024 };

/* Each of these arguments after the name says that the process has a further descriptor. */
#define PROCESS_CONFINED "confined"
#define PROCESS_HAS_FILE "with-file"
enum { PROCESS_RULESET = 4, PROCESS_FILE = 5 };

/* Descriptors for a new process; -1: none. */
struct process_grants {
    int ruleset; /* the Landlock rules that it enforces */
    int file;    /* the plugin's file, which it loads instead of the present file at that path */
};

struct plugin_process {
    pid_t pid;   /* 0: none */
    int pidfd;   /* -1: before Linux 5.3 */
    int socket;  /* -1: none */
    int printed; /* a pipe; -1: closed */
    struct wire_stream stream;
    char line[PRINTED_LINE_MAX + 1]; /* the beginning of a line that has not ended */
    size_t line_size;
    struct process_cgroup cgroup;
};

/* `name` is shown in lists of processes. The process has the environment of the node without variables that are for the
 * node or have a secret, and no descriptor but its own ones. */
must_use enum status plugin_process_start(const char *name, struct process_grants grants, struct plugin_process *ret,
                                          struct error *err);

bool plugin_process_is_installed(void); /* the package of chronosctl alone lacks the program */

/* Starts any program of PREFIX/lib/chronos in that way, with `printed` as its standard output and error. `argument` may
 * be NULL. */
must_use enum status helper_process_start(const char *program, const char *argument, int printed, pid_t *ret_pid,
                                          int *ret_socket, struct error *err);

struct process_watcher {
    bool (*frame)(void *arg, struct wire_frame *frame); /* false: the message is invalid */
    void (*line)(void *arg, const char *text);          /* that the plugin has printed, and notes (host_note.h) */
    void *arg;
};
enum process_state { PROCESS_RUNS, PROCESS_BROKE_PROTOCOL, PROCESS_ENDED };
/* Waits up to timeout_ms (-1: without a limit) for messages, lines or the end, and passes them on. */
enum process_state plugin_process_watch(struct plugin_process *process, int64_t timeout_ms,
                                        const struct process_watcher *watcher);
/* Kills the process and everything that it has started, and reads what it has printed. Returns its status for
 * WIFSIGNALED and others. */
int plugin_process_end(struct plugin_process *process, const struct process_watcher *watcher);
/* Frees what is left of an ended process; may wait for the processes that it had started. */
void plugin_process_deinit(struct plugin_process *process);

/* "signal 6 (Aborted)", "exit(0)" */
void process_status_write(int status, char *out, size_t size);

/* Sends a whole frame, and waits up to timeout_ms for buffer space. False: the process has ended, or does not read.
 * [any], one call at a time */
must_use bool plugin_process_send(int socket, const struct buffer *frame, int64_t timeout_ms);

#endif
