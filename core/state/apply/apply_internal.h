/* One batch that is being applied. Functions here return OK, or an error that ends the batch (disk, memory, damage).
 * A refused entry is not an error: its result has the status, and it has changed nothing. */
#ifndef CHRONOS_STATE_APPLY_APPLY_INTERNAL_H
#define CHRONOS_STATE_APPLY_APPLY_INTERNAL_H

#include "state/policy/old_rules.h"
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

#define NODE_WAS_LOST "the node was lost" /* error of an attempt whose node stopped answering */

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
#define apply_load(a, key, kept, ret) row_load(&(a)->view, key, kept, ret, (a)->err)
#define apply_find(a, key) row_find(&(a)->view, key, (a)->err)
#define apply_exists(a, key, ret) row_exists(&(a)->view, key, ret, (a)->err)
#define apply_rows(a, prefix) rows_of(&(a)->view, prefix, (a)->err)
/* As apply_get and apply_load, but CORRUPT if there is no such row. */
#define apply_need(a, key, ret) apply_need_sized(a, key, NULL, ret, sizeof *(ret))
#define apply_need_loaded(a, key, kept, ret) apply_need_sized(a, key, kept, ret, sizeof *(ret))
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
must_use enum status apply_need_sized(struct apply *a, const struct row_key *key, struct buffer *kept, void *ret,
                                      size_t size);
must_use enum status apply_put_sized(struct apply *a, const struct row_key *key, const void *row, size_t size,
                                     uint32_t flags);
must_use enum status apply_put_published_sized(struct apply *a, enum state_change_kind kind, const struct row_key *key,
                                               const void *row, size_t size);

/* --- job_rows.c --- */

/* NOT_FOUND: no such row. What a spec or a run borrows is valid until the next load of its kind. */
must_use enum status load_spec(struct apply *a, uint64_t serial, struct job_spec *ret);
/* Reads a spec that must exist; what an earlier loaded one borrows stays valid. Borrowed until the next peek. */
must_use enum status peek_spec(struct apply *a, uint64_t serial, struct job_spec *ret);
/* NOT_FOUND: no such row. Borrowed until the next get or put; what other specs borrow stays valid. */
must_use enum status glance_spec(struct apply *a, uint64_t serial, struct job_spec *ret);
must_use enum status load_marks(struct apply *a, uint64_t serial, struct job_marks *ret);
must_use enum status load_open(struct apply *a, const struct id *execution, struct open_run *ret);
/* Reads a run that must exist, without its overrides; what an earlier loaded run borrows stays valid. */
must_use enum status peek_open(struct apply *a, const struct id *execution, struct open_run *ret);
/* As load_spec, but CORRUPT if it does not exist. */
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

/* --- reactions.c: what the features do at an event --- */

