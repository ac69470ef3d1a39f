#include "model/effects/unused.h"

#include <string.h>
#include <strings.h>

#include "exec/attempt/unit.h"
#include "lib/base/jobs/file_pattern.h"
#include "lib/base/json_get.h"
#include "model/fields.h"
#include "state/homes/failover.h"
#include "state/hosts/match.h"
#include "state/jobs/selection.h"
#include "state/rows/members.h"
#include "state/trials/names.h"

/* A stored job has a value for each field with a default, so only another value counts as set. */
struct setting {
    const char *pointer; /* NULL ends a list */
    bool is_set;
};
#define SETTINGS(...) ((const struct setting[]){__VA_ARGS__, {.pointer = NULL}})

static void warn_of(const struct setting *settings, const char *text, struct warnings *warnings)
{
    for (; settings->pointer != NULL; settings++)
        if (settings->is_set)
            warnings_add(warnings, "no_effect", settings->pointer, "%s", text);
}

/* --- a job that is saved --- */

static void warn_without_schedule(const struct scheduler_settings *settings, struct job_document *job)
{
    const struct job_spec *spec = &job->spec;
    const struct job_rules *rules = &spec->rules;
    const bool is_alone = rules->depends_count == 0; /* calendars and bounds also judge the runs after other jobs */
    warn_of(SETTINGS(
                {"/dst_gap", spec->dst_gap != DST_GAP_FIRE}, {"/dst_overlap", spec->dst_overlap != DST_OVERLAP_FIRST},
                {"/day_match", spec->day_match != DAY_MATCH_ANY},
                {"/missed_run_policy", (int)spec->missed_policy != (int)settings->missed_run_policy},
                {"/catchup_limit", spec->catchup_limit != settings->catchup_limit}, {"/max_runs", rules->max_runs != 0},
                {"/jitter", rules->jitter_ms != 0}, {"/on_excluded", rules->on_excluded != ON_EXCLUDED_SKIP},
                {"/after_last", rules->deletes_after_last != AFTER_LAST_DISABLE},
                {"/start_at", is_alone && rules->start_ms != 0}, {"/end_at", is_alone && rules->end_ms != 0},
                {"/exclude", is_alone && rules->exclude.size > 0}, {"/only", is_alone && rules->only.size > 0}),
            "has no effect, because the job has no schedule", &job->warnings);
}

static void warn_on_hosts(const cJSON *input, const cJSON *stored, struct job_document *job)
{
    const bool can_move = !job->spec.rules.on_all_hosts && job_named_host(&job->spec.rules) == NULL;
    const bool asks_for_retry = job->spec.on_node_loss == NODE_LOSS_RETRY &&
                                json_get_given(input, "on_node_loss") != NULL &&
                                !json_has_string(stored, "on_node_loss", "retry");
    const char *lease = json_get_string(input, "on_lease_loss");
    if (is_unit_component(job->executor) && job->spec.rules.param_names.size > 0)
        warnings_add(&job->warnings, "no_effect", "/params",
                     "reach only the dependent jobs, because a systemd unit gets no parameters");
    const bool is_export = lease != NULL && json_get(input, "catchup_limit") != NULL; /* it has each default */
    if (asks_for_retry && !can_move && !is_export)
        warnings_add(&job->warnings, "no_effect", "/on_node_loss",
                     "\"retry\" has no effect, because only a run that can use any of several hosts is repeated");
    if (lease != NULL && strcasecmp(lease, JOB_LEASE_LOSS_CONTINUE) == 0)
        warnings_add(&job->warnings, "no_effect", "/on_lease_loss", "has no effect on hosts: %s",
                     can_move ? "a host that is lost cancels the run" : "the run continues in any case");
}

/* Calls and pings heed max_concurrent under each policy. */
static void warn_of_partners(const cJSON *input, const struct scheduler_settings *settings, bool has_schedule,
                             struct job_document *job)
{
    const struct job_spec *spec = &job->spec;
    const struct job_rules *rules = &spec->rules;
    if (spec->max_concurrent != JOB_CONCURRENT_MAX && spec->concurrency != CONCURRENCY_ALLOW &&
        rules->ping_grace_ms == 0 && !rules->has_hook && !job_runs_sets(rules) &&
        (has_schedule || rules->depends_count > 0))
        warnings_add(&job->warnings, "no_effect", "/max_concurrent",
                     "limits only calls, unless concurrency is \"allow\"");
    if (spec->catchup_limit != settings->catchup_limit && spec->missed_policy != MISSED_POLICY_EXECUTE_ALL &&
        has_schedule && spec->missed_policy != MISSED_POLICY_IGNORE) /* `ignore` says itself that none are wanted */
        warnings_add(&job->warnings, "no_effect", "/catchup_limit",
                     "has no effect, unless missed_run_policy is \"execute_all\"");
    if (rules->on_excluded != ON_EXCLUDED_SKIP && has_schedule && !job_rules_have_calendars(rules))
        warnings_add(&job->warnings, "no_effect", "/on_excluded",
                     "has no effect without a calendar in exclude or only");
    if (rules->depends_count == 0 && json_has_string(input, "depends_match", "any") &&
        json_get(input, "depends_on") == NULL)
        warnings_add(&job->warnings, "no_effect", "/depends_match", "has no effect without depends_on");
}

