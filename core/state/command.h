/* Commands: the log entries that change the state. The proposer encodes a command once; apply decodes it.
 *
 * Layout, little-endian: u8 type, u8 format, u16 flags, i64 stamp_ms (at COMMAND_STAMP_OFFSET, written by the leader
 * when it appends the command); with the flag COMMAND_IDEMPOTENT a struct idempotency; then the body of the type. A
 * node that does not know a type stops, because skipping the command would make it diverge.
 *
 * The format is the feature level at which the command was written, and decides its effect: a command of format 1
 * has the same result in every version. Format 2 has the leader's wall clock (i64) after the stamp, and ends in
 * tagged fields (state/rows/fields.h). The encoders below write format 1; command_raise converts it to format 2 once
 * that level is in force. */
#ifndef CHRONOS_STATE_COMMAND_H
#define CHRONOS_STATE_COMMAND_H

#include "state/command_types.h"
#include "state/rows/record.h"

enum {
    COMMAND_FORMAT = 1,
    COMMAND_FORMAT_TAGGED = 2,
    COMMAND_STAMP_OFFSET = 4,
    COMMAND_HEADER_SIZE = 12,
    COMMAND_WALL_OFFSET = 12,
    COMMAND_TAGGED_HEADER_SIZE = 20,
    COMMAND_RAISE_SIZE = 12 /* bytes that format 2 adds, without an origin */
};
/* All flags. NEEDS_CLAIMS, level 10: the assignments of the command include no claim (state/runs/claims.h). */
enum { COMMAND_IDEMPOTENT = 1, COMMAND_NEEDS_CLAIMS = 2 };
enum { HOST_PATTERNS_BYTES_MAX = HOST_PATTERNS_MAX * (HOST_NAME_BYTES_MAX + 2) }; /* each with "!" and a NUL */

