/* The plugin's side of the guardian: finds, starts and stops it, and exchanges messages. One thread at a time. */
#ifndef EXECUTOR_SHELL_GUARDIAN_LINK_H
#define EXECUTOR_SHELL_GUARDIAN_LINK_H

#include <stdbool.h>
#include <sys/types.h>

#include <chronos/abi.h>

#include "common/guardian_protocol.h"
#include "keeper_link.h"
#include "root_link.h"

#define GUARDIAN_FILE "chronos-shell-guardian"

struct guardian_link {
    struct keeper_link keeper; /* starts the guardian, if there is a keeper */
    struct root_link root;     /* if it has a path, systemd starts the guardian */
    int program; /* the executable, opened once, so that an upgrade on disk does not mix versions; -1 with a keeper */
    int socket;  /* -1: not running */
    pid_t pid;
};

/* Finds the keeper, or opens the program: `path`, or NULL for the file beside this plugin. IO, NOTFOUND, INVALID or
 * DENIED with a message. */
int32_t guardian_link_init(struct guardian_link *link, const char *path, struct chronos_error *err);
/* For a root guardian. root_link_tend sets `socket`, in place of guardian_start. */
void guardian_link_init_root(struct guardian_link *link, const char *socket_path);
void guardian_link_deinit(struct guardian_link *link); /* call it after guardian_stop */

/* `cgroups`: the directory for the cgroups of its runs, or -1. */
int32_t guardian_start(struct guardian_link *link, int cgroups, struct chronos_error *err);
/* Closes the socket and waits for the guardian, which then kills the remaining runs and ends. */
void guardian_stop(struct guardian_link *link);
/* Sends SIGKILL to the process group of a run whose guardian has died. */
void guardian_kill_group(const struct guardian_link *link, pid_t group);

/* 0, EAGAIN (the socket is full, try later), or another errno if the guardian has gone. */
int guardian_send(struct guardian_link *link, const struct guardian_request *request, const int *fds, size_t fd_count);
/* The same for a GUARDIAN_SPAWN or GUARDIAN_SPAWN_LONG, whichever suits the size of the spec. */
int guardian_send_spawn(struct guardian_link *link, uint64_t token, const char *spec, size_t spec_size, const int *fds,
                        size_t fd_count);
/* Passes on the file that a supervisor names in JOBS_GUARD_FILE, so that its node or agent can await the guardian's
 * end. */
void guardian_send_guard_file(struct guardian_link *link);
/* The number of reports; 0: none at present; -1: the guardian has gone. */
int guardian_receive(struct guardian_link *link, struct guardian_report reports[GUARDIAN_REPORTS_MAX]);

#endif
