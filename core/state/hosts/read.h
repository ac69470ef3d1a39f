/* Reads hosts and their runs from a view, by the rules of state.h: NOT_FOUND leaves err unchanged, hosts and their
 * tokens own their texts, other rows are borrowed until the next read, and a callback returns false to stop.
 *
 * An assignment consists of the host run (attempt, latest_start_ms, incarnation, is_movable, cancel), the ordinary run
 * (state_get_open) and the document of its version (state_get_version). If the ordinary run has ended, there is none.
 */
#ifndef CHRONOS_STATE_HOSTS_READ_H
#define CHRONOS_STATE_HOSTS_READ_H

#include "state/hosts/commands.h"
#include "state/hosts/rollout.h"
#include "state/tables.h"

/* --- hosts --- */

must_use enum status state_get_census(struct state_view *view, struct host_census *ret, struct error *err); /* O(1) */
must_use enum status state_get_host(struct state_view *view, uint32_t serial, struct host_row *ret, struct error *err);
must_use enum status state_find_host(struct state_view *view, const char *name, struct host_row *ret,
                                     struct error *err);
must_use enum status state_find_host_by_key(struct state_view *view, const uint8_t key[HOST_KEY_SIZE],
                                            struct host_row *ret, struct error *err);

/* --- joining --- */

must_use enum status state_get_host_token(struct state_view *view, const uint8_t digest[HOST_DIGEST_SIZE],
                                          struct host_token *ret, struct error *err);
must_use enum status state_find_host_token(struct state_view *view, const char *name, struct host_token *ret,
                                           struct error *err);

enum join_verdict {
    JOIN_POSSIBLE,
    JOIN_DONE, /* a host has this name, key and machine */
    JOIN_TOKEN_UNKNOWN,
    JOIN_TOKEN_EXPIRED,
    JOIN_TOKEN_USED_UP,
    JOIN_NAME_INVALID,
    JOIN_NAME_REFUSED, /* the token is for other names */
    JOIN_NAME_TAKEN,
    JOIN_KEY_TAKEN, /* by a host with another name or machine, or by one that awaits its replacement */
    JOIN_TOO_MANY,  /* HOSTS_MAX */
};
/* What apply would do with the item at `now_ms`. Ask before proposing, so that a refusal costs no log entry, and after
 * the entry is applied on this node. */
must_use enum status state_judge_join(struct state_view *view, const struct host_join *join, int64_t now_ms,
                                      uint32_t level, enum join_verdict *ret, struct error *err);

must_use enum status state_get_cluster_key(struct state_view *view, struct cluster_key_row *ret, struct error *err);

/* --- runs --- */

must_use enum status state_get_rollout(struct state_view *view, const struct id *execution, struct rollout_row *ret,
                                       struct error *err);
/* The first rollout after `*execution` (zero: the first of all) that has a due_ms; sets *execution. */
must_use enum status state_next_due_rollout(struct state_view *view, struct id *execution, struct rollout_row *ret,
                                            struct error *err);
/* This and the next two also give the packed host runs of old rounds. A struct host_run borrows nothing. */
must_use enum status state_get_host_run(struct state_view *view, const struct id *execution, uint32_t host,
                                        struct host_run *ret, struct error *err);
typedef bool (*host_run_walk)(void *arg, const struct host_run *run);
/* The host runs of a run by serial of the host, after `after`. */
must_use enum status state_walk_host_runs(struct state_view *view, const struct id *execution, uint32_t after,
                                          host_run_walk walk, void *arg, struct error *err);
/* The host's newest run with an id below `before`; NULL: of all. NOT_FOUND also after SCAN_ROWS_MAX rounds without the
 * host. */
must_use enum status state_previous_host_run(struct state_view *view, uint32_t host, const struct id *before,
                                             struct host_run *ret, struct error *err);
/* The host runs of a host that have not ended, by job and id: begin with a zeroed cursor, and call until NOT_FOUND. */
struct open_host_cursor {
    uint64_t job; /* serial; afterwards that of *ret */
    struct id execution;
};
must_use enum status state_next_open_host_run(struct state_view *view, uint32_t host, struct open_host_cursor *cursor,
                                              struct host_run *ret, struct error *err);
/* `number`: 1 to `groups` of the rollout. NOT_FOUND: an old round has not kept it. */
must_use enum status state_get_output_group(struct state_view *view, const struct id *execution, uint32_t number,
                                            struct output_group *ret, struct error *err);

#endif
