/* The rules that entries of an old feature level do not follow. Each has the value of its first level, and its comment
 * says what happens below that level. Only apply, and the readers that it calls, ask for a rule up to LEVEL_FLOOR.
 *
 * An entry of a released level must keep its result for ever (tests/replay/). So add a rule, with the level that is not
 * released, only when an existing command changes its result. A new command, field or table needs no rule, because no
 * old entry can contain it: the node that proposes it checks the level. */
#ifndef CHRONOS_STATE_POLICY_OLD_RULES_H
#define CHRONOS_STATE_POLICY_OLD_RULES_H

#include "state/policy/policy.h"

enum rule {
    RULE_TAGGED_ROWS = 2,     /* rows have no tagged fields: no author, overrides or times for metrics */
    RULE_JOB_RULES = 2,       /* jobs have no locks, limits, dependencies, events or strikes */
    RULE_LATE_TIMES_WAIT = 2, /* `forbid` skips a due time behind any open run, also if it was only decided late */
    RULE_FINAL_LOSS = 2,      /* a lost attempt is repeated even if its executor forbids that */

    RULE_ROUNDS = 3,         /* each run counts for its job and starts its dependents by itself */
    RULE_HEALTH = 3,         /* no rows of health and alerts; each event is a message */
    RULE_HOSTS = 3,          /* no hosts, copies or results of agents */
    RULE_CALLS = 3,          /* no calls */
    RULE_APPROVAL = 3,       /* no run waits for a person */
    RULE_TRENDS = 3,         /* no trends and no notes about unusual runs */
    RULE_TEAMS = 3,          /* no teams, no limits of pauses by owner, and no check of a command's token */
    RULE_NAMES_FOLLOW = 3,   /* pauses and retention forget a job that is renamed or deleted */
    RULE_DISABLE_SKIPS = 3,  /* runs that wait still start after a person disables their job */
    RULE_ATTEMPT_FACTS = 3,  /* an attempt has no cause, usage, handle or wait, and no skip_exit_codes */
    RULE_PING_HISTORY = 3,   /* a ping has no key of its own, keeps only its head, and repeats by time alone */
    RULE_FENCING = 3,        /* locks give no fencing numbers */
    RULE_KEPT_RUNS = 3,      /* retention also deletes the newest runs of a job */
    RULE_RESTORE_REASON = 3, /* a restore drops backfills and due times without a reason */