/* Tags of the fields that any command may have. Fields of a single type start at COMMAND_FIELD_OWN. */
enum {
    COMMAND_FIELD_PRINCIPAL = 1,
    COMMAND_FIELD_ADDRESS = 2,
    COMMAND_FIELD_REQUEST = 3,
    COMMAND_FIELD_ACTION = 4, /* this one to COMMAND_FIELD_TAKEN_BY: struct audit_entry */
    COMMAND_FIELD_TARGET = 5,
    COMMAND_FIELD_BEFORE = 6,
    COMMAND_FIELD_AFTER = 7,
    COMMAND_FIELD_TAKEN_BY = 8,
    COMMAND_FIELD_CREDENTIAL = 9,  /* level 3: struct command_credential */
    COMMAND_FIELD_DEPLOYMENT = 10, /* level 5: see deployment_add_field */
    COMMAND_FIELD_GRANT = 11,      /* level 10: see state/audit/grant.h */
    COMMAND_FIELD_OWN = 64,
    COMMAND_FIELD_NODE = COMMAND_FIELD_OWN,       /* of DRAIN: drain.name; of ROSTER: roster_news.replaced */
    COMMAND_FIELD_DEPENDS = COMMAND_FIELD_OWN,    /* of JOB_PUT: struct depends_item, packed */
    COMMAND_FIELD_SHOWN = COMMAND_FIELD_OWN + 1,  /* of JOB_PUT, empty: audit.after is the document with `enabled` */
    COMMAND_FIELD_PACKED = COMMAND_FIELD_OWN + 2, /* of JOB_PUT, empty: see job_put.is_packed */
    COMMAND_FIELD_JOB_SOURCE = COMMAND_FIELD_OWN + 3, /* of JOB_PUT, level 4: see source_add_field */
    COMMAND_FIELD_RESTRICTED = COMMAND_FIELD_OWN + 4, /* of JOB_PUT, level 5: state/runs/restricted.h */
    COMMAND_FIELD_SOURCE = COMMAND_FIELD_OWN,         /* of RESOURCE_PUT: the same */
    COMMAND_FIELD_TRIGGER = COMMAND_FIELD_OWN,        /* of TRIGGER: struct trigger_cause */
    COMMAND_FIELD_FOUND = COMMAND_FIELD_OWN,       /* of NODE_UP: surviving runs, {id execution, u32 attempt}, packed */
    COMMAND_FIELD_AUDIT = COMMAND_FIELD_OWN,       /* of SWEEP: i64, deletes rows of `audit` that are older */
    COMMAND_FIELD_KEPT = COMMAND_FIELD_OWN + 1,    /* of SWEEP: u32, see sweep_add_kept */
    COMMAND_FIELD_TRENDS = COMMAND_FIELD_OWN + 2,  /* of SWEEP: u64, see sweep_add_trends */
    COMMAND_FIELD_OWNER = COMMAND_FIELD_OWN + 3,   /* of SWEEP: see sweep_add_owner */
    COMMAND_FIELD_TAIL = COMMAND_FIELD_OWN,        /* of PING: ping.tail */
    COMMAND_FIELD_RID = COMMAND_FIELD_OWN + 1,     /* of PING: i64, ping.rid */
    COMMAND_FIELD_TIMES = COMMAND_FIELD_OWN,       /* of FOLLOW: struct source_times for each event */
    COMMAND_FIELD_KEEPS_LINES = COMMAND_FIELD_OWN, /* of JOB_DELETE, empty: see job_delete_keep_lines */
    COMMAND_FIELD_SCHEDULED = COMMAND_FIELD_OWN + 1,
    COMMAND_FIELD_VERSION = COMMAND_FIELD_OWN + 2,
    COMMAND_FIELD_EVENTS = COMMAND_FIELD_OWN + 3,
    COMMAND_FIELD_NO_DEPENDENTS = COMMAND_FIELD_OWN + 4,
    COMMAND_FIELD_LINK = COMMAND_FIELD_OWN + 5,
    COMMAND_FIELD_REPLAYED = COMMAND_FIELD_OWN + 6,
    COMMAND_FIELD_FAILED_HOSTS = COMMAND_FIELD_OWN + 7,
    COMMAND_FIELD_PARAMS = COMMAND_FIELD_OWN + 8,
    COMMAND_FIELD_DEFAULTS = COMMAND_FIELD_OWN + 9,
    COMMAND_FIELD_OUTPUTS = COMMAND_FIELD_OWN + 10,
    COMMAND_FIELD_PAUSED = COMMAND_FIELD_OWN + 12,
    COMMAND_FIELD_ONLY_HOSTS = COMMAND_FIELD_OWN + 13,
    COMMAND_FIELD_GIVEN_IN = COMMAND_FIELD_OWN + 14,
    COMMAND_FIELD_MASKED = COMMAND_FIELD_OWN + 15, /* level 4: the overrides with masks, for messages */
    COMMAND_FIELD_OWED = COMMAND_FIELD_OWN + 17,   /* level 10, empty: a step that is paused stays owed */
};
/* Adds a field of the command's type; in ascending order. A command of format 1 becomes one of format 2. */
void command_add_field(struct buffer *command, uint16_t tag, struct bytes value);

void command_stamp(void *command, int64_t now_ms);
int64_t command_stamp_of(struct bytes command);
void command_set_wall(void *command, int64_t wall_ms); /* format 2: the leader's clock, which may be behind the stamp */
int64_t command_wall_of(struct bytes command);         /* format 1: the stamp */
unsigned command_format_of(struct bytes command);      /* 0: too short */
enum command_type command_type_of(struct bytes command); /* 0: too short */
bool command_header_is_known(struct bytes command);      /* the header is complete, and format and flags are known */
bool command_is_idempotent(struct bytes command);
bool command_needs_claims(struct bytes command);
void command_set_needs_claims(void *command);

enum { COMMAND_ADDRESS_MAX = 127, COMMAND_REQUEST_MAX = 39 };

/* Any client command may have a key. If an earlier command with that key took effect, this one does not, and gets
 * the earlier result (apply_result.replayed_status). */
struct idempotency {
    char principal[PRINCIPAL_TEXT_SIZE];  /* see idempotency_row */
    uint8_t key[IDEMPOTENCY_DIGEST_SIZE]; /* key of the row */
    /* A different request with the same key is refused: IDEMPOTENCY_KEY_REUSED. */
    uint8_t request[IDEMPOTENCY_DIGEST_SIZE];
    uint16_t http_status; /* status of the response if the command takes effect */
};
/* Adds a key to an encoded command that has none. */
void command_add_idempotency(struct buffer *command, const struct idempotency *idempotency);

/* The audit record of a change, without its origin. No action: no record. Apply knows no schema, so
 * the node that took the request has masked the secrets. All borrowed. */
