/* What feature level 2 brought to jobs and runs: rules of a job, counters, and resources with a name. All of it is in
 * tagged fields; a job that uses none of it has the rows of level 1. */
#ifndef CHRONOS_STATE_ROWS_RULES_H
#define CHRONOS_STATE_ROWS_RULES_H

#include "lib/base/buffer.h"
#include "lib/base/error.h"
#include "lib/base/id.h"
#include "lib/base/limits.h"
#include "lib/schedule/move_marks.h"
#include "state/rows/events.h"

/* Notifiers are jobs, whose names users can't give: runs, retries and history come with that. */
#define NOTIFIER_PREFIX "notifier:"
/* The job of the scheduled backups (node/backup/job.h), which no user can change. */
#define BACKUP_JOB "chronos:backup"

/* What follows the job's last due time or run. */
enum after_last { AFTER_LAST_DISABLE, AFTER_LAST_DELETE, AFTER_LAST_DELETE_ON_SUCCESS /* level 3 */ };

enum { JOB_USER_SIZE = 64 };

/* A value of `failover_after` (state/homes/failover.h). 0s is a value too, so it needs a flag. */
struct failover_after {
    int64_t is_set, ms;
};
enum { FAILOVER_NEVER = -1 }; /* level 8, as `ms` of a job */
static inline bool failover_is_never(struct failover_after value)
{
    return value.is_set != 0 && value.ms == FAILOVER_NEVER;
}

/* Level 10: whose time zone a step uses (state/rounds/zone.h). Numbers are on disk. */
enum step_zone { STEP_ZONE_UNSTATED, STEP_ZONE_OF_ROUND, STEP_ZONE_OWN };