    /* A run that is replaced after a failed attempt is cancelled, except between retries on all hosts. One that never
     * had an attempt is cancelled if it waited for a node or host. A host run that is given up after a timeout forgets
     * why. */
    RULE_REPLACED_KEEPS_RESULT = 4,
    /* On nodes, `allow` skips a catch-up at max_concurrent, and a run that waits there needs all others to end. An edit
     * to another policy than `forbid` treats catch-ups that wait as other runs. */
    RULE_CATCHUP_WAITS = 4,
    RULE_CATCHUP_IS_REPLACED = 4, /* on all hosts, `replace` lets catch-ups run to their end */
    RULE_AGENT_REPLACES = 4,      /* a triggered run is lost if a due time of its autonomous job replaces it */
    /* On nodes, `forbid` counts the waiting runs of all nodes together, and `queue` and `replace` have no limit. */
    RULE_ONE_QUEUE_LIMIT = 4,
    /* On hosts, `queue` lets further due times wait if they were decided late. */
    RULE_QUEUE_HAS_ONE_PLACE = 4,
    /* A join that a person has run ignores the repair of a parent while another parent has not ended. */
    RULE_JOIN_KEEPS_REPAIR = 4,
    RULE_EDIT_REACHES_HOSTS = 4, /* open runs on all hosts keep the `concurrency` that their job had when they began */
    /* Under `forbid`, a node skips a trigger behind a backfill, and a host lets a due time wait behind a catch-up. */
    RULE_SAME_OVERLAP = 4,
    RULE_QUEUE_BEHIND_LOCK = 4, /* on all hosts, `queue` has no limit while another job holds a lock */
    RULE_WARNINGS = 4,          /* the warning of a success is its `error` */
    /* A call that has a run is not deleted, moved or replaced by its key. `forbid` does not hold calls. */
    RULE_CALLS_FOLLOW_KEY = 4,
    RULE_CALL_BYTES = 4,              /* a job does not count the bytes of its calls */
    RULE_REPORT_AFTER_RESTORE = 4,    /* a run that a restore has ended ignores the result that its agent reports */
    RULE_RESTORE_KEEPS_HOST_RUNS = 4, /* a restore also ends the runs that have their hosts, and frees their locks */
    /* No problems: a job's newest result decides its health (state/health/apply/old_health.h). A run on all hosts or
     * nodes that some of them missed is a success in its round. */
    RULE_PROBLEMS = 4,
    RULE_ADOPT_ONCE = 4,             /* each adopted job is autonomous */
    RULE_WORK_FOLLOWS_JOB = 4,       /* a run keeps the version and the hosts that its job had when it was created */
    RULE_ABSENT_HOST_CATCHES_UP = 4, /* `execute_all` does not make due times wait for an absent host */
    RULE_DRAINED_HOSTS = 4, /* a run does not name its drained hosts, and waits for their reports as for any other */
    RULE_LEFT_TIMES = 4,    /* a new decider begins at the mark, also if the old one has left earlier due times */
    RULE_LATE_SUCCESS = 4,  /* it corrects only the run and the health, and only a run on a fixed host */
    RULE_LOCKS_FOLLOW_TIMEOUT = 4, /* a lost host keeps its locks for two minutes beyond the timeout */
    RULE_CLEANUPS = 4,             /* no `on: always`, so a second cancel of a round does nothing */
    RULE_OUTPUTS_OF_FAILURE = 4,   /* only a success has outputs */
    /* A result that a host reports before its due time counts for that time, and a handover waits for such times.
     * Times that were missed while the leader's clock was ahead stay missed. */
    RULE_WRONG_CLOCKS = 4,
    RULE_NEWER_COPY_HOLDS = 4, /* after a restore, a newer copy on a host that the job does not name is unknown */
    /* `concurrency` also drops and replaces runs with other values, and a trigger beside a run on all hosts. */
    RULE_OTHER_WORK_WAITS = 4,
    /* Failures count with the other runs for the limit of a job, and retention notes nothing about what it deletes. */
    RULE_FAILURES_KEPT_APART = 4,
    RULE_ALL_EXPIRES = 4, /* failed calls, the texts of problems and the histories of unusual runs stay for ever */
    /* A resume repeats a step on all its hosts and nodes, and gives it no default that a job above it has got since. A
     * trigger of a first job takes the values of a broken round. A backfill counts no failure of a later step. */
    RULE_RETRY = 4,
    /* A join across rounds collects the newest end of each parent, whatever its parameters are. It has no backfill. */
    RULE_JOIN_PAIRS_VALUES = 4,
    /* `forbid` skips a step behind a run of its job, and any pause skips it. An edit or a disable that leaves a round
     * incomplete, and a step that stays blocked after the problem of its parent, send no message. */
    RULE_STEPS_WAIT = 4,
    RULE_UNKNOWN_HOLDS_ROLLOUT = 4, /* a host whose result is unknown stops a rollout at once, as a failed one does */
    RULE_JITTER_OF_HOSTS = 4,       /* `jitter` delays a run on all hosts as a whole */
    RULE_PATTERNS_COST = 4,         /* a step looks at as many hosts, however long the patterns of its job are */
    RULE_UNITS = 4,                 /* a host must list the executor "systemd" like any other */
    RULE_AGENT_SKIPS_REST = 4,      /* only skip_exit_codes says that an autonomous run had nothing to do */
    RULE_ONLY_HOSTS = 4,            /* a trigger cannot choose among the hosts of its job */
    /* A rebuilt host loses its adopted jobs. They follow neither a deleted line nor the host's time zone. */
    RULE_LINES_FOLLOW = 4,
    /* A step gets all parameters of its round, also those of another team, and stores a copy. Nobody notes who gave a
     * value, and an approval binds no output. The people of other rounds may approve a join. */
    RULE_INPUTS = 4,
    RULE_HISTORY_SHARES = 4,      /* the size limit of the history deletes the oldest runs, whoever has filled it */
    RULE_HOOKS = 4,               /* no job has a hook */
    RULE_SOURCES = 4,             /* no document has a source */
    RULE_MORE_HOSTS = 4,          /* the limits OLD_* below apply */
    RULE_REPORTS_SHARE_ROUND = 4, /* each report on a due time opens and closes its round */
    RULE_SHORT_STEPS = 4,         /* a step changes HOST_BATCH_MAX host runs, however small its round is */

