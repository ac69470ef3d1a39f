/* One batch that is being applied. Functions here return OK, or an error that ends the batch (disk, memory, damage).
 * A refused entry is not an error: its result has the status, and it has changed nothing.
 * This header has what all features share. Each feature declares its functions in a header of its own folder. */
#ifndef CHRONOS_STATE_APPLY_APPLY_INTERNAL_H
#define CHRONOS_STATE_APPLY_APPLY_INTERNAL_H

#include "state/policy/old_rules.h"
#include "state/runs/claims.h"
#include "state/policy/phases.h"
#include "state/state_internal.h"

/* The run that decides whether a later due time of the job overlaps: the oldest that has started; if none has started,
 * the oldest that does not wait for other runs. */
struct run_in_front {
    bool is_known;
    bool is_there;
    int64_t created_ms, started_ms; /* as in open_run */
    bool is_backfill;
    bool has_waited;     /* it waited for other runs of its job, and its turn has come */
    enum reason held_by; /* why it has no node; NONE: it has one, or will get one soon */
};

/* The runs that a new run must consider: all open runs of its job. For a run that is pinned to a node: those on that
 * node, and those without a node that may run anywhere. */
struct lane {
    char node[NODE_TEXT_SIZE]; /* "": the whole job */
    uint32_t active, waiting;
    struct id waiting_run; /* policy `replace`: the waiting run */
    struct run_in_front front;
};

struct apply {
    struct state *state;
    struct state_view view; /* the transaction of the batch; it shows the writes so far */
    struct state_changes *changes;
    struct error *err;
    /* Of the current entry. */
    struct apply_result *result;
    struct reader body;
    uint32_t level; /* the feature level in force; below 3, the format of the command */
    struct command_origin origin;
    struct command_own own; /* fields of this type of command */
    struct bytes shown;     /* COMMAND_FIELD_SHOWN: the new document of a job; empty: not given */
    bool is_shown_enabled;
    enum claim claim;     /* of the attempts that the entry assigns to nodes */
    uint32_t event_count; /* events that the entry has written */
    int64_t now_ms;       /* the newest stamp, which never goes back; timers use it */
    int64_t wall_ms;      /* the leader's wall clock, for times that users see; at level 1 the same as now_ms */
    uint32_t item_count;  /* number of items, for a command with a list */
    uint32_t lane_count;  /* of the current job, as far as counted */
    struct lane lanes[COMMAND_NODES_MAX];
    struct run_in_front front; /* of the current job, all nodes together */
    const char *dismissal;     /* level 5, in DISMISS: who has dismissed the problem, and why; otherwise NULL */
    char down_nodes[COMMAND_NODES_MAX * NODE_TEXT_SIZE + 1];    /* that the command lists without a session */
    char unready_nodes[COMMAND_NODES_MAX * NODE_TEXT_SIZE + 1]; /* ... with SESSION_OF_UNREADY_NODE */
    /* Texts that runs borrow (state/homes/apply/homes_internal.h). */
    char parent_node[NODE_TEXT_SIZE], moved_from[2 * NODE_TEXT_SIZE], left_out[2 * COMMAND_NODES_MAX * NODE_TEXT_SIZE];
};

/* Whether the current entry follows the rule. */
static inline bool has_rule(const struct apply *a, enum rule rule)
{
    return level_has_rule(a->level, rule);
}

/* --- rows.c: the typed tables of state/tables.h --- */

/* The reads of state/table.h. */
#define apply_get(a, key, ret) row_get(&(a)->view, key, ret, (a)->err)
#define apply_get_or_zeros(a, key, ret) row_get_or_zeros(&(a)->view, key, ret, (a)->err)
#define apply_find(a, key) row_find(&(a)->view, key, (a)->err)
#define apply_exists(a, key, ret) row_exists(&(a)->view, key, ret, (a)->err)
#define apply_rows(a, prefix) rows_of(&(a)->view, prefix, (a)->err)
/* As apply_get, but CORRUPT if there is no such row. */
#define apply_need(a, key, ret) apply_need_sized(a, key, ret, sizeof *(ret))
/* The first key with the prefix, and the first one after `after`. NOT_FOUND: there is none. */
must_use enum status apply_first_key(struct apply *a, const struct row_key *prefix, struct row_key *ret);
must_use enum status apply_next_key(struct apply *a, const struct row_key *prefix, const struct row_key *after,
                                    struct row_key *ret);
/* Calls `step` for each key that the table has now; `step` may change the table. */
must_use enum status apply_each_key(struct apply *a, const struct row_table *table,
                                    enum status (*step)(struct apply *a, const struct row_key *key));