/* Part of struct job_spec. 0 or empty: not used. Lists (members.h) are borrowed from the row. */
struct job_rules {
    int64_t start_ms, end_ms;   /* due times lie in [start, end) */
    int64_t max_runs;           /* the job is disabled after so many scheduled runs */
    int64_t disable_on_failure; /* ... after so many failed runs in a row */
    int64_t deletes_after_last; /* enum after_last */
    int64_t jitter_ms;
    int64_t warn_after_ms, max_silence_ms; /* events running_too_long, silent */
    int64_t ping_grace_ms;                 /* the job runs elsewhere and reports by HTTP */
    int64_t depends_count, depends_any;    /* jobs in depends_on; 1: any of them starts a run */
    int64_t is_cleanup, has_not_failed;    /* level 4: 1: one of them has `on: always`; `on: not_failed` */
    struct bytes exclude, only;            /* calendars */
    struct bytes locks;
    struct bytes notify;    /* notifiers */
    struct bytes ping_key;  /* one text: the secret part of ping_url or hook_url */
    struct bytes variables; /* that its config names */
    int64_t ping_every_ms;  /* level 3: the schedule is "@every" this long, and each ping moves its anchor */
    /* Level 3, of a job on hosts. Its spec has PLACEMENT_ANY, and `node_tags` are those that a host must have. */
    struct bytes hosts; /* patterns of names (state/hosts/match.h); empty: the job runs on nodes */
    struct bytes
        hosts_for;        /* "key=value": tags of the scope that the hosts must serve; empty: an administrator's job */
    int64_t on_all_hosts; /* 1: `all` */
    int64_t wait_for_absent_ms; /* 0: no wait, so the writer fills in ROLLOUT_WAIT_FOR_ABSENT_MS; also without `all` */
    int64_t at_once, at_once_percent; /* at most one of the two, as with stop_after; these count only with `all` */
    int64_t stop_after, stop_after_percent;
    int64_t first, spread_ms;
    int64_t reboots, wait_between_ms; /* level 4 */
    int64_t is_autonomous;            /* 1: the agents decide its due times (state/copies/rows.h) */
    struct bytes cron_entry;          /* one text: the id of the entry that it has adopted; empty: none */
    int64_t watched; /* level 4, of a watched job (state/watched/watched.h): a hash of user and command, never 0 */
    /* Level 3, of pipelines and calls. The declarations of parameters are in the document. */
    struct bytes params;        /* values (values.h): the defaults */
    struct bytes param_names;   /* texts: all parameters that it declares, also those without a default */
    struct bytes outputs;       /* texts: the outputs that it declares */
    struct bytes value_uses;    /* texts: what its config refers to: "NAME" of a parameter, "JOBID.NAME" of an output */
    struct bytes optional_uses; /* level 4, texts: those of value_uses that have a default in each reference */
    struct bytes skip_exit_codes; /* a byte for each, ascending */
    int64_t approval_role;        /* the weakest enum role that may approve; 0: runs need no approval */
    int64_t approval_timeout_ms;  /* 0: a run waits without limit */
    int64_t approval_others_only; /* 1: not the person who triggered the round */
    int64_t calls_group_rate, calls_group_period_ms; /* each group starts at most so many calls in this time */
    int64_t calls_group_max_concurrent;
    int64_t calls_dependents; /* level 4: 1: the run of a call starts the jobs below */
    int64_t has_hook;         /* level 4: 1: requests to its hook_url make calls */
    int64_t hook_in_order;    /* level 5: 1: HOOK_GROUP runs one call at a time */
    struct bytes hook_scope;  /* of the token that wrote the hook: name_prefix, NUL, tags; empty: all jobs */
    int64_t deadline; /* above 0: ms after the due time; below 0: a time of day, see state/deadlines/deadlines.h */
    int64_t every_run_counts;    /* level 4: 1: no due time is covered by another */
    int64_t one_round_at_a_time; /* level 5: 1: see state/rounds/apply/turn.h */
    int64_t trial_of; /* level 5: serial of the saved job whose lock this trial shares (state/trials/trials.h) */
    /* Level 4, `each` (state/sets/sets.h). The plan of a rollout has only the count. */
    int64_t set_count;
    struct bytes sets;
    struct bytes set_names; /* texts: the parameters that tell the sets apart */
    /* Of a notifier: */
    int64_t tells;                      /* a bit for each enum job_event */
    int64_t tells_repeats;              /* 1: of each failure, not only of the first in a row */
    int64_t group_wait_ms;              /* events that come within it form one message */
    int64_t tells_output;               /* 1: messages have the last lines of output */
    int64_t skips_empty;                /* level 6: 1: no `success` for a run without output */
    struct bytes tells_of;              /* tags that a job must have, "key=value"; empty: of every job */
    int64_t report_days, report_minute; /* level 5: 1 or 7 days between reports; the local minute of the day */
    /* Level 5, of a notifier or a job (state/health/threshold.h): */
    int64_t notify_after_failures, notify_after_ms;
    /* Level 7, of a command on nodes (state/consent/consent.h): */
    char user[JOB_USER_SIZE];  /* that its config names */
    int64_t had_consent;       /* 1: the node that saved that user had the consent */
    int64_t has_left_sandbox;  /* 1: it has run outside the sandbox */
    struct bytes sandboxed_on; /* texts: the nodes on which its runs of `placement: all` have never left it */
    /* Level 7, one text, only in JOB_PUT: the home for a job that has none (state/homes/homes.h). */
    struct bytes first_home;

    struct failover_after failover_after; /* level 7 */
    int64_t stays_by_default; /* level 8: 1: the command or its user is from that level on (state/homes/staying.h) */