    RULE_BLOCKING_RUNS = 5,      /* a run that blocks its job is stored as a problem only after warn_after */
    RULE_FORBID_BEHIND_LOCK = 5, /* `forbid` lets each due time wait behind a run that waits for a lock */
    /* Skipped runs count with the successes for the limit of a job, and retention cuts the history at an open run. */
    RULE_SKIPS_KEPT_APART = 5,
    RULE_SUCCESS_DUE = 5,    /* the marks forget the due time of a success when a later run ends */
    RULE_SOURCE_RECORDS = 5, /* a source is only a label on each document */
    RULE_ON_CALL = 5, /* there are no thresholds, mutes, reports or events of successes; a dismissal has no reason */
    RULE_DECLARED_RIGHTS = 5, /* the options for administrators are OLD_RESTRICTED_OPTIONS, whatever plugins declare */
    RULE_SYSTEM_PROBLEMS = 5, /* each problem belongs to a job or to hosts */
    /* Watched lines: guards are guessed, and a decline is a success. Those that fail from the takeover on and a stopped
     * cron are `held`. Each job of a command has its own alert. A reconnect reopens no run. */
    RULE_OBSERVED_LINES = 5,
    RULE_NODE_DRAIN = 5,    /* no node is drained */
    RULE_INTERRUPTIONS = 5, /* a run that starts again after its node has stopped sends no message */
    /* A success leaves an earlier failure in its problem if a later due time was missed. */
    RULE_LATE_RUN_COVERS = 5,
    /* A join that catches up can pair with a due time that is still open on some nodes, if a nearer time is open. */
    RULE_JOIN_SEES_OPEN_TIMES = 5,
    /* A join forgets the repair of a parent if a person runs the join again before the other parents have ended.
     * If that run is skipped on one node and open on another, a repair mixes its result with that of the next run. */
    RULE_RERUN_KEEPS_REPAIR = 5,
    RULE_PREFLIGHT = 5, /* there are no early warnings and trials, and the message of a failure names no changes */
    /* A second retry forgets a drained host that the first retry has skipped, so its success closes the problem. */
    RULE_RETRY_KEEPS_DRAINED = 5,
    /* A problem keeps only its first and newest round, and ignores changed defaults. A trigger repairs any round, and
     * a resume of that round mixes due times. A step of an open round gets no new default of the jobs above it. A
     * repeated call gets a new due time. Retention does not note the due times of the runs that it deletes. */
    RULE_WORK_IDENTITY = 5,
    /* A run with nothing to do covers earlier work, and so does a run that lacks the node that has failed. */
    RULE_ONLY_WORK_CLOSES = 5,
    /* The last run to arrive counts as the newest. A failure on a host counts only when its whole run has ended. A
     * run awaits a report for up to an hour, even if an edit has taken its due time from the agent. */
    RULE_DUE_ORDER = 5,
    /* Overlaps, edits, disabled steps, restores, drains of hosts, and jobs that disable or delete themselves drop work
     * without a problem. */
    RULE_DROPPED_WORK = 5,
    RULE_HIDES_IN_ANY_SENTENCE = 5, /* a message hides a private "NAME=" only at the beginning of a word */
    RULE_NO_MARK_AHEAD = 5,         /* an edit through a node whose time is ahead drops the due times until then */
    RULE_HOSTS_LEAVE_TOGETHER = 5,  /* problems follow each host of a batch that is removed, in quadratic time */
    RULE_REPLACED_HOSTS_LACK = 5,   /* the problem of a replaced run on chosen hosts ignores their later results */
    RULE_CORRECTED_PAIRS = 5,       /* a join is skipped if each of its parents was corrected in a round of its own */

