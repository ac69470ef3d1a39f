/* EXCLUDED_HOURS (state/runs/excluded_hours.h): notes that a run is held, reports its failed attempt, or ends it. */
#include "state/runs/excluded_hours.h"

#include <stdio.h>
#include <string.h>

#include "state/health/apply/health_internal.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/hosts/match.h"
#include "state/hosts/read.h"
#include "state/problems/apply/problems_internal.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/values.h"
#include "state/runs/apply/runs_internal.h"
#include "state/sets/sets.h"

#define RETRY_IS_HELD "its retry waits for the end of the excluded hours"

static bool is_under_way(const struct open_run *run)
{
    return run->phase == PHASE_ASSIGNED || run->phase == PHASE_RUNNING;
}

/* --- a failed attempt whose retry must wait --- */

struct failure {
    enum run_status status; /* PENDING: there is none */
    char error[ERROR_TEXT_SIZE];
    char host[HOST_NAME_TEXT_SIZE];
};

static bool find_failed_host(void *arg, const struct host_run *run)
{
    struct failure *failure = arg;
    const bool waits = run->phase != HOST_ENDED && run->phase != HOST_RUNNING && run_status_is_failure(run->outcome);
    if (!waits && run->reason != REASON_RETRY)
        return true;

    failure->status = run->outcome == RUN_TIMEOUT ? RUN_TIMEOUT : RUN_FAILED;
    (void)snprintf(failure->error, sizeof failure->error, "%s", run->error);
    memcpy(failure->host, run->name, sizeof failure->host);
    return false;
}

static enum status find_failure(struct apply *a, const struct open_run *run, struct failure *ret)
{
    *ret = (struct failure){.status = RUN_PENDING};
    if (run->extras.on_hosts)
        return or_absent(state_walk_host_runs(&a->view, &run->execution, 0, find_failed_host, ret, a->err));

    ret->status = run_last_outcome(run);
    if (run->history_count > 0)
        memcpy(ret->error, run->history[run->history_count - 1].error, sizeof ret->error);
    return STATUS_OK;
}

/* The problems of a job that tracks its hosts list only final results. So there, the run counts as one that is stuck.
 */
static enum status report_stuck_host(struct apply *a, struct open_run *run, const struct failure *failure)
{
    if (run->extras.is_warned)
        return STATUS_OK;

    char text[ERROR_TEXT_SIZE];
    (void)snprintf(text, sizeof text, "an attempt has failed on %.128s, and " RETRY_IS_HELD, failure->host);
    return note_slow_run(a, run, &(struct slow_cause){a->wall_ms, REASON_RETRY, text});
}

/* Writes the attempt's error, shortened if necessary, and that its retry waits. */
static void describe_held_retry(const char *error, char out[ERROR_TEXT_SIZE])
{
    const size_t size = strlen(error);
    const size_t kept = utf8_cut(error, size, ERROR_TEXT_SIZE - sizeof("...; " RETRY_IS_HELD));
    (void)snprintf(out, ERROR_TEXT_SIZE, "%.*s%s%s" RETRY_IS_HELD, (int)kept, error, kept < size ? "..." : "",
                   size > 0 ? "; " : "");
}

static enum status report_failure(struct apply *a, struct open_run *run)
{
    struct failure failure;
    TRY(find_failure(a, run, &failure));
    if (failure.status == RUN_PENDING)
        return STATUS_OK;

    struct job_spec spec;
    const enum status status = load_spec(a, run->serial, &spec);
    if (status)
        return or_absent(status);
    if (job_tracks_hosts(&spec.rules))
        return report_stuck_host(a, run, &failure);

    char error[ERROR_TEXT_SIZE];
    describe_held_retry(failure.error, error);
    const struct job_result result = {.end = {.status = failure.status, .reason = REASON_EXCLUDED_HOURS},
                                      .flags = run->extras.round_flags,
                                      .scheduled_ms = run->scheduled_ms,
                                      .completed_ms = a->wall_ms,
                                      .attempts = run->attempt,
                                      .execution = run->execution,
                                      .error = error,
                                      .nodes = run->pinned ? run->node : ""};
    return problems_count_early_failure(a, run->serial, &result);
}

