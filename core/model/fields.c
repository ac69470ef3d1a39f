#include "model/fields.h"

#include <assert.h>
#include <pthread.h>
#include <string.h>

#include "lib/base/limits.h"
#include "state/homes/failover.h"
#include "state/rows/record.h"

#define SECONDS INT64_C(1000)
#define DAYS (INT64_C(24) * 60 * 60 * SECONDS)

#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})
#define X(symbol, text) text,
static const char *const concurrency_words[] = {CONCURRENCY_TABLE(X) NULL};
static const char *const missed_words[] = {MISSED_POLICY_TABLE(X) NULL};
static const char *const node_loss_words[] = {NODE_LOSS_TABLE(X) NULL};
#undef X

#define OWN(type, text) .value = JOB_VALUE_OWN, .own_type = #type, .form = (text)
#define BOOLEAN .value = JOB_VALUE_BOOLEAN, .form = "true or false"
#define SHARE .value = JOB_VALUE_SHARE, .form = "number or percentage", .least = 1, .most = ROLLOUT_NUMBER_MAX
#define TEXTS(count, bytes) .value = JOB_VALUE_TEXTS, .form = "list of texts", .most = (count), .text_max = (bytes)
#define MAP(count, text) .value = JOB_VALUE_MAP, .form = "map", .most = (count), .example = (text)
#define GROUP(text) .value = JOB_VALUE_GROUP, .form = "map", .example = (text)
#define TRUE_OR_GROUP(text) .value = JOB_VALUE_GROUP, .form = "`true` or map", .may_be_true = true, .example = (text)
#define CHOICE(list) .value = JOB_VALUE_CHOICE, .words = (list)
#define NUMBER(from, to) .value = JOB_VALUE_NUMBER, .least = (from), .most = (to)
#define DECIMAL(from, to) .value = JOB_VALUE_DECIMAL, .least = (from), .most = (to)
#define DURATION(from, to) .value = JOB_VALUE_DURATION, .least = (from), .most = (to)
#define UNLIMITED(from, to) .value = JOB_VALUE_DURATION_OR_UNLIMITED, .least = (from), .most = (to)
#define OR_NEVER(from, to) .value = JOB_VALUE_DURATION_OR_NEVER, .least = (from), .most = (to)
#define TIME .value = JOB_VALUE_TIME, .form = "time"
#define NAMES(kind, count) .value = JOB_VALUE_NAMES, .form = "list of names", .resource = (kind), .most = (count)
#define ANSWER .value = JOB_VALUE_ANSWER
#define MEMBER(member) .offset = offsetof(struct job_spec, member), .size = sizeof(((struct job_spec *)0)->member)
#define AT(member) .is_simple = true, MEMBER(member)
#define IN_DOCUMENT .is_simple = true
#define FLAG(about, flag_name, value_name, text)                                                                       \
    .flag.topic = JOB_TOPIC_##about, .flag.name = (flag_name), .flag.value = (value_name), .flag.help = (text)