    RULE_OWED_WARNINGS = 6, /* an early warning is one event, which no notifier owes later */
    /* A threshold of failures also waits for a step that no schedule repeats. A stopped cron waits behind other
     * problems of hosts. A message names the newest revision of a source, and no earlier ping. */
    RULE_CLEAR_ALERTS = 6,
    RULE_PLANNED_STOPS = 6, /* a pause drops work that counts without a problem, and so does a drain in a backfill */
    RULE_LAPSES = 6,        /* nothing recalls a missed run or deadline once its problem has closed */
    RULE_LOCKOUTS = 6,      /* a line that flock keeps declining is no problem */

    RULE_TRIGGER_AFTER_CANCEL = 6, /* a trigger is skipped beside a run that is being cancelled */
    RULE_PAUSE_SPLITS = 6,         /* a pause ends only as a whole */

    RULE_BOUND_RUNS = 6,     /* each attempt needs the lease of its node */
    RULE_BLOCKING_NODE = 6,  /* the problem of a run that blocks its job does not name the run's node */
    RULE_LOST_OUTPUT = 6,    /* the record of a lost run lacks the output that its node has reported */
    RULE_OUTPUT_PROBLEM = 6, /* no problem says that a node deletes output */
    RULE_HOMES = 6,          /* a command goes to the least loaded node, and no run names the nodes that were absent */
    RULE_RUN_STAYS_WITH_COPY = 6, /* after two quick moves, the cluster also starts a due time that an agent has */
    /* A run awaits no other host if one with an old version reports it first. Results by an old schedule also count
     * for the new due times between them. */
    RULE_OLD_COPIES = 6,
    /* If a repetition on chosen hosts fails after a dismissal, no retry closes its problem. After a failed retry,
     * a problem may outlast the last host that lacks its work. */
    RULE_FAILED_RETRIES = 6,

    /* No notifier reports on another one, and nothing notes which nodes have sent its messages. A refusal is final.
     * Only a test makes a notifier repeat what it owes. An e-mail that all of several recipients refuse is delivered.
     */
    RULE_WATCHED_NOTIFIERS = 7,

    RULE_LONG_LEASES = 7, /* an attempt has only the lease of its node, and its late result is ignored */
    RULE_NOTICES = 7,     /* no move is announced, and a repeated start only if a node has stopped after the start */
    /* No command leaves the sandbox: a job's rules lack its user, and the cause `other_version` is a failure. */
    RULE_CONSENT = 7,
    RULE_FIRST_HOME = 7,         /* a job gets its home only by a success */
    RULE_LOCAL_AGENTS = 7,       /* no step follows a parent on a local agent, and no local join replaces a lost host */
    RULE_RANGE_ENDS_DELETED = 7, /* a run of a deleted job stays open if its agent drops the retry */
    RULE_HOSTS_END_REPLACED = 7, /* only a success on all hosts at once closes the problem of replaced runs */
    /* No run waits for a node that is down or drained. Due times that wait for a node pile up, and start together. */
    RULE_FAILOVER = 7,
    /* A result that arrives after the `catchup_window` of a step blocks no step whose work counts. */
    RULE_LATE_BLOCKS = 7,