struct audit_entry {
    struct bytes action;        /* "job.update" */
    struct bytes target;        /* a JSON object of texts: what was changed */
    struct bytes before, after; /* JSON objects with the members that differ, at most AUDIT_CHANGE_MAX bytes each;
                                   empty: null */
    struct bytes node;          /* node_id of the node that took the request */
};

/* The token or session that requested a change. Apply refuses the change if that has been revoked. */
enum credential_kind { CREDENTIAL_NONE, CREDENTIAL_TOKEN /* its name is the principal */, CREDENTIAL_SESSION };
enum { COMMAND_DIGEST_SIZE = 32 };
struct command_credential {
    uint8_t kind; /* enum credential_kind */
    uint8_t digest[COMMAND_DIGEST_SIZE];
};

/* The origin of a change: name of the token, address of the client, id of the request. "": none, as for changes by
 * the cluster itself. */
struct command_origin {
    char principal[PRINCIPAL_TEXT_SIZE];
    char address[COMMAND_ADDRESS_MAX + 1];
    char request[COMMAND_REQUEST_MAX + 1];
    struct audit_entry audit;
    struct command_credential credential;
    struct bytes deployment; /* only when a command is read */
};
/* Converts a command from format 1 to format 2. `origin` NULL: the cluster itself. */
void command_raise(struct buffer *command, const struct command_origin *origin);
/* Names the client in a command of format 2 that has no origin. */
void command_sign(struct buffer *command, const struct command_origin *origin);

struct placement_node {
    char name[NODE_TEXT_SIZE];
    uint64_t session; /* never 0 */
};

/* In names, `due_time` means due time. A decision covers all due times of one job in (from_mark, to_mark]. Apply
 * accepts it only if the job has job_version, is enabled, and has the mark from_mark_ms (compare-and-set); otherwise
 * STALE. */
struct decided_due_time {
    struct id execution;
    int64_t scheduled_ms;
    enum run_trigger trigger; /* SCHEDULE or CATCHUP */
    uint8_t node;             /* index into the command's nodes; NODE_NONE: no node yet */
    enum reason reason;       /* why it has no node: CAPACITY, NO_NODE */
    uint8_t home;             /* placement `all`: 1 + index of the run's node; 0: none */
    int64_t moved_from_ms;    /* as in struct run_extras; stored only with `has_moves` */
};
enum { NODE_NONE = 0xff };
struct decided_range {
    int64_t first_ms, last_ms;
    uint64_t count;
    bool at_least;
    enum reason reason;
    bool is_owed; /* level 10, of PAUSED: see policy_pause_owes_time */
};
enum { RANGE_AT_LEAST = 1, RANGE_IS_OWED = 2, RANGE_FLAGS_END = 4 };                                     /* stored */
enum { DECISION_DISABLES = 1, DECISION_HAS_MOVES = 2, DECISION_HAS_MERGED = 4, DECISION_FLAGS_END = 8 }; /* stored */
enum { DECISION_MERGED_MAX = 1000 };
struct decision {
    uint64_t serial;
    uint32_t job_version;
    int64_t from_mark_ms, to_mark_ms;
    bool disable_after;      /* the schedule has no further time (@at) */
    bool has_moves;          /* level 9: the job has `on_excluded` */
    struct move_marks moves; /* then: at `to_mark_ms` */
    /* Level 10, with `has_moves` and `every_run_counts`: the original times that have moved onto other due times. */
    const int64_t *merged;
    uint32_t merged_count;
    uint32_t due_time_count, range_count;
    const struct decided_due_time *due_times;
    const struct decided_range *ranges;
    uint32_t node_count; /* `due` of an edit: the nodes for `home`; a DECIDE has one list for all its decisions */
    const struct placement_node *nodes;
};

/* Builds DECIDE commands step by step: a full command can be closed and a new one started. */
struct decide_builder {
    struct buffer *out;
    uint32_t decision_count;
    size_t count_at;
};
void decide_begin(struct decide_builder *b, struct buffer *out, const struct placement_node *nodes,
                  uint32_t node_count);
void decide_add(struct decide_builder *b, const struct decision *decision);
void decide_end(struct decide_builder *b);

