/* The scheduler's view of hosts and rollouts, shared by the files that it names. */
#ifndef CHRONOS_STATE_SCHEDULER_HOSTS_INTERNAL_H
#define CHRONOS_STATE_SCHEDULER_HOSTS_INTERNAL_H

#include "state/hosts/read.h"
#include "state/scheduler/scheduler_internal.h"

struct fleet {
    struct map hosts, names; /* by serial, by name */
    struct map sessions;     /* of nodes through which hosts are up */
    struct map rollouts;     /* by execution */
    struct map newer;        /* newer.c */
    struct heap steps;
    struct changed_host {
        uint64_t version;
        struct known_host *host; /* NULL: it has changed again, or is removed */
    } * changes;                 /* all hosts, by the version of their newest change */
    uint32_t change_count, change_capacity;
    uint64_t version, seen_version; /* of the hosts; that which jobs and rollouts were compared with */
    int64_t seen_ms;                /* wall clock of that comparison */
    int64_t holds_ms;               /* when a further host is lost for long; INT64_MAX: none is */
    int64_t sessions_ms;            /* when the hosts of an ended session are lost; INT64_MAX: none are */
    bool has_jobs;                  /* the leader has looked at a job with hosts */
    bool needs_scan;                /* holds.c has yet to compare such jobs with the changed hosts */
    bool owns_scan;                 /* the present scan of holds.c is of these jobs only */
    bool is_losing;                 /* a command about lost hosts is in flight */
    int64_t handover_late_ms;       /* from then on, jobs that wait for a handover are held */
    int64_t restored_ms;            /* wall clock of the newest restore; 0: none */
    uint32_t unreported;            /* hosts with restore_lacks_report */
    int64_t restore_look_ms;        /* while jobs wait for them: when the leader looks again */
};

/* hosts.c */
uint32_t fleet_find_host(const struct fleet *fleet, const char *name); /* its serial; 0: none, or the name is NULL */

/* restore.c */
int64_t restore_next_ms(const struct scheduler *s);

/* notify.c; `kind` is HOSTS_LOST or HOSTS_BACK. */
bool notifier_tells_of_hosts(const struct rules *notifier, enum job_event kind);

/* newer.c */
void newer_change(struct fleet *fleet, const struct state_change *change); /* CHANGE_COPY */
must_use enum status newer_load(struct fleet *fleet, struct state_view *view, struct error *err);
bool newer_has_job(const struct fleet *fleet, const struct id *job);
bool newer_is_elsewhere(const struct fleet *fleet, const struct id *job, uint32_t host); /* `host` 0: anywhere */

/* rollouts.c */
void rollout_put(struct fleet *fleet, const struct id *execution, const struct rollout_row *row);
void census_put(struct fleet *fleet, const struct host_census *census);
void rollouts_follow_hosts(struct fleet *fleet);
void rollouts_propose(struct scheduler *s, int64_t now_ms);
int64_t rollouts_next_ms(const struct scheduler *s);

#endif