    /* Level 9 (state/sets/items.h): */
    int64_t fans_out;            /* 1: a step with `each`. It has no `sets`, but one of the next two */
    struct bytes list_output;    /* one text: "JOBID.NAME" of the output that has its items */
    struct bytes list;           /* its literal items, in the form of `sets` */
    int64_t gathers;             /* 1: `gather` */
    int64_t on_excluded;         /* level 9: enum on_excluded */
    int64_t program;             /* level 9: enum program_kind of its executor (state/homes/programs.h) */
    int64_t step_zone;           /* level 10: enum step_zone */
    int64_t awaited_count;       /* level 10, `start_when: both`: in place of depends_count (state/rounds/awaited.h) */
    int64_t retention_ms;        /* level 10: state/retention/own.h */
    int64_t only_new, settle_ms; /* level 10: state/new_items/new_items.h */
};
bool job_rules_are_used(const struct job_rules *rules);
/* Whether the job's runs need locks or the turn of their round. The leader gives both to the oldest run first. */
static inline bool job_rules_have_gate(const struct job_rules *rules)
{
    return rules->locks.size > 0 || rules->one_round_at_a_time != 0;
}
static inline bool job_rules_have_calendars(const struct job_rules *rules)
{
    return rules->exclude.size + rules->only.size > 0;
}
/* Whether `concurrency` counts within each set of values, and max_concurrent limits all of them together. */
static inline bool job_runs_sets(const struct job_rules *rules)
{
    return rules->set_count > 0 || rules->fans_out != 0;
}
/* `tells`, completed for level 3: `recovered` brings `deleted`. A notifier of level 2, which lacks the bit of
 * `deleted`, gets `held` if it has all events of that level. */
int64_t notifier_events(const struct job_rules *rules);

/* Why a job is disabled. */
#define DISABLED_TABLE(X)                                                                                              \
    X(NONE, "")                                                                                                        \
    X(USER, "user")                                                                                                    \
    X(ENDED, "ended")                                                                                                  \
    X(MAX_RUNS, "max_runs") X(FAILURES, "failures") X(QUARANTINED, "quarantined") X(RETIRED, "retired")
#define X(symbol, text) DISABLED_##symbol,
enum disabled_reason { DISABLED_TABLE(X) DISABLED_COUNT };
#undef X
const char *disabled_reason_name(enum disabled_reason reason);

/* Level 3: the approval of a run. The rules are those of the job when the run was created. */
enum approval_state { APPROVAL_NONE, APPROVAL_WAITING, APPROVAL_APPROVED, APPROVAL_REFUSED, APPROVAL_TIMED_OUT };
struct run_approval {
    int64_t state;
    int64_t role, others_only;      /* as in job_rules */
    int64_t is_forced;              /* 1: once approved, it ignores the overlap policy */
    int64_t expires_ms, decided_ms; /* wall clock; 0: none */
    struct bytes askers;            /* texts: who triggered, resumed or replayed its round */
    struct bytes by, comment;       /* one text each; empty: none */
    struct bytes inputs;            /* level 4: state/runs/inputs.h; empty: the run has no record */
};

/* Level 4: parameters that a row does not store whole, because its round has most of them (state/rounds/shared.h). */
struct shared_params {
    int64_t number;   /* of the round's list; 0: the row has all its values */
    struct bytes own; /* the values that this list lacks, or has with another text */
    int64_t key;      /* of an open run: values_key of all of them */
};

/* Level 3: an attempt that can outlive its node. The end of the attempt clears all of it. */
struct run_attachment {
    struct bytes handle; /* at most RUN_HANDLE_MAX bytes; empty: none, so the attempt has done nothing */
    int64_t handle_version;
    int64_t number;           /* how often the attempt was given to a node again */
    int64_t detached_ms;      /* stamp since when no node watches it; REPORT_STARTED makes it 0 again */
    struct bytes waiting_for; /* one text; empty: none */
};

/* Level 7: whether the parents of a step start it at least every five minutes. */
enum step_frequency { FREQUENCY_UNKNOWN, FREQUENCY_HIGH, FREQUENCY_LOW };

/* Level 7: a run that waits for a machine (state/homes/failover.h). */
struct run_wait {
    struct bytes node;   /* two texts: the node and why it is absent; empty: the run waits for none */
    int64_t until_ms;    /* wall clock: when the run moves or is left out; 0: it waits until the node returns */
    int64_t frequency;   /* enum step_frequency; unknown unless the run is a step with a command */
    int64_t takes_turns; /* 1: its due time has waited, so it does not start beside another such run */
};

/* Level 7: what holds for the newest attempt of a command while its node is silent (state/runs/leases.h). */
struct run_lease {
    int64_t extra_ms;        /* it may run so much longer than the lease of its node */
    int64_t wait_ms;         /* for how long the run waits for that node */
    int64_t restart_wait_ms; /* the same after an announced restart, if that is longer; otherwise 0 */
    int64_t standing;        /* enum lease_standing */
};