/* JOB_PUT: creates a job (expected_version 0) or replaces it. The proposer chooses the id of a new job. */
struct job_put {
    struct id id;
    uint32_t expected_version; /* version to replace; 0: no job may have this id or name */
    /* Schedule, zone or options changed, or the job was enabled: moves the mark to mark_ms. */
    bool resets_mark;
    /* The proposer's wall clock, up to which it computed `due`; 0: use the stamp. The stamp may be later, and due times
     * in between must stay undecided. */
    int64_t mark_ms;
    const struct decision *due; /* the old version's due times up to now, whose to_mark is the new mark; or NULL */
    struct job_spec spec;       /* apply sets serial, version and, for a new job, anchor_ms */
    struct bytes document;      /* normalised JSON, see job_row */
    /* Level 4: the command has the document packed. The proposer adds COMMAND_FIELD_PACKED after its other fields. */
    bool is_packed;
};
void job_put_encode(const struct job_put *put, struct buffer *out);

struct job_delete {
    struct id id;
    uint32_t expected_version; /* 0: any */
    bool cancel_running;
    const struct decision *due;
};
void job_delete_encode(const struct job_delete *command, struct buffer *out);

struct job_enable {
    struct id id;
    uint32_t expected_version; /* 0: any */
    bool enabled;
    int64_t mark_ms;            /* see job_put; for enabling */
    const struct decision *due; /* for disabling */
};
void job_enable_encode(const struct job_enable *command, struct buffer *out);

struct trigger_run {
    struct id job;
    struct id execution;
    bool force;                 /* ignores the overlap policy */
    bool on_full_disk;          /* level 8: state/scheduler/nodes/full_disk.h */
    struct bytes overrides;     /* a JSON object; empty: none */
    struct placement_node node; /* name "": no node yet */
    enum reason reason;         /* why it has no node: CAPACITY, NO_NODE */
    uint32_t expected_version;  /* 0: any */
    /* Placement `all`: one run per node, of which the first has the id above; a single run without a node: no node
     * matches. 0: the job has another placement. STALE: the job's placement is not the one assumed. */
    uint32_t home_count;
    struct trigger_home {
        struct id execution;
        char node[NODE_TEXT_SIZE];
    } homes[COMMAND_NODES_MAX];
};
void trigger_run_encode(const struct trigger_run *command, struct buffer *out);

/* Level 4: on which hosts or nodes of a job with `all` work is repeated. Numbers are on disk. */
enum repeat {
    REPEAT_EVERYWHERE,
    REPEAT_MISSING, /* state/hosts/missing.h */
    REPEAT_MISSING_AND_LOST,
    REPEAT_UNREPORTED, /* level 5, only in a TRIGGER: a success in the ledger of a host counts as its result */
};

/* Tagged fields of a TRIGGER, for runs that no user asked for just now. */
struct trigger_cause {
    enum run_trigger trigger;          /* MANUAL, DEPENDENCY, REPLAY, NOTIFICATION */
    int64_t scheduled_ms;              /* 0: now */
    uint32_t job_version;              /* REPLAY: that of the run; 0: the newest */
    char executor[EXECUTOR_TEXT_SIZE]; /* with job_version: its executor */
    bool no_dependents;
    struct bytes link;         /* see struct run_extras; borrowed */
    struct id replayed;        /* REPLAY at level 3: the round of the run; zero: not given */
    struct id given_in;        /* level 4, a retry on all nodes, which has no `replayed`: the round of its values */
    struct id failed_hosts_of; /* level 3, a job with `all` hosts: those that this run failed on or stopped before */
    enum repeat repeat;        /* level 4, REPLAY: it chooses the hosts, and `failed_hosts_of` may be zero */
    int64_t paused_ms;         /* level 4, a step with REASON_PAUSED: when the pause began; 0: not given */
    struct bytes only_hosts;   /* level 4: see struct run_extras; borrowed. STALE: the job does not run on hosts */
    /* DEPENDENCY: the START event that it answers. NOTIFICATION: those that the message reports (none: a sample, for a
     * test); `is_last`: no other notifier needs them. The command takes effect only while all of them are there. */
    uint32_t event_count;
    const struct caused_event {
        struct event_key key;
        bool is_last;
    } * events;
    /* Level 3: lists of values (state/rounds/values.h), each of at most RUN_PARAMS_BYTES_MAX; borrowed. */
    struct bytes params;   /* that the trigger gives; REPLAY: execution_row.params of the run */
    struct bytes defaults; /* of inherited parameters: they count last, and do not prevent a repair */
    struct bytes outputs;  /* that the trigger gives for ancestors, named "job_ID.name" */
};
void trigger_cause_encode(const struct trigger_cause *cause, struct buffer *command);