struct job {
    struct job_row row; /* without its document */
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

/* --- jobs.c --- */

/* These two are steps of react_to_job_deletion. The second one also publishes the deletion. */
must_use enum status job_delete_name(struct apply *a, const struct job *job);
must_use enum status job_delete_rows(struct apply *a, const struct job *job);

/* --- overlap.c --- */

/* Call it before the first run that a command creates for a job. */
void begin_runs_of_job(struct apply *a);
/* Creates a run as the job's overlap policy says. `node` NULL: no node yet. Changes `marks`; the caller saves it. */
must_use enum status begin_run(struct apply *a, const struct job_spec *spec, struct job_marks *marks,
                               struct open_run *run, bool force, const struct placement_node *node);
/* A run that is skipped at once. `error` may be NULL. Changes `marks`; the caller saves it. */
must_use enum status skip_run(struct apply *a, const struct job_spec *spec, struct job_marks *marks,
                              struct open_run *run, enum reason reason, const char *error);
/* Whether the new `run` may be dropped beside this open one with equal values. */
bool run_stands_in(const struct apply *a, const struct job_spec *spec, const struct open_run *run,
                   const struct open_run *other);
enum reason run_held_by(const struct open_run *run); /* as in struct run_in_front */
/* Whether a run that waits for others may start. */
must_use enum status lane_is_free(struct apply *a, const struct open_run *run, const struct job_marks *marks,
                                  bool *ret);

/* --- decide.c --- */

/* Whether the decision fits the current state of the job. */
bool decision_fits(const struct decision *decision, const struct job_spec *spec, const struct job_marks *marks);
/* Carries out a decision that fits. `nodes`: session 0 means that the session is over. */
must_use enum status run_decision(struct apply *a, struct decision_reader *decision, const struct job_spec *spec,
                                  struct job_marks *marks, const struct placement_node *nodes, uint32_t node_count);

/* --- runs.c --- */

/* Moves an ended run to `executions`. `was_open`: it was in `open`; otherwise it was skipped at once. Its phase is
 * the one before the end. Changes `marks`; the caller saves it. */
must_use enum status finish_run(struct apply *a, const struct open_run *run, bool was_open, struct job_marks *marks,
                                const struct run_end *end);
/* Gives an ended run another end; changes nothing else. NOT_FOUND: retention has deleted it. */
must_use enum status rewrite_execution(struct apply *a, struct open_run *run, struct run_end *end,
                                       bool *ret_had_failed);
/* The end of a run without a result of its own. */
struct run_end plain_end(const struct apply *a, enum run_status status, enum reason reason);
/* The end of a run that is cancelled while no attempt is under way. */
struct run_end cancelled_end(const struct apply *a, const struct open_run *run, enum reason reason);
/* The node has lost the attempt, whose record is already added. The job's on_node_loss decides whether the run
 * becomes READY again or ends; a run that is pinned to a node that is `gone` ends. Saves all rows. `report` may be
 * NULL. */
must_use enum status lose_attempt(struct apply *a, struct open_run *run, struct job_marks *marks, enum reason reason,
                                  bool gone, const struct run_report *report);
/* Whether the node's row has this session. */
must_use enum status node_is_current(struct apply *a, const struct placement_node *node, bool *ret);
/* Reads the command's nodes; those whose session is over get session 0. */
must_use enum status take_current_nodes(struct apply *a, struct placement_node nodes[COMMAND_NODES_MAX],
                                        uint32_t *ret_count);
/* Whether attempt and session are those of the current attempt. */
bool attempt_fits(const struct open_run *run, uint32_t attempt, uint64_t session);

/* --- idempotency.c --- */

/* *ret_decided: the entry has its result, either that of the first command with this key or a refusal; do not carry
 * it out. */
must_use enum status idempotency_look(struct apply *a, const struct idempotency *idempotency, bool *ret_decided);
/* The command took effect: keeps its result under the key. */
must_use enum status idempotency_keep(struct apply *a, const struct idempotency *idempotency);
/* Deletes at most `max` expired keys, oldest first; *ret_more: there may be more. */
must_use enum status idempotency_expire(struct apply *a, uint32_t max, bool *ret_more);
must_use enum status idempotency_forget(struct apply *a); /* deletes all keys */

/* --- rewind.c --- */

/* The leader has decided by its wall clock: lowers clock_behind_ms if that clock is closer to the stamps. */
must_use enum status note_clock(struct apply *a);
/* The marks were set to the newest stamp, so the wall clock does not matter. */
must_use enum status forget_clock(struct apply *a);

/* --- rules.c: what rules of level 2 do with a job; nothing for jobs without them --- */

/* Zeros where there is none. */
must_use enum status load_tally(struct apply *a, uint64_t serial, struct job_tally *ret);
must_use enum status save_tally(struct apply *a, uint64_t serial, const struct job_tally *tally);
/* *ret false: max_runs is reached, and the due time is dropped. */
must_use enum status may_begin(struct apply *a, const struct job_spec *spec, const struct decided_due_time *due_time,
                               bool *ret);
/* The due time has a run that was not skipped: counts it towards max_runs. */
must_use enum status count_due_time(struct apply *a, const struct job_spec *spec,
                                    const struct decided_due_time *due_time);
/* Whether the job has had all its runs. */
must_use enum status has_had_all_runs(struct apply *a, const struct job_spec *spec, bool *ret);
/* The job disables itself; its version stays, because this is no edit. */
must_use enum status disable_job(struct apply *a, struct job_spec *spec, struct job_marks *marks,
                                 enum disabled_reason reason);
/* Ends the runs that no node has got yet; for REASON_DISABLED only those of the schedule and of dependencies. Changes
 * `marks`; the caller saves it. */
must_use enum status skip_waiting_runs(struct apply *a, uint64_t serial, struct job_marks *marks, enum reason reason,
                                       bool only_queued);
/* disable_on_failure and max_silence, for a result that this run stands for. */
must_use enum status count_result(struct apply *a, uint64_t serial, struct job_marks *marks, enum run_status ended,
                                  int64_t scheduled_ms, const struct id *execution);
/* Runs that level 2 has created under `placement: all`: combines *ret with the status of the due time's other runs. */
must_use enum status end_of_due_time(struct apply *a, const struct open_run *run, enum run_status *ret,
                                     bool *ret_is_last);
/* The locks of an ended run, and its place in a backfill. */
must_use enum status release_holdings(struct apply *a, const struct open_run *run, const struct run_end *end);
/* Level 2: a run has ended and is in `executions`. */
must_use enum status settle_end(struct apply *a, const struct open_run *run, struct job_marks *marks,
                                const struct run_end *end);
/* An edit at level 2: links to what the job names. `before` NULL: a new job. */
must_use enum status settle_edit(struct apply *a, const struct job_spec *before, const struct job_spec *after,
                                 struct job_marks *marks);
/* ... and counters begin anew with what they count. Call it after the job was published, because the scheduler keeps
 * tallies only of jobs that it knows. */
must_use enum status restart_counts(struct apply *a, const struct job_spec *before, const struct job_spec *after);
/* A job that is or was disabled drops the results that it has collected from its parents. */
must_use enum status collected_follow_edit(struct apply *a, const struct job_spec *before,
                                           const struct job_spec *after);
must_use enum status job_delete_links(struct apply *a,
                                      const struct job *job); /* to its parents, and to what it names */
uint16_t marks_flags_of(const struct job_rules *rules, uint16_t old);

/* --- locks.c --- */

/* Takes all locks of the run, or none: *ret false. */
must_use enum status take_locks(struct apply *a, const struct job_spec *spec, struct open_run *run, bool *ret);
must_use enum status free_locks(struct apply *a, struct open_run *run); /* if it holds any */

/* --- fencing.c: level 3 --- */

must_use enum status next_fencing_number(struct apply *a, int64_t *ret);
/* For a restore: skips the numbers that the old cluster can have used in this time. */
must_use enum status skip_fencing_numbers(struct apply *a, int64_t elapsed_ms);

/* --- links.c --- */

/* `table` is parents_table or children_table. The first link from `from` whose other end is after `after`. NOT_FOUND:
 * there is none. */
must_use enum status next_link(struct apply *a, const struct row_table *table, uint64_t from, uint64_t after,
                               uint64_t *ret);
/* Borrowed until the next get or put. */
must_use enum status need_parent_link(struct apply *a, uint64_t serial, uint64_t parent, struct link_row *ret);
/* Are the dependencies possible? *ret: OK, NOT_FOUND (a job is gone), CONFLICT (they close a cycle) or TOO_MANY (the
 * search for a cycle takes too long). */
must_use enum status check_depends(struct apply *a, const struct id *job, enum status *ret);
must_use enum status set_depends(struct apply *a, uint64_t serial);
must_use enum status remove_links(struct apply *a, const struct row_table *table, uint64_t serial, bool *ret_any);
must_use enum status has_dependents(struct apply *a, uint64_t serial, bool *ret);
must_use enum status forget_collected(struct apply *a, uint64_t serial);
must_use enum status link_names(struct apply *a, const struct row_table *table, struct bytes names, uint64_t serial,
                                bool add);
/* `key`: ping_key of job_rules. */
must_use enum status link_ping_key(struct apply *a, struct bytes key, uint64_t serial, bool add);
must_use enum status is_named(struct apply *a, const struct row_table *table, const char *name, bool *ret);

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

/* --- state/health/apply/message.c --- */

/* Takes the events of a TRIGGER into the context of a notification. */
must_use enum status take_message(struct apply *a, const struct trigger_cause *cause, const struct job_spec *notifier,
                                  struct run_extras *extras);

/* --- strikes.c --- */

/* The node of the run was lost, which counts as a crash if the job has ended another node before. Changes `marks`; the
 * caller saves it. */
must_use enum status suspect_loss(struct apply *a, const struct open_run *run, struct job_marks *marks);
/* A user has enabled or deleted the job. */
must_use enum status forget_strikes(struct apply *a, uint64_t serial);

/* --- ping.c --- */

/* A due time of a job that runs elsewhere: opens its run. */
must_use enum status await_ping(struct apply *a, const struct job_spec *spec, struct open_run *run);
/* Whether a ping came before the due time, so that its run exists. */
must_use enum status is_reported_early(struct apply *a, const struct job_spec *spec, int64_t due_time_ms, bool *ret);
must_use enum status end_unreported(struct apply *a, struct open_run *run, struct job_marks *marks);
/* An edit removed `ping`: no ping finds these runs any more. Changes `marks`; the caller saves it. */
must_use enum status end_awaited_runs(struct apply *a, uint64_t serial, struct job_marks *marks);

/* --- ping_output.c: level 3 --- */

/* Adds the ping's body to the output of the run, which borrows from `text` afterwards. */
struct ping_text {
    struct buffer head, tail;
};
must_use enum status ping_text_add(struct apply *a, const struct ping *ping, struct ping_text *text,
                                   struct run_extras *extras);
void ping_text_deinit(struct ping_text *text); /* accepts a zeroed one */

/* --- ping_job.c: level 3 --- */

/* Whether the new version of a job brings a key that another job has. `before` NULL: a new job. */
must_use enum status is_ping_key_taken(struct apply *a, const struct job_spec *before, const struct job_spec *after,
                                       bool *ret);
/* An edit keeps the job's key; if it enables the job or adds `ping.every`, the first period begins. */
void settle_ping(const struct apply *a, const struct job_spec *before, struct job_spec *after, struct job_marks *marks);
/* The next ping is due after `ping.every` from now on. The caller saves both. */
void begin_period(const struct apply *a, struct job_spec *spec, struct job_marks *marks);
/* The same after a ping; saves spec and marks. */
must_use enum status restart_period(struct apply *a, uint64_t serial, struct job_marks *marks);

/* --- last.c --- */

/* `after_last`: has the leader delete the job if it has disabled itself for this reason, and nothing is left to do. */
must_use enum status note_last(struct apply *a, const struct job_spec *spec, const struct job_marks *marks,
                               enum disabled_reason reason);
/* The same after a run has ended. */
must_use enum status note_last_run(struct apply *a, uint64_t serial, const struct job_marks *marks);

/* --- requeue.c --- */

/* `spec` is the new one, with another `concurrency`. Changes `marks`; the caller saves it. */
must_use enum status requeue_runs(struct apply *a, const struct job_spec *spec, struct job_marks *marks);

/* --- audit.c --- */

/* The command took effect and names an action: writes its row. */
must_use enum status write_audit(struct apply *a);
/* Deletes at most `max` rows, the oldest first: those from before `before_ms`, and those beyond AUDIT_ROWS_MAX and
 * AUDIT_BYTES_MAX. The newest one stays. *ret_more: there are more. */
must_use enum status audit_expire(struct apply *a, int64_t before_ms, uint32_t max, bool *ret_more);

/* --- backfill.c --- */

must_use enum status end_backfill_run(struct apply *a, const struct open_run *run, const struct run_end *end);
/* A round keeps the place of its first run until its last step has ended. */
must_use enum status hold_backfill(struct apply *a, uint64_t serial, const struct id *id, bool holds);
must_use enum status forget_backfills(struct apply *a, uint64_t serial);
must_use enum status forget_backfill(struct apply *a, uint64_t serial, const struct id *id);
/* An edit changes the job's due times. Its backfills keep those that they were asked for. */
must_use enum status backfills_follow_schedule(struct apply *a, const struct job_spec *before);
/* For a restore, before it ends the runs: all backfills stay listed, and start no more runs. */
must_use enum status stop_backfills(struct apply *a);

/* --- hosts/: the rollout of a run on hosts --- */

static inline bool rollout_has_begun(const struct open_run *run)
{
    return run->extras.on_hosts != 0 && (run->phase == PHASE_ASSIGNED || run->phase == PHASE_RUNNING);
}
/* For a new run, before its row is written. */
must_use enum status rollout_create(struct apply *a, const struct job_spec *spec, struct open_run *run, bool force);
/* In the place of an assignment; writes the run, and never ends it. */
must_use enum status rollout_begin(struct apply *a, struct open_run *run, bool is_new);
/* No further host starts; with `cancels` the running ones are cancelled. Steps do the work and end the run. */
must_use enum status rollout_halt(struct apply *a, const struct id *execution, enum reason reason, bool cancels);
/* After an edit of `concurrency` or `max_concurrent`: the open runs of the job follow it on their hosts. */
must_use enum status rollouts_follow_concurrency(struct apply *a, const struct job_spec *spec);
must_use enum status rollout_follow_end(struct apply *a, const struct id *execution, enum reason reason);
/* Retention deletes the run. */
must_use enum status rollout_expire(struct apply *a, const struct id *execution);
must_use enum status hosts_restore(struct apply *a); /* before the runs end */
must_use enum status forget_node_addresses(struct apply *a, struct bytes node);

/* --- report.c --- */

int64_t report_started_at(const struct apply *a, const struct run_report *report);
/* Sets times, outcome, codes and error. `started_ms` of *record is that of an earlier report, or 0. */
void describe_attempt(const struct apply *a, const struct run_report *report, struct attempt_record *record);

/* --- one function for each command. It reads a->body, and sets a->result --- */

#define X(name, number, function, ...) must_use enum status function(struct apply *a);
COMMAND_TYPES(X)
#undef X

/* --- removed.c --- */

/* Records that a node of that name was removed, or deletes that record. */
must_use enum status note_removed(struct apply *a, const char *name, bool is_removed);
must_use enum status raise_feature_level(struct apply *a, uint32_t level); /* above the one in force */

/* --- restore.c --- */

/* The wall clock was set back: no restore drops times that are still to come. *ret_ms: restores_dropped_ms. */
must_use enum status rewind_restores(struct apply *a, int64_t *ret_ms);

/* The command's body does not fit its type. No version can have written it, so the log is damaged. */
enum status apply_malformed(struct apply *a);
/* Refuses the entry; in a list, counts one item as void. */
enum status apply_refuse(struct apply *a, enum status status);
void apply_void_item(struct apply *a, enum status status);

/* credential.c: refuses the command as UNAUTHENTICATED if its token or session has been revoked. */
must_use enum status check_credential(struct apply *a);

#endif