/* Level 9: a run whose start the hours of a calendar hold back (state/runs/excluded_hours.h). */
struct run_hours {
    int64_t waits;     /* run_pending_starts when the leader last wrote this; 0: the run is not held */
    int64_t until_ms;  /* wall clock: the end of the newest hold; INT64_MAX: it has none */
    int64_t is_lifted; /* 1: a person has asked for the next attempt, so no hours hold the run */
};

/* Level 10: the wait of a due time for the parents of its job (state/rounds/awaited.h). Numbers are on disk. */
enum parent_wait {
    PARENT_WAIT_NONE,
    PARENT_WAIT_PENDING, /* a parent has not ended yet */
    PARENT_WAIT_BLOCKED, /* a parent has ended in another way than asked, so the job has a problem */
    PARENT_WAIT_OVER,
    PARENT_WAIT_SUPERSEDED, /* a newer due time does its work */
    PARENT_WAIT_REPLACED,   /* a trigger has done its work */
};

/* Part of struct open_run. */
struct run_extras {
    int64_t no_dependents; /* 1: its end starts no dependent run */
    int64_t on_full_disk;  /* level 8: state/scheduler/nodes/full_disk.h */
    int64_t is_warned;     /* WARNED_...: running_too_long was reported */
    int64_t siblings;      /* `placement: all`: enum run_status of the due time's runs that have ended; 0: none */
    struct bytes locks;    /* texts: that it holds, from its assignment to the end of the attempt */
    struct bytes backfill; /* 16 bytes: id of the backfill that it belongs to */
    struct bytes parents;  /* ids of the runs that started it, 16 bytes each */
    struct bytes refused;  /* level 7, of a notification, one text: the nodes whose attempt was refused for good */
    struct bytes context;  /* of a notification: a JSON object of texts */
    /* Of a job that reports by HTTP: what came with its pings so far, and the size of all of it. */
    struct bytes reported;
    int64_t reported_bytes;
    struct bytes reported_tail; /* level 3: the end of what came, if `reported` cannot hold it */
    int64_t ping_rid;           /* level 3: see struct ping */
    struct bytes link;          /* RUN_LINK_SIZE bytes: the span of the request that asked for the run */
    /* Feature level 3: */
    struct id round;           /* zero, or its own id: the run begins its round */
    int64_t round_flags;       /* rounds.h; those that follow from the trigger are left out */
    int64_t step_key;          /* level 4: a newer step with this hash of values and outputs supersedes it; 0: none */
    struct bytes alerts;       /* of a notification: serials of the jobs that it is about, 8 bytes each */
    int64_t fencing_number;    /* of the newest attempt; 0: it got no lock */
    int64_t on_hosts;          /* ON_...: it has a rollout (state/hosts/rollout.h), and never a node; 0: on a node */
    struct bytes host;         /* ON_ONE_HOST: one text: the host of its newest attempt, or the one that it waits for */
    struct bytes host_counts;  /* ON_ALL_HOSTS: a u32 for each status of a host run, then `paused` and `stopped` */
    struct bytes only_hosts;   /* level 4, texts: patterns that its hosts must match besides; empty: none */
    int64_t lacks_values;      /* level 4: 1: a restore has lost its parameters and config (state/restore/strays.h) */
    struct bytes call;         /* of a call: two texts, its key and its group */
    struct id call_id;         /* the same for all runs of the call */
    int64_t call_losses;       /* earlier runs of the call that were lost */
    int64_t is_call_withdrawn; /* level 4: 1: its call was deleted or replaced, so it gets no further attempt */
    int64_t is_bound;          /* level 6: 1: no other node may take its newest attempt (state/runs/binding.h) */
    struct bytes parent_node;  /* level 6, one text: the node that has the files of its parent (state/homes/homes.h) */
    struct bytes absent_nodes; /* level 6: as in struct placement_note */
    int64_t program;           /* level 9: job_program_kind of its job when it got its version */
    struct run_wait wait;
    struct run_approval approval;
    /* Values (values.h). Whoever calls begin_run sets the given ones, and that adds those of the round and the job. */
    struct bytes params;
    struct shared_params shared;
    struct bytes triggered_by; /* one text: who asked for this very run; empty: nobody, or not known */
    struct run_attachment attachment;
    struct run_lease lease;
    int64_t moved_from_ms; /* level 9: the time from which `on_excluded` has moved its due time; 0: none */
    struct run_hours hours;
    int64_t claim;          /* level 10: enum claim of its newest attempt (state/runs/claims.h) */
    int64_t parent_wait;    /* level 10: enum parent_wait */
    int64_t awaited_parent; /* the serial of the parent that it waits for; 0: none, or not known yet */
    struct bytes causes;    /* only inside the codec: `cause` and `is_output_lost` of the run's history */
    struct bytes usages;    /* likewise: `output_bytes` and `usage` */
};
enum { ON_ONE_HOST = 1, ON_ALL_HOSTS = 2 };
enum { WARNED_AT_LEVEL_2 = 1, WARNED_AS_SLOW = 2 /* it counts in the job's row of `health` */ };
enum { RUN_LINK_SIZE = 16 + 8 + 1 }; /* trace id, span id, flags of W3C trace context */
bool run_extras_are_used(const struct run_extras *extras);

