/* Small rows of the tables about hosts, and the bodies of their commands. Numbers are on disk: append only. */
#ifndef CHRONOS_STATE_HOSTS_KEYS_INTERNAL_H
#define CHRONOS_STATE_HOSTS_KEYS_INTERNAL_H

#include "state/hosts/read.h"
#include "state/state_internal.h"

enum lane_entry { LANE_COMING, LANE_WAITING, LANE_ADMITTED, LANE_UNKNOWN, LANE_AWAITED };

enum ready_class { READY_WITH_PLACE, READY_BEGUN, READY_SUSPECT, READY_OTHER };

/* visits_table: the host run that a step looked at last. */
struct host_visit {
    uint64_t job;
    struct id execution;
};

/* What the rounds of a job share. A job with nothing but zeros has no row. */
struct fleet_job {
    int64_t places, open_runs;
    int64_t rest_until_ms;                 /* level 4, a stamp: by `wait_between`, no host starts earlier */
    struct id stopped;                     /* the newest round that was stopped, until a later one gets through */
    struct id newest[ROLLOUT_ROUNDS_KEPT]; /* ended rounds that are not packed, the newest first */
    int64_t tracks_hosts;                  /* level 10: 1 or 0; see state/hosts/tracking_jobs.h */
};

/* What a job with `all` last did on a host. Times are due times; 0: none. */
struct host_health {
    unsigned status; /* of the newest host run that had an attempt; PENDING: none */
    int64_t ran_ms;
    int64_t missed_ms; /* the newest run that the host missed; it counts while it is later than ran_ms */
    enum reason missed_for;
    bool is_narrowed;                      /* level 4: `status` is from a run with STEP_IS_NARROWED */
    bool is_declined;                      /* level 5: `status` is a success with REASON_DECLINED */
    int64_t early_after_ms, early_last_ms; /* level 4: the host has decided the due times in between too early */
};

/* Consecutive hosts with the same end. */
struct packed_range {
    uint32_t first;
    uint16_t count;
    uint8_t outcome, reason, group;
};
void put_packed_range(struct buffer *out, const struct packed_range *range);
struct packed_range take_packed_range(struct reader *r);

/* The bodies of the commands: each item is a blob. Damage fails the reader. */
void put_item(struct buffer *out, const void *item, const struct member_field *table, size_t count);
void take_item(struct reader *r, void *ret, size_t size, const struct member_field *table, size_t count);
void take_host_join(struct reader *r, struct host_join *ret);
void take_host_presence(struct reader *r, struct host_presence *ret);
void take_host_edit(struct reader *r, struct host_edit *ret);
void take_rollout_control(struct reader *r, struct rollout_control *ret);
void take_host_report(struct reader *r, struct host_report *ret);

#endif