/* ASSIGN: gives open runs to nodes. Apply accepts an item only if the run is at `attempt` and is READY, or BACKOFF
 * and due at the stamp, or WAITING while no other run of its job blocks it. The new attempt is `attempt` + 1.
 * A run on hosts begins its rollout instead, whichever node the item names; likewise in DECIDE and TRIGGER.
 * A detached run (run_is_detached) keeps its attempt, and attachment.number grows by 1. With a handle it is RUNNING,
 * and the node attaches; without one it is ASSIGNED, and the node starts it. */
struct assignment {
    struct id execution;
    uint32_t attempt;
    uint8_t node; /* index into nodes */
};
void assign_encode(const struct placement_node *nodes, uint32_t node_count, const struct assignment *items,
                   uint32_t count, struct buffer *out);

/* REPORT: a node reports on its attempts. Attempt and session identify the attempt: a report about an older one
 * changes nothing. */
enum report_kind {
    REPORT_STARTED = 1,
    REPORT_FINISHED = 2,
    REPORT_RELEASED = 3, /* the node never started it: another node gets it */
    /* Level 3: sets only the reason of a run that has not started. From a node: CONNECTION. With session 0 it is from
     * the leader, about a run without a node that has had `attempt` attempts. */
    REPORT_WAITS = 4,
    /* Level 3, for attempts that can outlive their node: */
    REPORT_HANDLE = 5,      /* stores `handle`; an attempt that has not started does so, at started_ms */
    REPORT_WAITING_FOR = 6, /* `error` says why the attempt waits; empty: it does not */
    /* The node no longer watches the attempt, or cannot attach: then `error` says why. Without a handle the attempt is
     * started again, at most TAKEOVERS_MAX times; `reason` is that of the lost run after that. */
    REPORT_DETACHED = 7,
    /* Level 9: the attempt was cancelled for `reason`, but its work continues, and it keeps its locks. */
    REPORT_OVERDUE = 8,
    /* Level 10 (state/runs/claims.h): */
    REPORT_CLAIM = 9, /* the node is about to begin the attempt */
    REPORT_YIELD = 10 /* as WAITS, and the node gives up a claim that the assignment has included */
};
/* Level 9: hashes of the lines of output that have an error word; 0: there is no such line. The two differ only if the
 * run has another warning. state/warnings/kinds.h says which one counts. */
struct error_lines {
    uint32_t beyond_kind; /* without the lines that cause a warning of the report's kind */
    uint32_t beyond_id;   /* without all lines that the id of the report's warning stands for */
};
/* Level 8: what the machine of a success knows about its warning and its output (state/warnings/kinds.h). A failure
 * has only `lines_hash` and `output_hash`, which become `cause` and `lines` of struct output_hashes. */
struct reported_warning {
    uint32_t kind;                  /* enum warning_kind */
    uint32_t lines_hash;            /* of the lines of output that have caused the warning; 0: unknown */
    uint32_t output_hash;           /* of all output of a command, also if it has no warning; 0: unknown */
    bool is_filtered;               /* it counts as having had nothing to do only because its last grep found no line */
    struct error_lines error_lines; /* all zero below level 9 */
    /* Never in the log: the probe that has declined the run, counted from 1 (lib/shell/guard_script.h); 0: none. */
    uint32_t declined_probe;
};
struct run_report {
    struct id execution;
    uint32_t attempt;
    uint64_t session;
    enum report_kind kind;
    int64_t started_ms;      /* wall clock of the node */
    int64_t duration_ms;     /* monotonic; FINISHED */
    enum run_status outcome; /* SUCCESS, FAILED, TIMEOUT, CANCELLED or LOST */
    enum reason reason;
    uint8_t retry; /* enum chronos_retry */
    int64_t retry_after_ms;
    int32_t exit_code, term_signal, status_code; /* none: -1, 0, 0; status_code -1: a request without a response */
    struct bytes error;                          /* a text of at most RUN_ERROR_MAX bytes */
    struct bytes output_head, output_tail;       /* together at most output.replicated_bytes */
    uint64_t output_bytes;                       /* of the whole output */
    bool output_truncated;                       /* head and tail do not cover the whole output */
    uint8_t output_digest[32];                   /* SHA-256 of the captured output; zero: none */
    /* Level 3, of a success: a valid list of values (state/rounds/values.h) of at most RUN_OUTPUTS_BYTES_MAX. An
     * attempt that ends with one of skip_exit_codes is reported as it is, or as a success: apply looks at `exit_code`.
     */
    struct bytes outputs;
    /* Never in a REPORT: the texts of the outputs that have a stub (state/sets/long_values.h), as a list of values. */
    struct bytes long_values;
    /* Level 3; all zero below it. A report with another `attachment` than the run's attachment.number is void, unless
     * it is FINISHED. REPORT_STARTED after an attach keeps the start time. */
    uint32_t attachment;
    uint32_t handle_version;
    struct bytes handle;    /* HANDLE: 1 to RUN_HANDLE_MAX bytes; the report is void otherwise */
    struct bytes cause;     /* FINISHED: at most RUN_CAUSE_MAX of a-z, 0-9 and _; anything else counts as none */
    bool is_output_lost;    /* FINISHED: the executor could not get all of the output */
    struct run_usage usage; /* FINISHED; a negative value counts as 0 */
    struct reported_warning warning; /* all zero below level 8: see report_fit_warning */
};
/* The bits of the last byte of a report's warning. HAS_ERROR_LINES: those two hashes follow. */
enum { REPORTED_IS_FILTERED = 1, REPORTED_HAS_ERROR_LINES = 2, REPORTED_FLAGS_END = 4 };
void report_encode(const struct run_report *items, uint32_t count, struct buffer *out);

