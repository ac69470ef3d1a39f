/* A leader with hosts: the real scheduler and state, and agents that the test moves. Each assignment is checked: its
 * number is new, its host is up and matches, and `at_once`, `stop_after` and `concurrency` hold. */
#ifndef CHRONOS_TESTS_SCHEDULER_FLEET_H
#define CHRONOS_TESTS_SCHEDULER_FLEET_H

#include "../state/fixture.h"
#include "state/hosts/read.h"
#include "state/scheduler/scheduler.h"

enum { SECOND = 1000, MINUTE = 60 * SECOND, HOUR = 60 * MINUTE, ROUNDS_MAX = 2048, JOBS_KNOWN = 16 };
/* A host that has just connected gets repeated work only after this time, in which it can report an earlier success. */
enum { REPORTS_ARRIVE_MS = 3 * SECOND };

/* What an agent has got and not reported as ended. */
struct sent {
    struct id execution;
    uint64_t job;
    uint32_t host, attempt;
    bool is_cancelled, is_written_off;
};

struct round {
    struct id execution;
    uint64_t job;
    uint32_t failed, unknown; /* hosts */
    uint16_t *attempts;       /* the newest of each host */
    uint8_t *results;         /* enum host_result, of each host */
};

struct world {
    struct fixture *f, *twin; /* the twin has another backend; may be NULL */
    struct scheduler *scheduler;
    struct job_spec jobs[JOBS_KNOWN]; /* by serial */
    struct sent *sent;
    uint32_t sent_count, host_count, hosts_max, round_count, entries;
    struct round rounds[ROUNDS_MAX];
    uint64_t session, links;
    int64_t grace_ms;      /* of the next links */
    uint32_t lost_percent; /* of the leader's commands */
    uint64_t row_bytes;    /* at the newest check */
    bool is_too_large_to_check;
    bool has_one_flight; /* leaders from the next world_elect on: see leave_one_flight */
    struct random random;
};

struct world *world_new(const char *backend, const char *twin, uint32_t hosts_max);
void world_free(struct world *w); /* checks the state first */
void world_check(struct world *w);
struct apply_result world_apply(struct world *w, struct buffer *command); /* frees the buffer */
void world_elect(struct world *w);                                        /* a new leader, from the state */
void world_restart_node(struct world *w);
bool world_turn(struct world *w); /* one call of the scheduler; false: it proposed nothing */
void world_pass(struct world *w, int64_t ms);

struct host_join join_of(uint32_t number, const char *secret); /* "web-NUMBER"; NULL: a local join */
void world_add_hosts(struct world *w, uint32_t count);         /* they are up */
struct host_presence presence_of(const struct world *w, uint32_t host, enum presence_kind kind);
enum status world_presence(struct world *w, uint32_t host, enum presence_kind kind);
enum status world_edit_host(struct world *w, struct host_edit edit);

struct job_spec host_job(const char *name, const char *pattern, bool on_all);
uint64_t world_create(struct world *w, struct job_spec spec);
struct id world_trigger(struct world *w, uint64_t job, const struct id *failed_of); /* and lets the leader work */
struct id world_fire(struct world *w, uint64_t job); /* the same for a due time, a second later */
enum status world_control(struct world *w, const struct id *execution, enum rollout_action action, uint32_t host);
void world_cancel(struct world *w, const struct id *execution);

/* Reports on sent[first..first + count) in one command; all but STARTED take them from the list. An
 * output that begins with "#" differs for each host and attempt. */
enum status world_report(struct world *w, uint32_t first, uint32_t count, enum report_kind kind,
                         enum run_status outcome, const char *output);
void world_finish_all(struct world *w, enum run_status outcome); /* until nothing is sent */
uint32_t sent_to(const struct world *w, uint32_t host);          /* its place in the list */

struct rollout_row rollout_of(struct world *w, const struct id *execution);
struct host_run host_run_of(struct world *w, const struct id *execution, uint32_t host);
struct host_census census_of(struct world *w);

#endif