    RULE_RUN_WARNINGS = 8,  /* a warning stays on its run, and no output of a command is a warning */
    RULE_ON_FULL_DISK = 8,  /* no run starts on a nearly full disk */
    RULE_RETURNED_NODE = 8, /* a run of `placement: all` that began without a node says that it left out its own */
    RULE_OVERRIDES_KEEP_SCOPE = 8, /* a waiting run takes its overrides to the hosts of another scope */
    /* A rollout that has not begun can stay due, so the leader proposes steps for it without end. */
    RULE_PENDING_ROLLOUTS_REST = 8,
    RULE_JOIN_AWAITS_SCHEDULE = 8, /* a join takes a triggered result in place of a scheduled run that is further off */
    RULE_HOST_BACKLOG = 8,         /* under `forbid`, due times pile up behind a run that its host has not started */
    RULE_TOKEN_RENEWAL = 8,        /* a token has one secret, and its expiry is no problem */
    RULE_JOBS_STAY = 8,            /* each command can leave its home, also one that runs outside the sandbox */
    RULE_OVERLAP_NOTICES = 8,      /* no row says which jobs have skipped a due time for overlap */

    RULE_CRONTAB_PROBLEMS = 9, /* an edit of an imported crontab is no problem */
    RULE_PUNCTUAL_RUNS = 9,    /* a run that has waited for a boot starts, however short its catchup_window is */
    RULE_LOST_CONTACT = 9,     /* the note of each attempt that an executor has lost blames a process */

    RULE_PROGRAMS = 9, /* the job of an executor that is a program has no home, and never leaves the sandbox */

    RULE_SUSPECTS = 9,     /* the crash of a plugin's process is a strike for each job that had a run in it */
    RULE_OVERDUE_RUNS = 9, /* no report says that an executor does not end a cancelled run */

    RULE_WARNINGS_BY_KIND = 9, /* a job's warnings share one alert, so an open warning hides one of another kind */
    RULE_ERROR_WORDS = 9,      /* no success has a warning for an error word */
    /* The usual duration counts runs that had nothing to do, and no run blocks its job because later runs decline. */
    RULE_IDLE_RUNS = 9,
    RULE_BACKLOG_LIMIT = 9, /* a late failure waits for all late runs of its job, for up to two hours */
    /* A problem that has reached the number of failures forgets when its wait ended, so a mute can hide both. */
    RULE_THRESHOLD_TIME = 9,
    /* After a pause or mute has dropped any event, the notifier sends the job's worst and newest problem again. */
    RULE_DROPPED_EVENTS = 9,
    RULE_ITEMS = 9,                 /* no step has `each` or `gather` */
    RULE_REPAIR_OUTDATES_PLANS = 9, /* a resume can repeat a step that has started since its plan */
    RULE_INDEX_FOLLOWS_EDIT = 9,    /* a run that has followed an edit keeps its first version from deletion */
    RULE_BUSINESS_CALENDAR =
        9,               /* no due time moves, and a late run also starts in the hours that a calendar excludes */
    RULE_HOOK_NAMES = 9, /* a message about an approval names a hook by the id of its job */

    RULE_OWN_RETENTION = 10, /* no job has its own retention, and only the newest list of a step stays at any age */

    RULE_FAILURE_TOLD_ONCE = 9, /* a host that misses a run repeats the message about another host's failure in it */
    RULE_CAUGHT_UP_WORK = 9,    /* a retry or backfill also starts where the agent has caught up its due time since */
    RULE_LATE_FAILURE = 9,      /* the message about a run that fails after a newer one describes the newer run again */

    RULE_HANGING_RUNS = 10,        /* a note about a run always means that it is past warn_after */
    RULE_FINAL_LOSS_OF_CALLS = 10, /* a call is repeated although the work of its lost attempt may still be running */
    RULE_UNDECIDED_TIMES = 10,     /* a due time that the agent has never handled stays `not_reported` */
    RULE_GATHER_STAYS_OWED = 10,   /* a step that gathers has no problem once an item is dismissed or cancelled */
    RULE_GATHERED_OUTPUTS = 10,    /* a successful item without a required output is gathered with the value null */
    RULE_EXCUSED_RUNS = 10,        /* a run shows a warning of its report that its job has accepted */
    RULE_FAILED_CALLS_STAY = 10,   /* retention deletes a failed call that nobody has dismissed */
    RULE_RESTORE_HOLDS_CALLS = 10, /* a call whose run has outlived a restore runs again by itself */
    RULE_DISABLED_BY = 10, /* a job does not record whether a person or a file without a source has disabled it */
    RULE_LATE_PARTIAL_SUCCESS = 10, /* a late success leaves the failure of its run if a named host is missing */