struct cancel_run {
    struct id execution;
    enum reason reason; /* USER, REPLACED or JOB_DELETED */
};
void cancel_encode(const struct cancel_run *items, uint32_t count, struct buffer *out);

/* CLOSE: ends attempts whose (node, session) is over; the job's on_node_loss decides what follows, and a pinned run
 * ends with its node. With session 0 it ends waiting runs that have had `attempt` attempts and will not run:
 * NODE_LOSS: pinned to a node that was given up; CATCHUP_WINDOW: older than the job's window without a node (STALE
 * if apply finds it younger). Level 3: an attempt that can outlive its node is detached instead, and NOT_ATTACHED
 * with session 0 ends a detached run as lost. Level 10: an unclaimed attempt is released instead, and NODE_ABSENT has
 * no effect on any other. */
struct close_attempt {
    struct id execution;
    uint32_t attempt;
    uint64_t session;
    enum reason reason; /* NODE_RESTART, NODE_LOSS or NODE_ABSENT */
};
void close_encode(const struct close_attempt *items, uint32_t count, struct buffer *out);

void node_up_encode(const struct node_row *node, struct buffer *out);

/* SWEEP: retention. Walks `executions` from `from` on (zero: the oldest), reads at most SWEEP_EXAMINE_MAX rows, and
 * deletes at most SWEEP_DELETE_MAX: those older than `before_ms`, those beyond `per_job` of their job, and the
 * oldest while the table is larger than `max_bytes`. The result has the key to continue from. Also deletes dropped
 * ranges older than before_ms, and at most SWEEP_DELETE_MAX expired idempotency keys. With the field
 * COMMAND_FIELD_AUDIT also so many rows of `audit`. */
struct sweep {
    struct id from;
    int64_t before_ms;
    uint32_t per_job;   /* 0: no limit */
    uint64_t max_bytes; /* 0: no limit */
};
void sweep_encode(const struct sweep *command, struct buffer *out);
void sweep_add_audit(struct buffer *command, int64_t before_ms); /* level 2 */
/* Level 3, after sweep_add_audit: `before_ms` spares the newest `count` runs of each existing job, and its newest
 * success and failure. */
void sweep_add_kept(struct buffer *command, uint32_t count);
/* Level 3, after the other fields: deletes the oldest days of trends while they have more than `max_bytes`. Days beyond
 * TRENDS_DAYS_MAX go without it. */
void sweep_add_trends(struct buffer *command, uint64_t max_bytes);

/* RESTORE: the first command on a state that was loaded to found a new cluster. Afterwards no due time up to now gets a
 * run (unless keep_marks), no run is open, and no node has a session. It publishes no changes. */