/* clang-format off */
const struct job_field job_fields[] = {
    {.name = "name", OWN(text, "text, required"),
     FLAG(NAME, "name", "NAME", "unique name; job update renames the job"), .flag.letter = 'n',
     .label = "Name",
     .help = "Unique name: 1 to 128 letters, digits, `.`, `_` and `-`. It must not begin with `.`, `-`, `job_` or "
             "`exec_`."},
    {.name = "watched", BOOLEAN, .is_not_cloned = true, .level = 4, .standard = "false",
     .label = "Watched line",
     .help = "`true`: the job is a crontab line whose results the cluster [only records](../guides/replace-cron.md#watched-jobs). You cannot "
             "set this field."},
    {.name = "description", OWN(text, "text"),
     FLAG(NAME, "description", "TEXT", "free text that describes the job"),
     .label = "Description",
     .help = "Free text, at most 4,096 bytes."},
    {.name = "schedule", OWN(other, "text or list of texts, required"),
     FLAG(WHEN, "schedule", "EXPR", "\"0 9 * * 1-5\", \"@every 5m\", \"@daily\", ...; repeatable"),
     .flag.is_repeatable = true,
     .label = "Schedule",
     .help = "When the job runs: a cron expression, `@daily`, `@every 5m`, `@after 5m`, `@at TIME`, "
             "`R/START/PERIOD` or `@manually`; for an autonomous job also `@reboot`. A list can have up to 16 "
             "schedules. A job with `depends_on` or `ping.every` needs no schedule."},
    {.name = "timezone", OWN(text, "time zone"), .standard = "scheduler.timezone",
     FLAG(WHEN, "timezone", "ZONE", "such as Europe/Berlin (default: scheduler.timezone of the server)"),
     .label = "Time zone",
     .help = "Time zone of the schedule, the calendars and the deadline, such as `Europe/Berlin`. A step without a "
             "schedule has no default: it uses the [zone of its round](../guides/schedules.md#the-zone-of-a-step)."},
    {.name = "own_timezone", BOOLEAN, .level = 10, .standard = "false",
     .label = "The step has its own time zone",
     .help = "Chronos sets this field if you give a step a `timezone`. It tells an import that the zone was chosen, and "
             "was no default."},
    {.name = "dst_gap", CHOICE(WORDS("fire", "skip")), .standard = "fire",
     FLAG(WHEN, "dst-gap", "POLICY", "if daylight saving time skips a due time: fire at the end of the gap (default), or skip"),
     .label = "Time that a clock change skips",
     .help = "For a due time that daylight saving time skips: `fire` runs the job at the end of the gap, `skip` does "
             "not run it."},
    {.name = "dst_overlap", CHOICE(WORDS("first", "second", "both")), .standard = "first",
     FLAG(WHEN, "dst-overlap", "POLICY", "if daylight saving time repeats a due time: first (default), second or both"),
     .label = "Time that a clock change repeats",
     .help = "When the job runs if daylight saving time repeats a due time."},
    {.name = "day_match", CHOICE(WORDS("any", "all", "vixie")), .standard = "any",
     FLAG(WHEN, "day-match", "POLICY", "which must match if both day of month and weekday are set: any (default), all or vixie"),
     .label = "Day of month and day of week",
     .help = "Which days match if a cron expression restricts both day of month and day of week."},
    {.name = "enabled", BOOLEAN, .standard = "true",
     .label = "Enabled",
     .help = "`false` disables the job: it runs only when it is triggered."},
    {.name = "executor", OWN(text, "name"),
     FLAG(WHAT, "executor", "NAME", "another executor, with its options in --config"),
     .label = "Executor",
     .help = "The executor that runs the job: `shell`, `http` or another plugin."},
    {.name = "config", OWN(map, "map"),
     FLAG(WHAT, "config", "JSON", "options of the executor, as an object; other flags override them"),
     .label = "Executor options",
     .help = "Options of the executor. You can also write them at the top level of the job."},

    {.name = "timeout", OR_NEVER(100, 365 * DAYS), AT(timeout_ms), .standard = "scheduler.execution_timeout",
     FLAG(FAILURE, "run-timeout", "DURATION", "timeout of one attempt, or never (default: never for commands, else 1h)"),
     .label = "Timeout",
     .help = "Longest time for one attempt. Then the node stops it with status `timeout`. The default is `1h` with "
             "`rollout.reboots`, and for a job that is no command, program, container, unit or pod. It is at least "
             "`ping.grace`."},
    {.name = "concurrency", CHOICE(concurrency_words), AT(concurrency), .standard = "forbid",
     FLAG(OVERLAP, "concurrency", "POLICY", "if another run is still running: forbid (default), allow, replace, queue or queue_all"),
     .label = "Overlapping runs",
     .help = "For a run that is due while another one is running: `forbid` skips the new run, `allow` starts it, "
             "`replace` cancels the old run, `queue` lets one run wait and skips further ones, `queue_all` lets 1,000 "
             "wait. With `every_run_counts`, the default is `queue_all`, except for steps, which wait in any case."},
    {.name = "max_concurrent", NUMBER(1, JOB_CONCURRENT_MAX), AT(max_concurrent), .standard = "1000",
     FLAG(OVERLAP, "max-concurrent", "N", "limit of concurrent runs, with --concurrency allow or --each"),
     .label = "Limit of concurrent runs",
     .help = "Limit of concurrent runs under `concurrency: allow`. It limits [calls](../guides/hooks.md#calls) under any policy. "
             "With `each`, the limit counts the runs of all parameter sets together, and the default is 10."},
    {.name = "missed_run_policy", CHOICE(missed_words), AT(missed_policy), .standard = "scheduler.missed_run_policy",
     FLAG(WHEN, "missed-run-policy", "POLICY", "runs missed in an outage: execute_one, execute_all or ignore"),
     .label = "Runs that were missed in an outage",
     .word_labels = WORDS("Run the latest later", "Run all later", "Skip them"),
     .help = "For runs that were missed in an outage: run the latest, run all, or run none."},
    {.name = "catchup_window", UNLIMITED(10 * SECONDS, 3650 * DAYS), AT(catchup_window_ms),
     .standard = "scheduler.catchup_window",
     FLAG(WHEN, "catchup-window", "DURATION", "drop missed runs that are older than this, or unlimited"),
     .label = "Catch-up window",
     .help = "A missed run that is older than this is dropped. A run that waits longer for a node is skipped."},
    {.name = "catchup_limit", NUMBER(1, CATCHUP_LIMIT_MAX), AT(catchup_limit), .standard = "scheduler.catchup_limit",
     FLAG(WHEN, "catchup-limit", "N", "execute_all starts at most the newest N missed runs"),
     .label = "Catch-up limit",
     .help = "`execute_all` starts at most this many missed runs, the newest ones."},
    {.name = "on_node_loss", CHOICE(node_loss_words), AT(on_node_loss), .standard = "retry_policy",
     FLAG(FAILURE, "on-node-loss", "POLICY", "if the node dies during an attempt: retry_policy (default), retry or fail"),
     .label = "If the node is lost",
     .word_labels = WORDS("Start it again", "Never start it again", "Retry it if attempts are left"),
     .help = "For an attempt whose node or host is lost: `retry_policy` counts it towards `max_attempts`, `retry` "
             "starts it again in any case, and `fail` never does."},
    /* run/ reads the word from the document. */
    {.name = "on_lease_loss", CHOICE(WORDS("cancel", JOB_LEASE_LOSS_CONTINUE)), IN_DOCUMENT, .standard = "cancel",
     FLAG(FAILURE, "on-lease-loss", "POLICY", "if the node of a run cannot reach the leader: cancel (default) or continue"),
     .label = "If the node cannot reach the leader",
     .help = "A node that cannot reach the leader cancels the run, or continues it. A run that continues can overlap "
             "with its retry on another node."},
    {.name = "retry_policy", GROUP("{\"max_attempts\": 3}"), .standard = "scheduler.default_retry_policy",
     .label = "Retries",
     .help = "How often and when a failed attempt is retried."},
    {.name = "tags", OWN(map, "map of texts"),
     FLAG(NAME, "tag", "KEY=VALUE", "tag of the job; repeatable"), .flag.is_repeatable = true,
     .label = "Tags",
     .help = "Tags to filter jobs by: at most 64, such as `{team: backend}`."},
    {.name = "placement", OWN(other, "`any`, `spread`, `leader`, `all` or map"), .standard = "any",
     FLAG(WHERE, "placement", "WHERE", "node that runs the job: any (default), spread, leader or all"),
     .label = "Runs on",
     .help = "Which node runs the job. With `any`, a command [stays on one node](../guides/placement.md#a-command-stays-on-its-node); "
             "`spread` takes the least loaded node for each run. `{node: chronos-1}` pins the job. "
             "`{tags: {disk: ssd}}` selects nodes by `cluster.tags`, also with `all: true` or `spread: true`. `{hosts: [web-*]}` selects "
             "[hosts](../guides/placement.md#run-jobs-on-hosts) instead."},
    {.name = "rollout", GROUP("{\"at_once\": \"10%\"}"), .level = 3,
     .label = "Rollout",
     .help = "How a run [proceeds over its hosts](../guides/placement.md#rollout)."},
    {.name = "deadline", OWN(text, "time of day or duration"), .level = 3,
     FLAG(NOTIFY, "deadline", "TIME", "notify if the job and its dependent jobs are not done by this time, such as 06:00 or 2h; '' removes it"),
     .label = "Deadline",
     .help = "The job and the jobs after it must have succeeded by this [deadline](../guides/notifications.md#deadlines): `\"06:00\"`, or `2h` "
             "after the due time."},
    {.name = "autonomous", BOOLEAN, .level = 3, .standard = "false",
     FLAG(WHERE, "autonomous", NULL, "each host runs the job by its own clock, even without the cluster; =false turns it off"),
     .label = "Autonomous",
     .help = "`true`: the agent of each host [runs the schedule](../operation/agents.md#autonomous-jobs), even without the cluster."},
    {.name = "cron_entry", OWN(text, "text"), .is_not_cloned = true, .level = 3,
     .label = "Adopted line",
     .help = "For a job that came from a crontab: the id of its line in `chronosctl cron list`. `chronosctl cron "
             "adopt` sets it, and no edit changes it."},

    {.name = "every_run_counts", BOOLEAN, MEMBER(rules.every_run_counts), .level = 4, .standard = "false",
     FLAG(FAILURE, "every-run-counts", NULL, "a failed due time stays a problem even if a later run succeeds; =false turns it off"),
     .label = "Every run counts",
     .help = "`true`: each due time needs a success of its own, or it stays a [problem](../guides/failures.md#problems). "
             "A new step inherits it from the first job of its pipeline."},
    {.name = "failover_after", OR_NEVER(0, FAILOVER_MAX_MS), .level = 7, 
     AT(rules.failover_after.ms), .keeps_zero = true,
     FLAG(WHERE, "failover-after", "DURATION", "how long a command waits for its node before it moves, or never (default: never outside the sandbox, else 5m); '' removes it"),
     .label = "Wait for its node", .hint = "Such as 20m, or never.",
     .help = "How long a command [waits for its node](../guides/placement.md#when-a-machine-is-away) if that is down or drained. `never` "
             "keeps it there, and is the default outside the sandbox. For other commands, `scheduler.failover_after` is the default."},
    {.name = "start_at", TIME, .level = 2, AT(rules.start_ms),
     FLAG(WHEN, "start-at", "TIME", "first time at which the schedule can run the job, such as \"monday 06:00\""),
     .label = "Start of the schedule",
     .help = "First time at which the schedule can run the job, such as `2027-01-01 09:00`. `@every` counts from it."},
    {.name = "end_at", TIME, .level = 2, AT(rules.end_ms),
     FLAG(WHEN, "end-at", "TIME", "the schedule runs the job only before this time"),
     .label = "End of the schedule",
     .help = "From this time on, neither the schedule nor another job starts the job."},
    {.name = "max_runs", NUMBER(1, 1000000000), .level = 2, AT(rules.max_runs),
     FLAG(WHEN, "max-runs", "N", "disable the job after N scheduled runs"),
     .label = "Limit of scheduled runs",
     .help = "The job is disabled after this many scheduled runs. Retries, skipped runs and triggered runs do not "
             "count."},
    {.name = "disable_on_failure", NUMBER(1, 1000), .level = 2, AT(rules.disable_on_failure),
     FLAG(FAILURE, "disable-on-failure", "N", "disable the job after N failed runs in a row"),
     .label = "Disable after failures in a row",
     .help = "The job is disabled after this many runs in a row have failed, each with all its retries."},
    {.name = "after_last", CHOICE(WORDS("disable", "delete", "delete_on_success")), .level = 2,
     AT(rules.deletes_after_last), .standard = "disable", 
     FLAG(WHEN, "after-last", "WHAT", "after the last due time or run: disable (default), delete or delete_on_success"),
     .label = "After its last due time or run",
     .word_labels = WORDS("Disable it", "Delete it in any case", "Delete it if that run succeeded"),
     .help = "What happens to the job after its last due time or run: `delete` deletes it once all runs have ended, "
             "`delete_on_success` only once the last run has succeeded."},
    {.name = "jitter", DURATION(0, DAYS), .level = 2, AT(rules.jitter_ms), .standard = "0s",
     FLAG(WHEN, "jitter", "DURATION", "largest random delay of a scheduled start"),
     .label = "Random delay",
     .help = "Largest random delay of a scheduled start. If the job runs on all its hosts, each host gets its own delay."},
    {.name = "exclude", NAMES(RESOURCE_CALENDAR, JOB_CALENDARS_MAX), .level = 2, AT(rules.exclude),
     FLAG(WHEN, "exclude", "CALENDAR", "do not run at times in this calendar; repeatable"),
     .label = "Excluded calendars",
     .help = "The job does not run at times in one of these calendars: at most 8."},
    {.name = "only", NAMES(RESOURCE_CALENDAR, JOB_CALENDARS_MAX), .level = 2, AT(rules.only),
     FLAG(WHEN, "only", "CALENDAR", "run only at times in this calendar; repeatable"),
     .label = "Allowed calendars",
     .help = "The job runs only at times in one of these calendars: at most 8."},
    {.name = "locks", NAMES(RESOURCE_LOCK, JOB_LOCKS_MAX), .level = 2, AT(rules.locks),
     FLAG(OVERLAP, "lock", "LOCK", "mutex or semaphore that keeps jobs from overlapping; repeatable"),
     .label = "Locks",
     .help = "Locks that a run needs: at most 8. All jobs share them. A lock is a mutex, or with a `capacity` "
             "a semaphore."},
    {.name = "notify", NAMES(RESOURCE_NOTIFIER, JOB_NOTIFIERS_MAX), .level = 2, AT(rules.notify),
     FLAG(NOTIFY, "notify", "NOTIFIER", "notifier for the events of the job; repeatable"),
     .label = "Notifiers",
     .help = "Notifiers for the events of this job: at most 8. Notifiers for all jobs, or for the job's tags, "
             "report it in any case."},
    {.name = "warn_after", DURATION(SECONDS, 365 * DAYS), .level = 2, AT(rules.warn_after_ms),
     FLAG(NOTIFY, "warn-after", "DURATION", "notify if a run takes longer"),
     .label = "Notify if a run takes longer than", .hint = "Such as 10m.",
     .help = "If a run takes longer, the notifiers send `running_too_long`."},
    {.name = "max_silence", DURATION(60 * SECONDS, 365 * DAYS), .level = 2, AT(rules.max_silence_ms),
     FLAG(NOTIFY, "max-silence", "DURATION", "notify if no run does work for this long"),
     .label = "Notify if no work is done for", .hint = "Such as 25h.",
     .help = "If no run does work for this long, the notifiers send `silent`. A run with nothing to do does not count, "
             "and neither does time in which the job is disabled or paused. The alert waits until a due time has "
             "passed without work."},
    {.name = "notify_after_failures", NUMBER(1, 1000), .level = 5, AT(rules.notify_after_failures),
     FLAG(NOTIFY, "notify-after-failures", "N", "notify only after N failures in a row; 1 notifies at once"),
     .label = "Notify after failures in a row",
     .help = "The notifiers send `failed` only after this many failures in a row. It replaces their "
             "[threshold](../guides/notifications.md#thresholds)."},
    {.name = "notify_after", DURATION(SECONDS, 30 * DAYS), .level = 5, AT(rules.notify_after_ms),
     FLAG(NOTIFY, "notify-after", "DURATION", "notify only of a problem that has lasted this long"),
     .label = "Notify after a problem has lasted",
     .help = "The notifiers send a problem only when it has lasted this long. It replaces their "
             "[threshold](../guides/notifications.md#thresholds)."},
    {.name = "ignore_advice", TEXTS(64, 64), .level = 5, IN_DOCUMENT,
     FLAG(NAME, "ignore-advice", "CODE", "accept this mistake: no advice and no refusal; repeatable"),
     .label = "Advice to ignore",
     .help = "At most 64 codes of [mistakes](../guides/preflight.md#mistakes-that-are-refused) that this job may have, such as `curl_ignores_status`. Chronos then neither refuses the job nor gives advice."},
    {.name = "accepted_warnings", TEXTS(64, 64), .level = 8, IN_DOCUMENT,
     FLAG(NOTIFY, "accepted-warning", "ID", "do not report this warning of a success, or this kind of warning; repeatable"),
     .label = "Accepted warnings",
     .help = "Ids or kinds of harmless [warnings](../guides/failures.md#warnings) of the job's successes: at most 64. "
             "The kind `output` allows a command that is usually silent to print anything."},
    {.name = "preflight", BOOLEAN, .level = 5, IN_DOCUMENT, .keeps_zero = true, .standard = "true",
     FLAG(NOTIFY, "preflight", NULL, "=false turns off the automatic checks and early warnings for this job"),
     .label = "Early warnings",
     .help = "`false`: Chronos makes no [automatic checks](../guides/preflight.md) of this job."},
    {.name = "one_round_at_a_time", BOOLEAN, .level = 5, AT(rules.one_round_at_a_time), .standard = "false",
     FLAG(PIPELINE, "one-round-at-a-time", NULL, "the next run of the pipeline waits until all steps of the previous run have ended; =false turns it off"),
     .label = "One round at a time",
     .help = "`true` on the first job of a pipeline: [no two rounds overlap](../guides/pipelines.md#one-round-at-a-time), even with "
             "other parameters or an approval. `false` sets `concurrency_covers` to `run`."},
    {.name = "on_excluded", CHOICE(WORDS("skip", "next", "previous")), .level = 9, AT(rules.on_excluded), .standard = "skip",
     FLAG(WHEN, "on-excluded", "POLICY", "if a calendar excludes a due time: skip (default), or move it to the next or previous allowed day"),
     .label = "If a calendar excludes a due time",
     .help = "`next` and `previous` [move an excluded due time](../guides/calendars.md#business-days) to the next or "
             "previous allowed day, at the same time of day. `skip` drops it."},
    {.name = "retention", DURATION(DAYS, 3650 * DAYS), .level = 10, AT(rules.retention_ms),
     FLAG(NAME, "retention", "DURATION", "keep the runs of this job and its steps for this long, with their output; '' removes it"),
     .label = "Keep its runs for", .hint = "Such as 400d.",
     .help = "How long [the history](../operation/storage.md#a-jobs-own-retention) of this job and its steps stays, in "
             "place of `storage.execution_retention` and `storage.executions_per_job`. The size limits still apply."},
    {.name = "concurrency_covers", CHOICE(WORDS("run", "round")), .level = 10, IN_DOCUMENT, .keeps_zero = true,
     .standard = "round",
     FLAG(PIPELINE, "concurrency-covers", "WHAT", "what the next run of a pipeline's first job waits for: round (default), or only its own run"),
     .label = "The next run waits for",
     .word_labels = WORDS("The previous run of this job", "All steps of the previous round"),
     .help = "On the first job of a pipeline, unless it has `concurrency: allow`: with `round`, the next run also "
             "[waits for the steps](../guides/pipelines.md#one-round-at-a-time). A stored job without the field has `run`."},
    {.name = "depends_on", OWN(list, "list of names"), .level = 2,
     FLAG(PIPELINE, "depends-on", "JOB[:ON]", "run after this job; ON: success (default), failed, any, always, not_failed; repeatable"),
     .flag.is_repeatable = true,
     .label = "Runs after",
     .help = "Jobs after which this one runs: at most 10,000. `{job: a, on: failed}` waits for a failure, `on: any` "
             "for a success or failure, `on: always` for any end, and `on: not_failed` also accepts a parent with nothing to do ([conditions](../guides/pipelines.md#conditions))."},
    {.name = "depends_match", CHOICE(WORDS("all", "any")), .level = 2, .standard = "all",
     FLAG(PIPELINE, "depends-match", "WHICH", "run after all jobs of --depends-on (default), or after any of them"),
     .label = "Wait for all or any",
     .help = "`all`: the job runs once all jobs of `depends_on` have ended. `any`: it runs whenever one of them ends."},
    {.name = "start_when", CHOICE(WORDS("both", "either")), .level = 10,
     FLAG(PIPELINE, "start-when", "WHICH", "with a schedule and --depends-on: both (each due time waits for the parents), or either (each of them starts a run)"),
     .label = "With a schedule and parents",
     .word_labels = WORDS("Each due time waits for the parents", "Run at each due time, and also after the parents"),
     .help = "Required for a new job with [a schedule and `depends_on`](../guides/pipelines.md#a-schedule-and-parents). "
             "`both`: each due time waits until the parents have succeeded. `either`: the job runs at each due time, and "
             "also after its parents."},
    {.name = "ping", GROUP("{\"grace\": \"5m\"}"), .level = 2,
     .label = "Reports by ping",
     .help = "The work runs elsewhere and reports to `ping_url`. Such a job has no executor, placement, locks or "
             "retries."},
    {.name = "params", OWN(map, "map"), .level = 3,
     FLAG(WHAT, "param", "NAME[=DEFAULT]", "declare a parameter of type text; NAME- removes it; repeatable"),
     .flag.is_repeatable = true,
     .label = "Parameters",
     .help = "[Parameters](../guides/parameters.md) that a trigger or call can set: at most 64."},
    {.name = "each", OWN(list, "list of maps, or an output"), .level = 4,
     FLAG(WHAT, "each", "NAME=VALUE,...", "run once for this set of values at each due time; repeatable; '' removes all sets"),
     .flag.is_repeatable = true,
     .label = "Sets of values",
     .help = "[Sets of values](../guides/parameters.md#sets-of-values) for the parameters: at most 1,000. At each due time, the job runs once for "
             "each set. On a step, it can also be `${output:JOB.NAME}`, and the steps after it run for each item too."},
    {.name = "only_new", TRUE_OR_GROUP("{\"settle\": \"1m\"}"), .level = 10,
     FLAG(PIPELINE, "only-new", NULL, "run only for the items that are new in the list of --each; =false turns it off"),
     .label = "Only new items",
     .help = "The step starts each item of its list [once](../guides/new-files.md), however many lists have it."},
    {.name = "gather", BOOLEAN, .level = 9, AT(rules.gathers), .standard = "false",
     FLAG(PIPELINE, "gather", NULL, "run once, after all items of the steps before this one; =false turns it off"),
     .label = "Gather all items",
     .help = "`true`: the step runs once, after all items of `each`, and gets their outputs as lists."},
    {.name = "outputs", OWN(other, "list of names, or map"), .level = 3,
     FLAG(PIPELINE, "outputs", "NAME[=POINTER]", "declare an output for the jobs after this one; NAME? is optional; repeatable"),
     .flag.is_repeatable = true,
     .label = "Outputs",
     .help = "[Outputs](../guides/parameters.md#outputs) that a run passes to the jobs after it: at most 64. A question mark, "
             "as in `name?`, makes an output optional."},
    {.name = "skip_exit_codes", OWN(list, "list of numbers"), .level = 3,
     FLAG(PIPELINE, "skip-exit-code", "N", "exit code that is a success, and skips the jobs after this one; repeatable"),
     .flag.is_repeatable = true,
     .label = "Exit codes for nothing to do",
     .help = "With one of these exit codes the run succeeds, but its dependent jobs do not run."},
    {.name = "guarded", BOOLEAN, .level = 4, .standard = "false",
     FLAG(FAILURE, "guarded", NULL, "exit code 1 without output means that there was nothing to do; =false turns it off"),
     .label = "Guarded command",
     .help = "`true`: exit code 1 without any output counts as one of `skip_exit_codes`. That also hides a silent "
             "failure of the work, so prefer `observe_guards`."},
    {.name = "observe_guards", BOOLEAN, .level = 7, .standard = "false",
     FLAG(FAILURE, "observe-guards", NULL, "exit code 1 is no failure if a test, flock -n or grep causes it; =false turns it off"),
     .label = "Observe guards",
     .help = "`true`: exit code 1 without any output counts as one of `skip_exit_codes` if a "
             "[guard](../guides/commands-and-webhooks.md#guards) of the command causes it."},
    {.name = "approval", TRUE_OR_GROUP("{\"role\": \"editor\"}"), .level = 3,
     FLAG(PIPELINE, "approval", NULL, "each run waits until a person approves it; =false turns it off"),
     .label = "Approval",
     .help = "Each run waits until a person [approves](../guides/pipelines.md#approval) it."},
    {.name = "calls", GROUP("{\"group_rate\": \"10/s\"}; a job takes calls without it"), .level = 3,
     .label = "Calls",
     .help = "Limits for each group of [calls](../guides/hooks.md#calls), and whether calls start dependent jobs."},
    {.name = "hook", TRUE_OR_GROUP("{\"secret\": \"${var:NAME}\"}"), .level = 4,
     FLAG(CALLS, "hook", NULL, "give the job a secret URL; each request to it queues a run; =false turns it off"),
     .label = "Hook",
     .help = "Each request to `hook_url` queues a run ([hooks](../guides/hooks.md)). Such a job needs no `schedule`."},
    {.name = "expect", GROUP("{\"output_contains\": \"done\"}"), .level = 3,
     .label = "Expectations",
     .help = "A success that breaks one of these [expectations](../guides/commands-and-webhooks.md#check-that-the-work-was-done) is a failure."},
    {.name = "changing", OWN(list, "list of names"), .level = 3, .is_transient = true,
     .label = "Jobs that change together",
     .help = "Not stored: jobs that [change together](../guides/parameters.md#changing-a-name) with this one."},
    {.name = "previous_name", OWN(text, "text"), .is_transient = true,
     .label = "Previous name",
     .help = "Not stored: a [plan](../guides/files.md#rename-a-job) renames the job of this name, which keeps its history."},

    {.parent = "/retry_policy", .name = "max_attempts", NUMBER(1, ATTEMPTS_MAX), AT(retry.max_attempts),
     .standard = "scheduler.default_retry_policy.max_attempts",
     FLAG(FAILURE, "max-attempts", "N", "attempts of one run, including the first"),
     .label = "Attempts",
     .help = "Attempts of one run, including the first; 1 means no retry."},
    {.parent = "/retry_policy", .name = "initial_interval", DURATION(100, DAYS), AT(retry.initial_interval_ms),
     .standard = "scheduler.default_retry_policy.initial_interval",
     FLAG(FAILURE, "retry-interval", "DURATION", "delay before the first retry"),
     .label = "Retry delay",
     .help = "Delay before the first retry."},
    {.parent = "/retry_policy", .name = "max_interval", DURATION(100, 7 * DAYS), AT(retry.max_interval_ms),
     .standard = "scheduler.default_retry_policy.max_interval",
     FLAG(FAILURE, "retry-max-interval", "DURATION", "longest wait between two attempts"),
     .label = "Longest retry delay",
     .help = "Longest wait between two attempts. The default is at least `initial_interval`. If it would cut the second "
             "delay of a `multiplier` that you give, it is the delay before the last attempt."},
    {.parent = "/retry_policy", .name = "multiplier", DECIMAL(1000, 100000), AT(retry.multiplier_thousandths),
     .standard = "scheduler.default_retry_policy.multiplier",
     FLAG(FAILURE, "retry-multiplier", "NUMBER", "factor by which the wait grows after each attempt"),
     .label = "Backoff factor",
     .help = "Factor by which the wait grows after each attempt (exponential backoff)."},
    {.parent = "/retry_policy", .name = "jitter", DECIMAL(0, 1000), AT(retry.jitter_thousandths),
     .standard = "scheduler.default_retry_policy.jitter",
     FLAG(FAILURE, "retry-jitter", "NUMBER", "random part of each wait, 0 to 1"),
     .label = "Retry jitter",
     .help = "Random part of each wait."},

    {.parent = "/rollout", .name = "at_once", SHARE, AT(rules.at_once),
     FLAG(ROLLOUT, "at-once", "N[%]", "how many hosts run the job at the same time (default: all; 1 with --reboots)"),
     .label = "Batch size",
     .help = "How many hosts run the job at the same time, counted over all its runs. Default: all, or 1 with `reboots`."},
    {.parent = "/rollout", .name = "first", NUMBER(0, ROLLOUT_NUMBER_MAX), AT(rules.first), .standard = "0",
     FLAG(ROLLOUT, "first", "N", "canary hosts, which must succeed before the others start"),
     .label = "Canary hosts", .keeps_zero = true,
     .help = "Number of canary hosts, which must succeed before the others start."},
    {.parent = "/rollout", .name = "stop_after", SHARE, AT(rules.stop_after),
     FLAG(ROLLOUT, "stop-after", "N[%]", "stop the rollout after N hosts have failed"),
     .label = "Stop after failed hosts",
     .help = "The rollout stops after this many hosts have failed. The next run starts with the failed hosts. Default: no limit, or 1 with `reboots`."},
    {.parent = "/rollout", .name = "spread", DURATION(0, DAYS), AT(rules.spread_ms), .standard = "0s",
     FLAG(ROLLOUT, "spread", "DURATION", "each host starts at its own fixed offset within this time"),
     .label = "Spread starts over", .keeps_zero = true,
     .help = "Each host starts at its own fixed offset within this time."},
    {.parent = "/rollout", .name = "wait_for_absent", DURATION(0, 7 * DAYS), AT(rules.wait_for_absent_ms),
     .standard = "1h",
     FLAG(ROLLOUT, "wait-for-absent", "DURATION", "how long an offline host can still get its run (default 1h)"),
     .label = "Wait for offline hosts", .keeps_zero = true,
     .help = "How long an offline host can still get its run; never beyond the next due time."},
    {.parent = "/rollout", .name = "wait_between", DURATION(0, DAYS), AT(rules.wait_between_ms), .standard = "0s",
     FLAG(ROLLOUT, "wait-between", "DURATION", "delay between the end of one host and the start of the next"),
     .label = "Wait between hosts", .keeps_zero = true, .level = 4,
     .help = "Delay between the end of one host and the start of the next."},
    {.parent = "/rollout", .name = "reboots", BOOLEAN, .level = 4, AT(rules.reboots), .standard = "false",
     FLAG(ROLLOUT, "reboots", NULL, "the command reboots the host; the run succeeds when the host is back; =false turns it off"),
     .label = "Reboots the host", .keeps_zero = true,
     .help = "`true`: a host succeeds when it is [back with a new boot id](../guides/placement.md#reboot-one-host-after-the-other)."},

    {.parent = "/ping", .name = "every", DURATION(SECONDS, 365 * DAYS),
     FLAG(WHERE, "ping-every", "PERIOD", "like --ping, but without --schedule: each ping is due this long after the last ping"),
     .label = "Ping interval",
     .help = "Instead of `schedule`: the next ping is due this long after the last one."},
    {.parent = "/ping", .name = "grace", DURATION(SECONDS, 7 * DAYS), AT(rules.ping_grace_ms), .standard = "5m",
     FLAG(WHERE, "ping", "GRACE", "the job runs elsewhere and reports by HTTP, at most this late"),
     .label = "Grace period",
     .help = "How late a ping may be. After that, the run fails with the reason `no_ping`."},

    {.parent = "/only_new", .name = "settle", DURATION(0, 30 * DAYS), AT(rules.settle_ms), .standard = "0s",
     FLAG(PIPELINE, "settle", "DURATION", "start a new item only after it was listed unchanged for so long"),
     .label = "Wait until unchanged for",
     .help = "An item starts when it has been listed unchanged for this time."},

    {.parent = "/approval", .name = "role", CHOICE(WORDS("operator", "editor", "administrator")), .standard = "operator",
     FLAG(PIPELINE, "approval-role", "ROLE", "weakest role that may approve: operator (default), editor or administrator"),
     .label = "Role that may approve",
     .help = "The weakest role that may approve or refuse."},
    {.parent = "/approval", .name = "timeout", DURATION(SECONDS, 365 * DAYS), AT(rules.approval_timeout_ms),
     FLAG(PIPELINE, "approval-timeout", "DURATION", "refuse a run that nobody approves within this time"),
     .label = "Approval timeout",
     .help = "A run that nobody approves within this time is refused. Default: no limit."},
    {.parent = "/approval", .name = "others_only", BOOLEAN, AT(rules.approval_others_only), .standard = "false",
     FLAG(PIPELINE, "approval-others-only", NULL, "the person who triggered the round cannot approve"),
     .label = "Another person must approve",
     .help = "`true`: the person who triggered the round cannot approve."},

    {.parent = "/calls", .name = "group_rate", OWN(text, "rate"),
     FLAG(CALLS, "group-rate", "N/PERIOD", "calls that each group may start, such as 10/s; '' removes the limit"),
     .label = "Rate limit of a group",
     .help = "Calls that each group may start, such as `10/s`, `100/m` or `5/10m`. Default: no limit."},
    {.parent = "/calls", .name = "group_max_concurrent", NUMBER(1, JOB_CONCURRENT_MAX),
     AT(rules.calls_group_max_concurrent),
     FLAG(CALLS, "group-max-concurrent", "N", "calls of each group that run at the same time; '' restores the default"),
     .label = "Concurrent calls of a group",
     .help = "Calls of each group that run at the same time. Default: half of `max_concurrent`, at most 100."},
    {.parent = "/calls", .name = "dependents", BOOLEAN, .level = 4, AT(rules.calls_dependents), .standard = "false",
     FLAG(CALLS, "call-dependents", NULL, "a call also runs the jobs that depend on this one"),
     .label = "Calls run dependent jobs",
     .help = "`true`: a call also runs the jobs that depend on this job."},

    {.parent = "/hook", .name = "secret", OWN(text, "`${var:NAME}`"),
     FLAG(CALLS, "hook-secret", "'${var:NAME}'", "requests to the hook must be signed with this secret; '' removes the check"),
     .label = "Signature secret",
     .help = "Requests need a signature with this secret, or the secret as a token ([senders](../guides/hooks.md#senders))."},
    {.parent = "/hook", .name = "filter", MAP(HOOK_FILTER_MAX, "{X-GitHub-Event: push, /ref: refs/tags/*}"),
     IN_DOCUMENT,
     FLAG(CALLS, "hook-filter", "KEY=VALUE", "take only events with this value in a header, or at a JSON pointer; KEY!=VALUE excludes it; repeatable"),
     .flag.is_repeatable = true,
     .label = "Event filter",
     .help = "Accept only matching requests. It maps up to 16 headers or JSON pointers to an allowed value, or to a "
             "list of up to 16 values. A value can end in `*`. `{not: VALUES}` excludes values."},
    {.parent = "/hook", .name = "params", MAP(JOB_PARAMS_MAX, "{commit: /after}"), IN_DOCUMENT,
     FLAG(CALLS, "hook-param", "KEY=SOURCE", "fill a parameter from a JSON pointer or a header; repeatable"),
     .flag.is_repeatable = true,
     .label = "Parameters from the event",
     .help = "The JSON pointer or header of each parameter, or `body` for the whole body. If the event lacks it, the default applies."},
    {.parent = "/hook", .name = "key", OWN(text, "text"),
     FLAG(CALLS, "hook-key", "KEY", "key of the hook's calls, or the JSON pointer or header that has it (default: the delivery id)"),
     .label = "Key of the call",
     .help = "The [key](../guides/hooks.md#move-or-delete-a-call) of the call, or the JSON pointer or header that has it. Default: the delivery id."},
    {.parent = "/hook", .name = "in_order", BOOLEAN, .level = 5, AT(rules.hook_in_order), .keeps_zero = true,
     FLAG(CALLS, "hook-in-order", NULL, "run one event at a time (default, unless --concurrency allow or --max-concurrent); =false turns it off"),
     .label = "One event at a time",
     .help = "`true`: events run [one at a time](../guides/hooks.md#order). Chronos sets this field unless you give "
             "`concurrency: allow` or `max_concurrent`."},

    {.parent = "/expect", .name = "min_duration", DURATION(0, 365 * DAYS), IN_DOCUMENT,
     FLAG(FAILURE, "expect-min-duration", "DURATION", "fail a run that ends sooner than this; 0s removes the rule"),
     .label = "Shortest duration",
     .help = "Shortest duration of an attempt; less than `timeout`."},
    {.parent = "/expect", .name = "output_contains", TEXTS(EXPECT_TEXTS_MAX, EXPECT_TEXT_MAX), IN_DOCUMENT,
     FLAG(FAILURE, "expect-output", "TEXT", "fail a run that does not print this text; repeatable; '' removes the rule"),
     .label = "Output must contain",
     .help = "The output must contain each of these texts: at most 16, of 256 bytes each."},
    {.parent = "/expect", .name = "output_lacks", TEXTS(EXPECT_TEXTS_MAX, EXPECT_TEXT_MAX), IN_DOCUMENT,
     FLAG(FAILURE, "expect-no-output", "TEXT", "fail a run that prints this text; repeatable; '' removes the rule"),
     .label = "Output must not contain",
     .help = "The output must contain none of these texts: at most 16, of 256 bytes each."},

    {.name = "id", ANSWER, .help = "Begins with `job_`. It never changes, and no other job gets it."},
    {.name = "version", ANSWER, .help = "Starts at 1 and grows by 1 with each change."},
    {.name = "disabled_reason", ANSWER,
     .help = "Why the job is disabled: `user`, `ended` (after its last due time), `max_runs`, `failures`, "
             "`quarantined`, or `retired` (no host has the watched line)."},
    {.name = "quarantined", ANSWER,
     .help = "If its runs crashed their executor twice within 24 hours: since when, and what crashed. Enabling the job "
             "ends the quarantine."},
    {.name = "created_at", ANSWER, .help = "Time of creation."},
    {.name = "updated_at", ANSWER, .help = "Time of the last change."},
    {.name = "updated_by", ANSWER, .help = "Name of the token that made the last change; `null` if none was needed."},
    {.name = "next_run", ANSWER,
     .help = "The next due time; `null` if the job is disabled or has none."},
    {.name = "last_run", ANSWER,
     .help = "Due time of the newest run that ended and was not skipped."},
    {.name = "last_status", ANSWER, .help = "Status of that run."},
    {.name = "running", ANSWER,
     .help = "Number of runs that are running or waiting. Runs that wait for an earlier run of the job do not count."},
    {.name = "open_runs", ANSWER,
     .help = "While runs wait: how many are `running` and `waiting`, and the most frequent `reason`. Not in lists."},
    {.name = "call_counts", ANSWER, .help = "While the job has calls: how many are `waiting`, `running` and `failed`."},
    {.name = "ping_url", ANSWER,
     .help = "The URL that receives the pings of a job with `ping`. If you create a job with this field, as an "
             "import does, the job keeps that URL."},
    {.name = "hook_url", ANSWER, .help = "The URL that receives the requests for a job with `hook`."},
    {.name = "stays_on", ANSWER,
     .help = "The home of a job that [never fails over](../guides/placement.md#when-a-machine-is-away): its `node` and `hostname`. If "
             "you create a job with this field, as an import does, the job gets that home."},
    {.name = "round_timezone", ANSWER,
     .help = "For a step without a time zone of its own: the zone of the first job of its pipeline."},
    {.name = "held", ANSWER, .help = "Why this node cannot read the schedule, for example a missing time zone file."},
    {.name = "health", ANSWER,
     .help = "The job's [health](codes.md#health): `state`, `reason`, `since`, and the run to look at in "
             "`execution`."},
    {.name = "join", ANSWER,
     .help = "For a [join](../guides/pipelines.md#wait-for-several-jobs): the parents that have ended, and those that "
             "it waits for."},
    {.name = "copies", ANSWER,
     .help = "For an autonomous job: how many hosts have a [copy](../operation/agents.md#copies) at each stage, and how many "
             "lack the newest version. Not in lists."},
    {.name = "former_job", ANSWER, .help = "For a watched job: the job that its crontab line had before the line was edited. Not in lists."},
    {.name = "next_job", ANSWER, .help = "For a watched job: the job that replaced it when its crontab line was edited."},
    {.name = "handover", ANSWER,
     .help = "While an autonomous job moves: the old hosts that have not given it up yet. Not in lists."},
    {.name = "managed_by", ANSWER, .is_transient = true,
     .help = "The [source](../guides/files.md#sources) of the job, and its last edit by hand. Not in lists."},
    {.name = "warnings", ANSWER, .is_transient = true,
     .help = "After a change: settings of the job that are allowed, but often a mistake."},
    {.name = "warning_details", ANSWER, .is_transient = true,
.help = "The code and the subject of each item of `warnings`, for programs."},
};
/* clang-format on */
const uint32_t job_field_count = sizeof job_fields / sizeof *job_fields;
static_assert(sizeof job_fields / sizeof *job_fields <= JOB_FIELDS_MAX, "a list of names holds all rows");

