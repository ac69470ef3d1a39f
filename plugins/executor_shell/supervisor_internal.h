/* What the files of the supervisor's thread share. Only that thread calls these functions, once it has started. */
#ifndef EXECUTOR_SHELL_SUPERVISOR_INTERNAL_H
#define EXECUTOR_SHELL_SUPERVISOR_INTERNAL_H

#include <pthread.h>

#include <chronos/ext/draft/claim.h>

#include "../run_cgroups/cgroup_home.h"
#include "drain_link.h"
#include "guardian_link.h"
#include "outcome.h"
#include "run_table.h"

enum { READ_SIZE = 64 * 1024, EVENTS_MAX = 128 };

struct supervisor {
    const struct chronos_host *host;
    const struct chronos_claim_host *claims; /* NULL: the host does not have it */
    struct guardian_link guardian;
    struct drain_link drain;
    struct syslog_writer *syslog;
    struct cgroup_home cgroups; /* exist from the guardian's start to its end */
    char no_cgroups[320];       /* why runs have no cgroups; "": they have */
    pthread_t thread;
    int epoll_fd, wake_fd;

    pthread_mutex_t lock; /* protects the next five members, and the posted_ members of runs */
    struct run_table table;
    struct run_list inbox;
    struct run *cancel_inbox;
    bool stopping;
    bool woken;

    /* Used only by the thread: */
    struct run_list waiting; /* runs to send to the guardian */
    struct run_list timed;   /* cancelled or lingering runs */
    struct run_list running; /* all other runs that were sent */
    struct run_list done;    /* runs to free when no event of this turn can refer to them */
    uint32_t unanswered;     /* number of spawns without a report */
    int64_t sent_ns;         /* of the spawn that has filled the window */
    bool send_blocked;
    bool cgroups_told, run_without_told; /* already logged */
    char buffer[READ_SIZE + 1];
};

/* supervisor.c */
int64_t supervisor_now_ns(const struct supervisor *s);
bool supervisor_is_root(const struct supervisor *s);
bool supervisor_watch_guardian(struct supervisor *s); /* adds its socket to epoll; false: see errno */
bool supervisor_ensure_guardian(struct supervisor *s, struct chronos_error *err);
void supervisor_stop_guardian(struct supervisor *s);

/* run_spawn.c */
bool run_spawn_waits_for_window(const struct supervisor *s);
void run_spawn_waiting(struct supervisor *s);

/* guardian_reports.c */
void guardian_reports_take(struct supervisor *s);

/* run_pipes.c */
void run_pipe_watch(struct supervisor *s, struct output_pipe *pipe);
void run_pipe_ready(struct supervisor *s, struct output_pipe *pipe);
void run_pipe_drain(struct supervisor *s, struct output_pipe *pipe);
bool run_pipes_at_end(const struct run *run);
void run_pipe_close(const struct supervisor *s, struct output_pipe *pipe);
void run_pipe_leave(struct supervisor *s, struct output_pipe *pipe);

/* run_cancel.c */
void run_cancel(struct supervisor *s, struct run *run, int32_t reason, uint64_t grace_ms);
void run_check_deadlines(struct supervisor *s);

/* run_finish.c */
struct run_list *supervisor_list_of(struct supervisor *s, const struct run *run);
void run_finish(struct supervisor *s, struct run *run, const struct chronos_result *result);
void run_finish_with(struct supervisor *s, struct run *run, int32_t outcome, int32_t retry, const char *message);
void run_finish_exited(struct supervisor *s, struct run *run);
void run_fail_waiting(struct supervisor *s, const char *cause, const char *message);

#endif