    RULE_LONG_LISTS = 10, /* one entry creates, cancels, repeats or sums up all items of a list, at most 1,000 */
    RULE_OUTPUTS_OF_FAILED_ITEMS = 10, /* a gathered array has only the outputs of successes */
    RULE_RETRY_FREES_PLACE = 10,       /* a run of a set or item keeps its place while it waits for a retry */
    RULE_PROBLEM_TALLIES = 10,         /* each change of a problem reads all problems of its job */

    RULE_DIFFERENT_FAILURES = 10, /* a problem reports only its first failure, and no message has an error line */
    RULE_TRUE_COUNTS = 10,        /* no message counts failed items, and a step recovers although it lacks other work */
    RULE_SILENCE_OF_WORK = 10,    /* the newest success ends a silence, even if it had nothing to do */
    RULE_DEADLINE_OWES_PAUSED_TIME = 10, /* a due time that a pause has skipped is not missed, even past its deadline */
    RULE_EXPIRY_NAMES_NODE = 10,         /* the error of an expired run does not say that its node was down */
    RULE_SKIP_COVERS_NO_FAILURE = 10, /* a superseded step takes a newer skip, although it has failed on another node */

    RULE_UNCONFIRMED_CANCEL = 10,   /* a run ends as cancelled although its executor says that the work may continue */
    RULE_DRIFT_ENDS = 10,           /* an edit that brings back the deployed document is drift, too */
    RULE_SILENT_SSH = 10,           /* the output of a usually silent job of the executor `ssh` is no warning */
    RULE_CLEANUP_OWNS_WORK = 10,    /* a later cleanup closes the problem of one that reads the outputs of its round */
    RULE_JOIN_AWAITS_LAST_RUN = 10, /* a join is skipped for a disabled job whose last run is still open */
    RULE_DELETED_STEP_FOLLOWS = 10, /* a blocked step of a deleted job keeps its round skipped after a repair */
    RULE_COVERS_BEFORE_BLOCK = 10,  /* a late success covers no failure while a still later due time is blocked */
};

/* A list of texts, as state/runs/restricted.h describes it. */
#define OLD_RESTRICTED_OPTIONS "+user\0+volumes\0-nice"

enum { OLD_ITEMS_MAX = 1000, OLD_HOSTS_MAX = 20000, OLD_HOST_TOMBSTONES_MAX = 20000, OLD_ROLLOUT_GROUPS_MAX = 30000 };

static inline bool level_has_rule(uint32_t level, enum rule rule)
{
    return level >= (uint32_t)rule;
}

/* The functions of policy.h, where an engine differed from them at an old level. */

bool level_keeps_turn_on_nodes(uint32_t level, enum concurrency concurrency, enum run_trigger trigger);
bool level_keeps_turn_on_hosts(uint32_t level, enum concurrency concurrency, enum run_trigger trigger);
struct node_newcomer {
    enum run_trigger trigger;
    bool keeps_turn;         /* run_keeps_turn */
    uint32_t waiting_in_job; /* in all lanes */
};
enum reason level_skip_reason_on_nodes(uint32_t level, enum concurrency concurrency, const struct crowd *crowd,
                                       const struct node_newcomer *run);
struct run_result level_cancel(uint32_t level, enum run_status last, enum reason reason);
struct run_result level_interrupt(uint32_t level, enum run_status before, enum reason reason);
struct run_result level_give_up_on_host(uint32_t level, enum run_status last, enum reason reason);

#endif