/* A window of one minute, as an imported crontab line has, also ends the wait for a lock or in a queue. */
static void warn_of_short_window(struct job_document *job)
{
    const int64_t minute_ms = 60 * 1000;
    const struct job_spec *spec = &job->spec;
    const bool has_queue = spec->concurrency == CONCURRENCY_QUEUE || spec->concurrency == CONCURRENCY_QUEUE_ALL;
    const bool has_lock = spec->rules.locks.size > 0;
    if (spec->catchup_window_ms != minute_ms || (!has_queue && !has_lock))
        return;

    const struct warning advice = {
        .code = "window_ends_wait", .field = "/catchup_window", .fix = "catchup_window: 1h", .is_advice = true};
    warnings_put(&job->warnings, &advice,
                 "is 1m, so a run that waits longer %s is missed; to let it wait, run: chronosctl job update %s "
                 "--catchup-window 1h",
                 has_lock ? "for its lock" : "in the queue", spec->name);
}

void unused_warn(const cJSON *input, const cJSON *stored, const struct scheduler_settings *settings,
                 const struct schedule *schedule, struct job_document *job)
{
    const bool has_schedule = !schedule_is_manual(schedule) || schedule_has_reboot(schedule);
    if (!has_schedule)
        warn_without_schedule(settings, job);
    if (job_runs_on_hosts(&job->spec.rules))
        warn_on_hosts(input, stored, job);
    warn_of_partners(input, settings, has_schedule, job);
    if (has_schedule)
        warn_of_short_window(job);
    if (job->spec.rules.failover_after.is_set && !job_waits_for_machine(&job->spec) &&
        !job_name_is_trial(job->spec.name))
        warnings_add(&job->warnings, "no_effect", "/failover_after",
                     "has no effect, because only a command with a home or with placement \"all\" waits for a node");
}

/* --- calls --- */

static bool uses_outputs(const struct job_rules *rules)
{
    for (const char *use = NULL; (use = texts_next(rules->value_uses, use)) != NULL;)
        if (strchr(use, '.') != NULL && !texts_have(rules->optional_uses, use))
            return true;
    return false;
}

void unused_warn_of_calls(const struct scheduler_settings *settings, const struct job_spec *spec,
                          struct warnings *warnings)
{
    const struct job_rules *rules = &spec->rules;
    const bool is_limited = spec->max_concurrent != JOB_CONCURRENT_MAX;
    const bool waits_for_hosts = job_runs_on_hosts(rules) && rules->wait_for_absent_ms != ROLLOUT_WAIT_FOR_ABSENT_MS;
    const bool sets_failover = rules->failover_after.is_set && strcmp(spec->executor, FILES_EXECUTOR) != 0;
    if (spec->concurrency == CONCURRENCY_REPLACE || spec->concurrency == CONCURRENCY_QUEUE ||
        (spec->concurrency == CONCURRENCY_QUEUE_ALL && !is_limited))
        warnings_add(warnings, "no_effect", "/concurrency", "does not apply to calls; max_concurrent limits them");
    warn_of(SETTINGS({"/catchup_window", spec->catchup_window_ms != settings->catchup_window_ms},
                     {"/rollout/wait_for_absent", waits_for_hosts}, {"/start_at", rules->start_ms != 0},
                     {"/end_at", rules->end_ms != 0}, {"/max_runs", rules->max_runs != 0},
                     {"/disable_on_failure", rules->disable_on_failure != 0}, {"/jitter", rules->jitter_ms != 0},
                     {"/exclude", rules->exclude.size > 0}, {"/only", rules->only.size > 0},
                     {"/depends_on", rules->depends_count > 0}, {"/depends_match", rules->depends_any != 0},
                     {"/every_run_counts", rules->every_run_counts != 0}, {"/each", rules->set_count > 0},
                     {"/failover_after", sets_failover}),
            "does not apply to calls", warnings);
    if (spec_counts_from_end(spec))
        warnings_add(warnings, "calls_delay_schedule", "/schedule",
                     "@after also counts from the end of a call, so calls delay the schedule");
    if (uses_outputs(rules))
        warnings_add(warnings, "output_may_be_missing", "/config",
                     "uses outputs of other jobs, and a call has none, so it will fail");
}
