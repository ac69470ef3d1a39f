/* The rows about calls that only this folder reads (docs/internals/formats.md, "Calls"). */
#ifndef CHRONOS_STATE_CALLS_ROWS_INTERNAL_H
#define CHRONOS_STATE_CALLS_ROWS_INTERNAL_H

#include "state/calls/calls.h"
#include "state/state_internal.h"

enum { TURN_AT_ONCE = 1 };

/* calls_by_key_table: where the call is in waiting_calls_table. */
struct call_place {
    char group[CALL_GROUP_MAX + 1];
    int64_t at_ms;
    struct id id;
};
struct started_call {
    struct id execution;
};
/* failed_call_runs_table: the key of a call in failed_calls_table, and the end of its run. */
struct failed_call_run {
    int64_t serial;
    char key[CALL_KEY_MAX + 1];
    struct id id;
    int64_t ended_ms;
};
struct call_turn {
    char group[CALL_GROUP_MAX + 1];
};
struct row_key call_key_by_key(uint64_t serial, const struct call *call);
/* The lowest key of call_groups_table behind this group and its calls. */
struct row_key call_key_behind_group(uint64_t serial, const char *group);

/* It exists while the group has waiting or running calls, or must wait for its rate. */
struct call_group {
    int64_t running;
    int64_t ready_us;        /* by its rate; 0: it has none */
    int64_t turn_ms, ticket; /* its key in call_turns_table; 0: it has none. TURN_AT_ONCE: it was due already */
};
void call_of_run(const struct open_run *run, struct call *ret); /* borrows from the run */
void take_call(struct reader *r, struct call *ret);             /* of calls_add */

#endif