enum { RESTORE_DIGEST_SIZE = 32 };
struct restore {
    struct id cluster;                   /* the snapshot's cluster */
    uint8_t digest[RESTORE_DIGEST_SIZE]; /* of the snapshot file, so that it is not restored twice */
    bool keep_marks;
    /* Wall-clock times. With them the command first raises the state to feature level 3, which the only member of a
     * new cluster may do. restored_ms 0: without them. */
    int64_t snapshot_ms, restored_ms;
    /* With the times: calls that are due become failed calls. No log has this command, so it needs no level. */
    bool holds_calls;
};
void restore_encode(const struct restore *command, struct buffer *out);

/* NODE_GONE: deletes the row of a node that is no member any more and has no open run. STALE: the row has another
 * session. */
struct node_gone {
    char name[NODE_TEXT_SIZE];
    uint64_t session;
};
void node_gone_encode(const struct node_gone *command, struct buffer *out);

/* DRAIN: marks the member with this raft id as leaving: it leaves once its runs have ended. `is_leaving` false:
 * removes the mark. No effect if the mark is as wanted. TOO_MANY: COMMAND_NODES_MAX members are leaving.
 *
 * With a name (only at feature level 2) the state also records that a node of that name was removed, or, with
 * `is_leaving` false, deletes that record. Such a command may have no raft id; then it only changes the record. */
struct drain {
    uint64_t node; /* 0: none */
    bool is_leaving;
    char name[NODE_TEXT_SIZE]; /* "": none */
};
/* Format 1; format 2 if it has a name. */
void drain_encode(const struct drain *command, struct buffer *out);

/* FEATURE_LEVEL: all members support the level, and it is in force from this entry on. STALE: this or a later level
 * is in force already. */
void feature_level_encode(uint32_t level, struct buffer *out);

/* REWIND: the wall clock was set back, and marks that are ahead of it move back. Compare-and-set as for DECIDE: an
 * item whose job or mark has changed is void. The due times after the new mark are undecided again; dropped ranges with
 * such due times are shortened or deleted. An empty list ends the correction: no mark is ahead because of this clock
 * change any more, and clock_behind_ms (state.h) gets the value of this command. */
struct rewind {
    uint64_t serial;
    uint32_t job_version;
    int64_t from_mark_ms, to_mark_ms;
    int64_t anchor_ms; /* new anchor of @every if it is earlier than the job's; INT64_MAX: unchanged */
};
void rewind_encode(const struct rewind *items, uint32_t count, struct buffer *out);

/* --- feature level 2; the encoders write format 2 --- */

/* RESOURCE_PUT, RESOURCE_DELETE: calendars, locks, pauses, tokens, variables, sessions. VERSION_MISMATCH, NOT_FOUND,
 * EXISTS, TOO_MANY, CONFLICT (a job names it). The result has the new version. */
enum { RESOURCE_VERSION_NONE = -1 }; /* there may be none yet */
struct resource_put {
    enum resource_kind kind;
    char name[JOB_NAME_TEXT_SIZE];
    int64_t expected_version; /* 0: any, or none */
    struct bytes document;    /* empty: RESOURCE_DELETE */
};
void resource_put_encode(const struct resource_put *command, struct buffer *out);

/* FOLLOW: looks at the dependents of jobs that ended (events DEPENDENTS), FOLLOW_LINKS_MAX links in all. A finished
 * event is deleted; the others continue with the next FOLLOW. Events of other kinds are deleted at once. */
enum { FOLLOW_LINKS_MAX = 512 };
void follow_encode(const struct event_key *events, uint32_t count, struct buffer *out);
/* Level 3: for each event, the times of its `source` after its scheduled time. Joins across rounds need them. */
void follow_add_times(struct buffer *command, const struct source_times *times, uint32_t count);

/* NOTE: an event of a run or a job that depends on the leader's clock. STALE: it ended, or was noted. */
struct note {
    enum job_event kind; /* RUNNING_TOO_LONG, SILENT */
    uint64_t serial;
    struct id execution; /* RUNNING_TOO_LONG. Level 5: zero asks whether a run blocks the job */
};
void note_encode(const struct note *items, uint32_t count, struct buffer *out);

/* BACKFILL: begins one, gives it runs, or ends it. A step is a compare-and-set on the cursor. */
enum backfill_step { BACKFILL_BEGIN = 1, BACKFILL_GO_ON = 2, BACKFILL_END = 3, BACKFILL_RESUME = 4 /* level 5 */ };
struct backfill_due_time {
    struct id execution;
    int64_t scheduled_ms;
    uint8_t home; /* placement `all`: 1 + index of the run's node; 0: none */
};
struct backfill {
    enum backfill_step step;
    struct id job, id;
    struct backfill_row row; /* BEGIN: all of it. GO_ON: cursor and position after the due times */
    int64_t from_cursor_ms;  /* GO_ON */
    uint32_t due_time_count, node_count;
    const struct backfill_due_time *due_times;
    const struct placement_node *nodes; /* for `home` */
};
void backfill_encode(const struct backfill *command, struct buffer *out);