enum { ENDED_RIDS_KEPT = 4 };
/* Table `tallies`, key = serial: counters of jobs that have rules which need them. */
struct job_tally {
    int64_t runs;                 /* towards max_runs */
    int64_t counted_due_time_ms;  /* the newest of them: a run on each node counts once */
    int64_t failures;             /* towards disable_on_failure */
    int64_t collected;            /* parents that have ended as asked since the last start */
    int64_t round;                /* of collecting; rows of `links` with another one are not collected */
    int64_t reported_due_time_ms; /* a ping came before this due time, and its run exists already; 0: none */
    int64_t since_ms;             /* stamp of the newest work, or since when work is waited for: event silent */
    int64_t is_silent;            /* 1: `silent` was reported, and no run has done work since */
    int64_t last_ping_ms;         /* stamp of the newest ping that ended a run */
    int64_t last_ping;            /* and what it said: 1000 * enum ping_kind + 1 + exit code */
    /* Level 3: the scheduled time of the run that it ended, and hashes of rid and result of the newest pings that had a
     * rid and ended a run, the newest first. */
    int64_t last_ping_due_time_ms;
    int64_t ended_rids[ENDED_RIDS_KEPT];
    /* Feature level 3, of a join: */
    int64_t has_waited;                /* 1: the present collection has waited for a nearer run */
    int64_t blocked_round, blocked_ms; /* the newest `round`, if the join was skipped in it, and for which time */
    /* ... and of a job with dependents: the time of its newest round, and that round if it has no success in it */
    int64_t newest_round_ms;
    struct id broken_round;
    int64_t judged_due_ms; /* level 4: the newest due time of sets that has counted for `failures` */
    /* Level 5, of a job with `one_round_at_a_time`: */
    struct id turn_round;    /* the round that has the turn; zero: none */
    int64_t last_round_ms;   /* how long the newest successful round took; 0: unknown */
    struct move_marks moves; /* level 9, of a job with `on_excluded` */
    /* Level 9, of a step with `each`: */
    struct id newest_list; /* the round that has its newest list; zero: it has had none */
    int64_t item_count;    /* of that list */
};
void tally_empty_collection(struct job_tally *tally);

/* Table `resources`, key = u8 kind, name. Numbers are on disk: append only. */
#define RESOURCE_TABLE(X)                                                                                              \
    X(CALENDAR, "calendar")                                                                                            \
    X(LOCK, "lock")                                                                                                    \
    X(NOTIFIER, "notifier")                                                                                            \
    X(PAUSE, "pause")                                                                                                  \
    X(TOKEN, "token")                                                                                                  \
    X(VARIABLE, "variable")                                                                                            \
    X(SESSION, "session")                                                                                              \
    X(SIGN_IN_KEY, "sign_in_key")                                                                                      \
    X(TEAM, "team") /* level 3, as the next one */                                                                     \
    X(DELETED_JOB, "deleted_job")                                                                                      \
    X(MUTE, "mute") /* level 5 */
