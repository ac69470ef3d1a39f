/* Decides which requests the root guardian accepts. Nothing here waits for a directory service. */
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include <consent_list.h>

#include "root.h"

enum { PIPE_COUNT = 2 }; /* stdout and stderr */

/* The kernel checks some writes against the rights of the writer, so root uses no file that has a name. */
bool root_accepts_memory_file(const struct root_rules *rules, int fd)
{
    if (fcntl(fd, F_GET_SEALS) < 0) {
        return false;
    }

    struct stat status;
    if (fstat(fd, &status) != 0) {
        return false;
    }
    return status.st_nlink == 0 && status.st_uid == rules->daemon_uid;
}

/* The child changes its mode, so a named pipe does not count. */
static bool is_pipe_of_daemon(const struct root_rules *rules, int fd)
{
    struct statfs system;
    if (fstatfs(fd, &system) != 0) {
        return false;
    }

    struct stat status;
    if (fstat(fd, &status) != 0) {
        return false;
    }
    return system.f_type == PIPEFS_MAGIC && status.st_uid == rules->daemon_uid;
}

bool root_accepts_signal(uint32_t number)
{
    static const uint32_t accepted[] = {SIGTERM, SIGINT, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2, SIGKILL};

    for (size_t i = 0; i < sizeof(accepted) / sizeof(accepted[0]); i++) {
        if (accepted[i] == number) {
            return true;
        }
    }
    return false;
}

static bool accepts_descriptors(const struct root_rules *rules, const struct run_spec *spec, const int *fds,
                                size_t fd_count)
{
    const size_t needed = spec->head.has_outputs != 0 ? PIPE_COUNT + 1 : PIPE_COUNT;
    if (fd_count < needed || fd_count > needed + 1) { /* stdin is optional */
        return false;
    }

    for (size_t i = 0; i < PIPE_COUNT; i++) {
        if (!is_pipe_of_daemon(rules, fds[i])) {
            return false;
        }
    }
    for (size_t i = PIPE_COUNT; i < fd_count; i++) {
        if (!root_accepts_memory_file(rules, fds[i])) {
            return false;
        }
    }
    return true;
}

/* Reads the list for each run, so that a revocation counts at once. */
static int check_consent(const struct root_rules *rules, const struct run_spec *spec)
{
    char *list = NULL;
    const int failed = consent_list_read(rules->list, &list);
    if (failed != 0 && failed != ENOENT) {
        return failed;
    }

    const bool is_allowed = consent_list_allows(list, spec->user, (spec->head.flags & GUARDIAN_INHERITED) != 0);
    free(list);
    return is_allowed ? 0 : EACCES;
}

int root_admit(const struct root_rules *rules, struct run_spec *spec, const int *fds, size_t fd_count, int *ret_stage)
{
    static unsigned long long serial;

    *ret_stage = GUARDIAN_STAGE_CONSENT;
    const int failed = check_consent(rules, spec);
    if (failed != 0) {
        return failed;
    }

    *ret_stage = GUARDIAN_STAGE_FORK;
    if (!accepts_descriptors(rules, spec, fds, fd_count)) {
        return EBADF;
    }

    (void)snprintf(spec->generated_name, sizeof(spec->generated_name), "run-%llu", ++serial);
    spec->cgroup = spec->generated_name;
    return 0;
}
