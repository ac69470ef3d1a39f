/* Calls (feature level 3): triggers for later, as small rows of the table `calls`. A call waits in the queue of its
 * group, becomes a run, and is gone when that has succeeded. While it runs, only its run has it. A failed call stays
 * until it is repeated or dropped; retention deletes it only after a dismissal.
 *
 * Apply chooses the calls that start. The leader only knows struct call_counts of each job, so that memory and start
 * time do not depend on the number of calls or groups. Times are those of the wall clock. */
#ifndef CHRONOS_STATE_CALLS_CALLS_H
#define CHRONOS_STATE_CALLS_CALLS_H

#include "lib/base/json.h"
#include "state/state.h"

#define CALL_ID_PREFIX "call_"
#define HOOK_GROUP "@hook" /* has the events of a hook with `in_order` */

enum call_status { CALL_WAITING, CALL_RUNNING, CALL_FAILED, CALL_STATUS_COUNT };

struct call {
    struct id id; /* its idempotency key */
    char key[CALL_KEY_MAX + 1];
    char group[CALL_GROUP_MAX + 1]; /* "": the group of the calls that name none */
    int64_t at_ms;
    int64_t due_ms;      /* level 5, of a failed call that waits again: the time that its run gets; 0: `at_ms` */
    struct bytes params; /* values (state/rounds/values.h); borrowed */
    int64_t losses;      /* runs that were lost */
    struct id execution; /* its newest run; zero: none */
    int64_t attempts;    /* of that run */
    struct bytes error;  /* one text, or empty; borrowed */
    int64_t failed_ms;   /* level 4, of a failed call: a stamp */
    char added_by[PRINCIPAL_TEXT_SIZE]; /* level 4; "": not known */
};

/* A job without calls has no row. */
struct call_counts {
    int64_t of[CALL_STATUS_COUNT];
    int64_t next_ms; /* when the next group has its turn; 0: no group waits for its time */
    int64_t most;    /* max_concurrent of the job when the row was written */
    int64_t held_ms; /* no group has its turn before this time, because a run was skipped */
    int64_t tickets, turns;
    /* 1: an edit has changed the limits, and the groups from `review_from` on have not followed yet. */
    int64_t is_reviewing;
    char review_from[CALL_GROUP_MAX + 2];
    int64_t requeued; /* level 4: 1: a call that has had a run may be among the waiting ones */
    /* Level 4. The job's problem has the failed calls that are not dismissed, and those that are being repeated. */
    int64_t repeated;                /* rows of repeated_calls_table */
    int64_t dismissed, dismissed_ms; /* calls that had failed by this stamp */
    int64_t expired;      /* failed calls that retention has deleted; the problem has them until it is dismissed */
    int64_t params_bytes; /* level 4: of the waiting and failed calls, without those of older levels */
};
static inline bool call_is_dismissed(const struct call_counts *counts, const struct call *failed)
{
    return counts->dismissed > 0 && failed->failed_ms <= counts->dismissed_ms;
}

/* Under `forbid`, no call starts beside another kind of run. `active`: the open runs of the job that do not wait. */
static inline bool calls_are_forbidden(const struct call_counts *counts, enum concurrency concurrency, int64_t active)
{
    return concurrency == CONCURRENCY_FORBID && active > counts->of[CALL_RUNNING];
}

/* Why a job cannot run calls, as the name of its field; NULL: it can. */
const char *calls_obstacle(const struct job_rules *rules, bool is_on_all_nodes);

/* The members `call` and `idempotency_key` of a run's JSON. The replay of a call's run has only the second. */
void call_write_of_run(struct json_writer *w, const struct run_extras *extras);
void call_group_of_run(const struct run_extras *extras, char ret[CALL_GROUP_MAX + 1]); /* "": none */

/* Of a TRIGGER that replays the run of a call: the id of that call. */
enum { COMMAND_FIELD_CALL = 75 };

/* --- CALLS: a client's change. NOT_FOUND: the job is deleted --- */

enum calls_action {
    /* Adds all calls or none. Each replaces the call with its key that waits for its first attempt. A time in the past
     * means now. Apply gives the ids. `sweep_deleted` of the result counts the replaced calls. TOO_MANY:
     * CALLS_PER_JOB_MAX. CONFLICT: see calls_obstacle. */
    CALLS_PUT = 1,
    /* Deletes waiting and failed calls with the key, at most CALLS_PER_REQUEST_MAX. Level 4: calls that have a run get
     * no further attempt, and `sweep_deleted` is 1 if it has found only calls whose attempt goes on. STALE: there is
     * none. */
    CALLS_DELETE,
    /* Failed calls, by key and id. An item is void (STALE) if there is no such call. */
    CALLS_REPEAT,
    CALLS_DROP,
};
/* At most CALLS_PER_REQUEST_MAX times calls_add, and for CALLS_DELETE once. */
void calls_begin(struct buffer *out, enum calls_action action, uint64_t serial);
void calls_add(struct buffer *out, const struct call *call); /* id, key, group, at_ms and params */
void calls_end(struct buffer *out);

/* --- CALLS_TAKE: the leader offers runs, and apply fills them with due calls; the others are not created. For a
 * deleted job it deletes some rows instead. STALE: the job has another version, or cannot run calls. --- */

enum { CALLS_TAKEN_MAX = 512 };
struct calls_take {
    uint64_t serial;
    uint32_t job_version;
    uint32_t node_count, due_time_count;
    struct placement_node nodes[COMMAND_NODES_MAX];
    struct call_due_time {
        struct id execution;
        uint8_t node;   /* index into nodes, or NODE_NONE */
        uint8_t reason; /* why it has no node */
    } due_times[CALLS_TAKEN_MAX];
};
void calls_take_encode(const struct calls_take *take, struct buffer *out);
bool calls_take_is_purge(struct bytes command); /* accepts any command; true: it is for a deleted job */

/* --- reading, by the rules of state.h --- */

/* NOT_FOUND: the job has no such failed call. */
must_use enum status state_find_failed_call(struct state_view *view, uint64_t serial, const struct call *call,
                                            struct error *err);

/* Waiting calls come by group and time, running ones by their start, and failed ones by key. */
enum { CALL_CURSOR_MAX = CALL_KEY_MAX + 1 + 16, CALLS_EXAMINED_MAX = 10000 };
struct call_query {
    uint64_t serial;
    enum call_status status;
    const char *key, *group; /* NULL: any */
    uint8_t cursor[CALL_CURSOR_MAX];
    size_t cursor_size; /* 0: from the start; afterwards: there are no more */
};
/* The call is borrowed; its `execution` is zero if retention has deleted that run. False: the list ends before this
 * call, and the cursor names it. Must not use the view. */
typedef bool (*call_visit)(void *arg, const struct call *call);
/* Reads at most CALLS_EXAMINED_MAX rows, and moves the cursor. */
must_use enum status state_list_calls(struct state_view *view, struct call_query *query, call_visit visit, void *arg,
                                      struct error *err);

#endif