#define X(symbol, text) RESOURCE_##symbol,
enum resource_kind { RESOURCE_TABLE(X) RESOURCE_KIND_COUNT };
#undef X
const char *resource_kind_name(enum resource_kind kind);
#define PAUSE_ID_PREFIX "pause_" /* the name of a pause is its id */
struct resource_row {
    int64_t version; /* each accepted change adds 1 */
    int64_t created_ms, updated_ms;
    struct bytes updated_by; /* a text; empty: authentication was off */
    struct bytes document;   /* JSON object, as it was sent, normalised; borrowed */
};
/* A key that is none of these: false. */
bool resource_key_read(struct bytes key, enum resource_kind *ret_kind, char ret_name[JOB_NAME_MAX + 1]);

/* The rows of parents_table, children_table and the other indexes of references in `links`. */
enum { PING_KEY_MAX = 64 };
enum link_on { LINK_ON_SUCCESS = 1, LINK_ON_FAILED, LINK_ON_ANY, /* level 4: */ LINK_ON_ALWAYS, LINK_ON_NOT_FAILED };
/* The word for `on`. */
const char *link_on_name(enum link_on on);
/* Whether a link starts its job after a run that has succeeded, or failed. */
bool link_follows(enum link_on on, bool is_success);
/* How a job ended in a round. */
struct step_end {
    int64_t status, reason; /* enum run_status, PENDING: it has not; enum reason */
    int64_t is_planned;     /* 1: SKIPPED by a calendar or by `on`, its own or that of a job above it */
    int64_t culprit, cause; /* without a success: serial of the job at which the trouble began, and its reason */
};
/* The due time of a job after a given one, and the time between its due times. 0: it has none. */
struct source_times {
    int64_t next_ms, period_ms;
};
struct link_row {
    int64_t on;             /* PARENT: enum link_on; PING: a serial */
    int64_t round;          /* PARENT: that of job_tally in which the parent ended as asked */
    struct bytes execution; /* and its run */
    /* Feature level 3, where any end is collected: members of its step (rounds.h), and the times of `source`. */
    struct step_end end;
    struct id of_round;
    int64_t scheduled_ms, source;
    struct source_times times;
    int64_t stands_for_ms; /* level 8, of a triggered end: see state/rounds/triggered.h; 0: it is another end */
};

/* Table `events`, key = index of the entry, number within it: what follows from something that happened, until the
 * leader has done it. */
struct event_key {
    uint8_t bytes[12];
};
struct event_key event_key(uint64_t index, uint32_t number);
struct event_row {
    int64_t kind; /* enum job_event */
    int64_t serial;
    int64_t at_ms;
    int64_t status, reason, scheduled_ms, attempts; /* of the run */
    int64_t count;                                  /* MISSED: due times; LAST: the job's version */
    int64_t cursor;                                 /* DEPENDENTS: serial of the dependent that was looked at last */
    struct bytes job_name, error;                   /* texts */
    struct bytes executions;                        /* 16 bytes each: the run, or those that START a run */
    struct bytes told;                              /* texts: notifiers that have sent it */
    int64_t is_repeat; /* FAILED: 1: an earlier one since the newest success was reported */
    /* Feature level 3. DEPENDENTS and START name their step; START with a `reason` asks for a skipped run. */
    struct id round;
    int64_t source;     /* DEPENDENTS: as in struct step_row; `count` has the step's `results` */
    struct id job;      /* of a message; of a START: a resume asks for this run */
    int64_t notifier;   /* serial of the one notifier that owes it; 0: it is for all */
    struct bytes nodes; /* one text: those that failed (health.h) */
    /* Feature level 4: */
    struct id problem;       /* that it is about; zero: none */
    struct bytes about;      /* one text: problem_about; empty: nothing to tell apart */
    int64_t closes, remains; /* RECOVERED: the troubles that have ended, and those that have not */
    int64_t not_repeated;    /* RECOVERED: earlier due times that the success covers */
    int64_t streak;          /* level 5, FAILED: see problem_streak */
    /* Feature level 8, WARNING, as in struct run_warning: */
    struct bytes warning_id; /* one text */
    int64_t output_group;
    int64_t alert_kind; /* level 9 */
    /* Feature level 10, FAILED, as in struct failure (state/problems/apply/failures.h): */
    struct bytes error_lines;  /* one text; empty: none */
    struct bytes fingerprints; /* those that no message has had */
    int64_t failure_list, is_different;
    int64_t is_digest;                 /* 1: notifiers with `repeat` have got its failures already */
    int64_t failed_items, total_items; /* not 0: it is about no single run, but counts the items or sets of its job */
};