/* The last argument points to the table's struct. For apply_insert, a key that exists means that the state is damaged.
 */
#define apply_put(a, key, ...) apply_put_sized(a, key, (__VA_ARGS__), sizeof *(__VA_ARGS__), 0)
#define apply_insert(a, key, ...) apply_put_sized(a, key, (__VA_ARGS__), sizeof *(__VA_ARGS__), CHRONOS_PUT_NOOVERWRITE)
/* For an index: the row is all zeros. */
must_use enum status apply_put_key(struct apply *a, const struct row_key *key);
must_use enum status apply_insert_key(struct apply *a, const struct row_key *key);
must_use enum status apply_put_number(struct apply *a, const struct row_key *key, uint32_t number); /* ROW_NUMBER */
/* The buffer for a row, emptied; apply_put_row writes what the caller has encoded into it. Each other put uses it too.
 */
struct buffer *apply_new_row(struct apply *a);
must_use enum status apply_put_row(struct apply *a, const struct row_key *key);
/* The row of the newest put, encoded. */
struct bytes apply_written(const struct apply *a);

must_use enum status apply_delete(struct apply *a, const struct row_key *key); /* CORRUPT: there is no such row */
must_use enum status apply_drop(struct apply *a, const struct row_key *key);   /* if it is there */
/* These two also delete the rows of other tables with such keys. The second one deletes at most `max` rows, from the
 * key `first` to the last one with the prefix `last`; `ret_count` may be NULL. */
must_use enum status apply_delete_all(struct apply *a, const struct row_key *prefix);
must_use enum status apply_delete_range(struct apply *a, const struct row_key *first, const struct row_key *last,
                                        uint64_t max, uint64_t *ret_count);

/* Publishes a change that has a key and a row; an empty row: it is gone. */
must_use enum status apply_publish(struct apply *a, enum state_change_kind kind, const struct row_key *key,
                                   struct bytes row);
/* apply_put and apply_delete with such a change. */
#define apply_put_published(a, kind, key, row) apply_put_published_sized(a, kind, key, row, sizeof *(row))
must_use enum status apply_delete_published(struct apply *a, enum state_change_kind kind, const struct row_key *key);
#define NO_BYTES ((struct bytes){NULL, 0})

/* Adds a change that has this row. NULL: out of memory; the caller returns STATUS_NO_MEMORY. */
struct state_change *apply_add_change(struct apply *a, enum state_change_kind kind, uint64_t serial, struct bytes row);

/* Copies the bytes, so that they outlive the next get or put. */
must_use enum status apply_keep(struct apply *a, struct buffer *buffer, struct bytes row);
/* Returns CORRUPT: a row is missing that another row refers to. */
enum status apply_missing(struct apply *a, const struct row_key *key);
/* Returns a buffer's error: NO_MEMORY or TOO_LARGE. */
enum status apply_buffer_failed(struct apply *a, const struct buffer *buffer, const char *what);

/* For the macros. */
must_use enum status apply_need_sized(struct apply *a, const struct row_key *key, void *ret, size_t size);
must_use enum status apply_put_sized(struct apply *a, const struct row_key *key, const void *row, size_t size,
                                     uint32_t flags);
must_use enum status apply_put_published_sized(struct apply *a, enum state_change_kind kind, const struct row_key *key,
                                               const void *row, size_t size);

/* --- job_rows.c --- */

/* NOT_FOUND: no such row. A spec or a run is valid as long as its variable, within the entry (state/table.h). */
must_use enum status load_spec(struct apply *a, uint64_t serial, struct job_spec *ret);
must_use enum status load_marks(struct apply *a, uint64_t serial, struct job_marks *ret);
must_use enum status load_open(struct apply *a, const struct id *execution, struct open_run *ret);
/* The same, but CORRUPT if there is no such row. */
must_use enum status need_spec(struct apply *a, uint64_t serial, struct job_spec *ret);
must_use enum status need_marks(struct apply *a, uint64_t serial, struct job_marks *ret);
must_use enum status need_open(struct apply *a, const struct id *execution, struct open_run *ret);