/* PING: a job that runs elsewhere reports. */
enum ping_kind { PING_START = 1, PING_SUCCESS = 2, PING_FAILED = 3, PING_LOG = 4 };
struct ping {
    uint64_t serial;
    enum ping_kind kind;
    int32_t exit_code;     /* -1: none */
    int64_t due_time_ms;   /* the job's next due time, if it is so close that this ping counts for it; 0: it is not */
    struct id execution;   /* of the run that it makes, where none is open */
    struct bytes output;   /* the beginning of the request's body, at most PING_OUTPUT_MAX bytes */
    uint64_t output_bytes; /* of the whole body */
    /* Level 3: */
    struct bytes tail; /* the end of the body, if `output` cannot hold it; at most PING_OUTPUT_MAX bytes */
    int64_t rid;       /* hash of the id that the sender gives its run; 0: none */
    /* Level 9, only with PING_SUCCESS: the body breaks the job's `expect`, so the run fails with this error. It is a
     * text of at most RUN_ERROR_MAX bytes. */
    struct bytes broken_expectation;
};
enum { PING_HAS_BROKEN_EXPECTATION = 0x80 }; /* in the byte of the kind: that text follows output_bytes as a blob */
void ping_encode(const struct ping *command, struct buffer *out);

/* PING_KEY: replaces the key of a job's ping_url. The job keeps its version. NOT_FOUND, VERSION_MISMATCH; CONFLICT:
 * another job has the key. */
struct ping_key {
    uint64_t serial;
    uint32_t expected_version;
    char key[PING_KEY_MAX + 1];
};
void ping_key_encode(const struct ping_key *command, struct buffer *out);

/* PING_EXTEND: runs wait longer for their ping, because the cluster took none for a while. An item is void if its run
 * has ended, has started since, or waits that long already. */
struct ping_extension {
    struct id execution;
    uint32_t attempt;
    int64_t until_ms; /* a stamp */
};
void ping_extend_encode(const struct ping_extension *items, uint32_t count, struct buffer *out);

/* STRIKE: runs of these jobs crashed the plugin of their executor. JOB_STRIKES_MAX crashes quarantine a job, and
 * PLUGIN_JOBS_MAX such jobs the version of the plugin. STALE: the crash has counted, or the job is quarantined. */
struct strike {
    struct id crash; /* random: a command that comes twice counts once */
    char executor[STRIKE_EXECUTOR_SIZE], version[STRIKE_VERSION_SIZE], function[STRIKE_FUNCTION_SIZE];
    char node[NODE_TEXT_SIZE];
    bool ends_node; /* the plugin ran in the daemon, so the node ended with it */
    uint32_t job_count;
    const uint64_t *jobs; /* serials */
};
/* From level 9 on, such a crash is no strike: it only makes the jobs suspects (node/runner/strikes.h). */
static inline bool strike_has_several_suspects(const struct strike *strike)
{
    return strike->job_count > 1 && !strike->ends_node;
}
void strike_encode(const struct strike *command, struct buffer *out);
/* RELEASE: ends the quarantine of all versions of the executor's plugin. NOT_FOUND: there is none. */
void release_encode(const char *executor, struct buffer *out);

/* --- feature level 3 --- */

/* OWE: makes events for one notifier, about the present state of a job. STALE: the job has changed, or a message about
 * it is being sent. */
struct owed {
    uint64_t notifier, serial; /* level 4: the notifier 0 asks for the reminder that the job's summary owes */
    uint32_t events; /* a bit for each enum job_event; 0: the alert is over, and the notifier does not report that */
};
void owe_encode(const struct owed *items, uint32_t count, struct buffer *out);

/* HOLD: why the leader cannot schedule or place a job. STALE: the job is gone, or this is known. */
struct hold {
    uint64_t serial;
    char why[ERROR_TEXT_SIZE]; /* "": it can */
};
void hold_encode(const struct hold *items, uint32_t count, struct buffer *out);

void noop_encode(struct buffer *out);

#endif