/* Table `backfills`. */
struct backfill_row {
    struct bytes job; /* its id */
    int64_t from_ms, to_ms, created_ms;
    int64_t parallel, total; /* due times */
    int64_t cursor_ms;       /* every due time up to it has its run */
    int64_t position;        /* how many due times that is */
    int64_t active, ended, failed;
    int64_t no_dependents; /* 1: the end of a run starts no dependent run */
    int64_t most_active;   /* open runs of the job at which it waits: max_concurrent; 0: no limit */
    struct bytes
        left_out; /* a bit for each due time of the schedule, from the lowest bit of the first byte: it gets no run */
    /* Feature level 3: a restore has ended it at this time; 0: it is running. */
    int64_t stopped_ms;
    int64_t resume_ms;      /* then: the runs of all earlier due times had ended in the snapshot */
    int64_t with_done;      /* level 3: 1: it repeats what a host has reported as a success */
    struct bytes params;    /* level 3: values (values.h) that each of its runs is given */
    struct bytes asked_by;  /* level 3: one text: who began it; empty: not known */
    struct bytes schedule;  /* level 5: an encoded job_spec with its due times; empty: they are those of the job */
    int64_t set_runs;       /* level 4, of a job with sets: the runs of all its due times */
    struct bytes done_sets; /* level 4: see sets_done_have */
    struct bytes joined;    /* level 4, of a join: its `total` runs (state/rounds/joined.h); empty: it has a schedule */
    /* Level 9, of a job with `on_excluded`: its `total` due times (state/runs/backfill_times.h), so that no edit of a
     * calendar moves them. */
    struct bytes times;
    /* Level 10: it is the job's backfill with this number. It does not begin if another one has taken the number since
     * its due times were chosen. 0: unknown. */
    int64_t number;
};

/* job_strikes_table and plugin_strikes_table: crashes of executors, and the quarantined jobs and plugins. */
enum {
    STRIKE_EXECUTOR_SIZE = 64, /* with the NUL, as the next two */
    STRIKE_VERSION_SIZE = 64,  /* a longer version is cut */
    STRIKE_FUNCTION_SIZE = 32
};
#define STRIKE_WINDOW_MS (INT64_C(3600000) * STRIKE_HOURS)
struct strike_row {
    int64_t at_ms;     /* of the newest strike; level 9: or of a later crash with several suspects */
    int64_t stamp_ms;  /* JOB: of the newest strike, as a stamp */
    int64_t ends_node; /* JOB: 1: the newest crash ended its node, because the plugin ran in the daemon */
    struct bytes executor, version, function; /* JOB: texts: what crashed last */
    struct bytes nodes;                       /* JOB: texts: where, one for each strike */
    struct bytes crashes;                     /* JOB: ids, 16 bytes each, one for each strike */
    struct bytes jobs;                        /* PLUGIN: serials of the jobs that it quarantined, 8 bytes each */
};
/* The job, or the version of the plugin, is quarantined. */
bool strike_row_quarantines(const struct strike_row *row);
/* Appends: its executor "ftp" 1.2 crashed in start() on chronos-1, then on chronos-2 (or: on chronos-1 twice) */
void strike_row_describe(const struct strike_row *row, struct buffer *out);

#endif