must_use enum status save_spec(struct apply *a, const struct job_spec *spec);
/* Writes the marks. For a deleted job whose last run has ended, deletes marks and versions instead. */
must_use enum status store_marks(struct apply *a, uint64_t serial, const struct job_marks *marks);
/* As store_marks, and publishes the change. */
must_use enum status save_marks(struct apply *a, uint64_t serial, const struct job_marks *marks);
/* Writes the run and publishes the change. */
must_use enum status save_open(struct apply *a, const struct open_run *run);
must_use enum status insert_open(struct apply *a, const struct open_run *run);
/* Only deletes the rows; finish_run does everything else. */
must_use enum status delete_open(struct apply *a, const struct open_run *run);
/* Publishes CHANGE_JOB. */
must_use enum status publish_job(struct apply *a, const struct job_spec *spec, const struct job_marks *marks);
must_use enum status publish_new_job(struct apply *a, const struct job_spec *spec, const struct job_marks *marks);

/* The open run of the same job with the next id, or the one before. `run` has ended. NOT_FOUND: there is none. */
must_use enum status find_neighbour(struct apply *a, const struct open_run *run, bool newer, struct id *ret);
/* Lists the open runs of the job in state->open_runs, oldest id first. The next call replaces the list;
 * finish_run makes one only for a run that failed. */
must_use enum status list_open_runs(struct apply *a, uint64_t serial, uint32_t *ret_count);

/* --- reactions.c --- */

struct job {
    struct job_row row;
    struct job_spec spec;
    struct job_marks marks;
};
/* Deletes the job and all that the features have of it. The caller has dealt with its open runs. */
must_use enum status react_to_job_deletion(struct apply *a, const struct job *job);
/* Call it after the new version was stored and published. `is_put` false: it only enables or disables the job. */
must_use enum status react_to_job_edit(struct apply *a, const struct job_spec *before, const struct job_spec *after,
                                       bool is_put);
struct host_row;
/* Deletes the host and all that the features have of it. `is_single` false: it leaves together with other hosts. */
must_use enum status react_to_host_deletion(struct apply *a, const struct host_row *host, bool is_single);

/* --- rewind.c --- */

/* The leader has decided by its wall clock: lowers clock_behind_ms if that clock is closer to the stamps. */
must_use enum status note_clock(struct apply *a);
/* The marks were set to the newest stamp, so the wall clock does not matter. */
must_use enum status forget_clock(struct apply *a);

/* --- events.c --- */

must_use enum status add_event(struct apply *a, const struct event_row *event);
must_use enum status load_event(struct apply *a, const struct event_key *key, struct event_row *ret);
must_use enum status save_event(struct apply *a, const struct event_key *key, const struct event_row *event);
must_use enum status remove_event(struct apply *a, const struct event_key *key);
/* Creates the notification events for the end of a run, if there are notifiers. `marks` are those after the run;
 * `failures`: in a row before it. */
must_use enum status note_end(struct apply *a, const struct open_run *run, const struct run_end *end,
                              struct job_marks *marks, uint32_t failures);
/* Creates the event for a job that this run's failure has disabled. */
must_use enum status note_disabled(struct apply *a, const struct job_spec *spec, enum run_status ended,
                                   int64_t failures, int64_t scheduled_ms, const struct id *execution);
/* `why`: a text for people, at most RUN_ERROR_MAX bytes. */
must_use enum status note_quarantined(struct apply *a, const struct job_spec *spec, const char *why);
must_use enum status note_missed(struct apply *a, const struct job_spec *spec, const struct decided_range *range);
struct slow_cause {
    int64_t since_ms;
    enum reason reason; /* what the run waits for; NONE: it runs */
    const char *text;   /* "": it is past warn_after */
};
/* Opens the condition SLOW for the run, and creates its event. Saves the run. */
must_use enum status note_slow_run(struct apply *a, struct open_run *run, const struct slow_cause *cause);
/* Whether all events that a TRIGGER answers are still there. */
must_use enum status events_are_there(struct apply *a, const struct trigger_cause *cause, bool *ret);

/* --- one function for each command. It reads a->body, and sets a->result --- */

#define X(name, number, function, ...) must_use enum status function(struct apply *a);
COMMAND_TYPES(X)
#undef X

/* The command's body does not fit its type. No version can have written it, so the log is damaged. */
enum status apply_malformed(struct apply *a);
/* Refuses the entry; in a list, counts one item as void. */
enum status apply_refuse(struct apply *a, enum status status);
void apply_void_item(struct apply *a, enum status status);

/* credential.c: refuses the command as UNAUTHENTICATED if its token or session has been revoked. */
must_use enum status check_credential(struct apply *a);

/* --- level.c, upgrade.c --- */

must_use enum status raise_feature_level(struct apply *a, uint32_t level); /* above the one in force */
/* Level 3 begins: makes the rows of `health` and `alerts` from what level 2 has recorded. */
must_use enum status upgrade_to_rounds(struct apply *a);

#endif