bool job_field_is_in(const struct job_field *field, const char *parent)
{
    return field->parent == NULL ? parent[0] == '\0' : field_name_equals(field->parent, parent);
}

const struct job_field *job_field_lookup(const char *parent, const char *name)
{
    for (const struct job_field *field = job_fields; field < job_fields + job_field_count; field++)
        if (field_name_equals(field->name, name) && job_field_is_in(field, parent))
            return field;
    return NULL;
}

const struct job_field *job_field_find(const char *parent, const char *name)
{
    const struct job_field *field = job_field_lookup(parent, name);
    assert(field != NULL);
    return field;
}

const char *job_field_word(const char *name, uint32_t index)
{
    return job_field_find("", name)->words[index];
}

/* --- lists of names --- */

static const char *names[JOB_NAMES_COUNT][JOB_FIELDS_MAX + 1];

static void add_name(enum job_name_list which, const char *name)
{
    size_t count = 0;
    while (names[which][count] != NULL)
        count++;
    assert(count < JOB_FIELDS_MAX);
    names[which][count] = name;
}

static void collect_names(void)
{
    for (const struct job_field *field = job_fields; field < job_fields + job_field_count; field++) {
        if (field->parent != NULL)
            continue;
        add_name(field->value == JOB_VALUE_ANSWER ? JOB_NAMES_READ_ONLY : JOB_NAMES_WRITABLE, field->name);
        add_name(JOB_NAMES_ALL, field->name);
        if (!field->is_transient)
            add_name(JOB_NAMES_SELECTABLE, field->name);
    }
}

const char *const *job_field_names(enum job_name_list which)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    (void)pthread_once(&once, collect_names);
    return names[which];
}

/* --- lists of rows --- */

static const struct job_field *rows[JOB_ROWS_COUNT][JOB_FIELDS_MAX + 1];

static void collect_rows(void)
{
    size_t counts[JOB_ROWS_COUNT] = {0};
    for (const struct job_field *field = job_fields; field < job_fields + job_field_count; field++) {
        enum job_row_list which = JOB_ROWS_RETRY;
        if (field->is_simple && field->parent == NULL)
            which = field->level == 0 ? JOB_ROWS_POLICIES : JOB_ROWS_RULES;
        else if (!job_field_is_in(field, "/retry_policy"))
            continue;
        rows[which][counts[which]++] = field;
    }
}

const struct job_field *const *job_field_rows(enum job_row_list which)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    (void)pthread_once(&once, collect_rows);
    return rows[which];
}