enum status excluded_hours_follow_retry(struct apply *a, const struct id *execution)
{
    struct open_run run;
    const enum status status = load_open(a, execution, &run);
    if (status)
        return or_absent(status);
    return run.extras.hours.until_ms > a->wall_ms ? report_failure(a, &run) : STATUS_OK;
}

/* --- the items --- */

static enum status note_hold(struct apply *a, struct open_run *run, const struct held_run *item)
{
    struct run_hours *hours = &run->extras.hours;
    const bool is_news = item->until_ms != 0 && (item->waits > hours->waits || hours->waits == 0);
    hours->waits = item->until_ms != 0 ? item->waits : 0;
    if (item->until_ms != 0)
        hours->until_ms = item->until_ms;
    TRY(save_open(a, run));
    return is_news ? report_failure(a, run) : STATUS_OK;
}

static const char *describe_skip(const struct held_run *item)
{
    if (item->end == REASON_MISSED && item->until_ms != INT64_MAX)
        return "its calendars allow no start before end_at";
    if (item->end == REASON_MISSED)
        return "its calendars allow no later start";
    if (item->end == REASON_CATCHUP_WINDOW)
        return "its catchup_window ended while it was waiting for the end of the excluded hours";
    return "it was waiting for the end of the excluded hours";
}

/* Hosts that have begun finish their attempts. */
static enum status end_run(struct apply *a, struct open_run *run, const struct held_run *item)
{
    if (is_under_way(run))
        return rollout_stop_held(a, &run->execution, item->end);

    const struct run_result result = policy_give_up(run_last_outcome(run), item->end);
    struct run_end end = plain_end(a, result.status, result.reason);
    if (result.status == RUN_SKIPPED)
        end.error = describe_skip(item);

    struct job_marks marks;
    TRY(need_marks(a, run->serial, &marks));
    TRY(finish_run(a, run, true, &marks, &end));
    return save_marks(a, run->serial, &marks);
}

static enum status follow_item(struct apply *a, const struct held_run *item)
{
    struct open_run run;
    const enum status status = load_open(a, &item->execution, &run);
    TRY(or_absent(status));

    const bool needs_start = item->waits > 0 || item->end != REASON_NONE;
    const bool fits = !status && run.attempt == item->attempt && (!needs_start || run_pending_starts(&run) > 0);
    if (!fits) {
        apply_void_item(a, STATUS_STALE);
        return STATUS_OK;
    }
    return item->end != REASON_NONE ? end_run(a, &run, item) : note_hold(a, &run, item);
}

enum status apply_excluded_hours(struct apply *a)
{
    a->item_count = take_u32(&a->body);
    for (uint32_t i = 0; i < a->item_count && !a->body.failed; i++) {
        struct held_run item = {.execution = take_id(&a->body)};
        item.attempt = take_u32(&a->body);
        item.until_ms = take_i64(&a->body);
        item.waits = take_u32(&a->body);
        item.end = (enum reason)take_enum(&a->body, REASON_COUNT);

        const bool is_known_end = item.end == REASON_NONE || item.end == REASON_SUPERSEDED ||
                                  item.end == REASON_CATCHUP_WINDOW || item.end == REASON_MISSED;
        a->body.failed |= !is_known_end || item.until_ms < 0;
        if (!a->body.failed)
            TRY(follow_item(a, &item));
    }
    return reader_done(&a->body) ? STATUS_OK : apply_malformed(a);
}

/* --- triggers --- */

static bool has_own_node(const struct open_run *run)
{
    return run->pinned && run->node[0] != '\0';
}

enum status run_waits_only_for_held(struct apply *a, const struct open_run *run, bool is_within_set, bool *ret)
{
    const struct row_key *of_set = KEY(&set_runs_table, run->serial, values_key(run->extras.params));
    const struct row_key *of_job = KEY(&open_by_job_table, run->serial);
    struct rows rows = rows_backward(&a->view, is_within_set ? of_set : of_job, NULL, a->err);
    enum status status = STATUS_OK;
    *ret = false;
    while (rows_next_key(&rows)) {
        const struct id execution = key_id(&rows.key, is_within_set ? 2 : 1);
        struct open_run other;
        status = need_open(a, &execution, &other);
        if (status)
            break;

        if (has_own_node(run) && has_own_node(&other) && strcmp(run->node, other.node) != 0)
            continue;
        *ret = run_passes_held(run, &other);
        if (!*ret)
            break;
    }
    return rows_end(&rows, status);
}
