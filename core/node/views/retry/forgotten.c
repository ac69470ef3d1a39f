#include "node/views/retry/forgotten.h"

#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/time_order.h"
#include "state/jobs/selection.h"
#include "state/retention/history.h"
#include "state/tables.h"

#include <inttypes.h>

/* Whether `sets` is the list `older`, perhaps without some items. NULL: the job has no sets. */
static bool had_each_set(const cJSON *older, const cJSON *sets)
{
    if (!cJSON_IsArray(older) || !cJSON_IsArray(sets))
        return older == sets || cJSON_Compare(older, sets, true);

    const cJSON *wanted = sets->child;
    for (const cJSON *set = older->child; set != NULL && wanted != NULL; set = set->next)
        if (cJSON_Compare(set, wanted, true))
            wanted = wanted->next;
    return wanted == NULL;
}

/* Since when the schedule has run the job with its present defaults and sets, as far as the stored versions say. */
static enum status find_values_since(const struct timetable *timetable, int64_t *ret_ms, struct error *err)
{
    struct job_row job;
    TRY(state_get_job(timetable->view, &timetable->spec.id, &job, err));
    auto_json cJSON *params = document_member_parse(job.document, "params");
    auto_json cJSON *sets = document_member_parse(job.document, "each");

    for (uint32_t version = job.version - 1;; version--) {
        *ret_ms = job.updated_ms;
        const enum status status =
            row_get(timetable->view, KEY(&versions_table, timetable->spec.serial, version), &job, err);
        if (status)
            return or_absent(status);

        auto_json cJSON *old_params = document_member_parse(job.document, "params");
        auto_json cJSON *old_sets = document_member_parse(job.document, "each");
        if (!cJSON_Compare(old_params, params, true) || !had_each_set(old_sets, sets))
            return STATUS_OK;
    }
}

enum status forgotten_times_init(struct forgotten_times *ret, struct timetable *timetable, bool is_scheduled,
                                 int64_t recorded_since_ms, struct error *err)
{
    const uint64_t serial = timetable->spec.serial;
    *ret = (struct forgotten_times){.timetable = timetable};
    TRY(deleted_times_read(timetable->view, serial, true, &ret->successes, err));
    TRY(deleted_times_read(timetable->view, serial, false, &ret->failures, err));
    if (!is_scheduled)
        return STATUS_OK;

    int64_t since_ms = timetable->eras[0].from_ms;
    if (timetable->spec.rules.is_autonomous) /* the ledgers of its hosts have its successes */
        since_ms = INT64_MAX;
    else if (timetable->spec.rules.param_names.size > 0)
        TRY(find_values_since(timetable, &since_ms, err));
    ret->known_since_ms = later(since_ms, recorded_since_ms);

    return history_complete_since(timetable->view, serial, false, &ret->scheduled_until_ms, err);
}

static enum status had_scheduled_run(const struct forgotten_times *times, const struct work_key *work, bool *ret,
                                     struct error *err)
{
    struct timetable *timetable = times->timetable;
    if (work->due_ms >= times->scheduled_until_ms || work->due_ms < timetable->job.created_ms)
        return STATUS_OK;

    int64_t next_ms = 0;
    const bool was_due = timetable_after(timetable, work->due_ms - 1, &next_ms) && next_ms == work->due_ms;
    if (!was_due && timetable_era(timetable, work->due_ms) != NULL)
        return STATUS_OK;

    struct dropped_range range = {.last_ms = 0};
    struct rows rows = rows_backward(timetable->view, KEY(&ranges_table, work->serial),
                                     KEY(&ranges_table, work->serial, work->due_ms), err);
    const enum status status = rows_first(&rows, &range);
    *ret = status != STATUS_OK || range.last_ms < work->due_ms;
    return or_absent(status);
}

static void add_time(struct forgotten_span *span, int64_t due_ms)
{
    if (span->count == 0)
        span->first_ms = due_ms;
    span->count += span->count == 0 || due_ms != span->last_ms; /* the sets of a job share a time */
    span->last_ms = due_ms;
}

enum status forgotten_times_judge(struct forgotten_times *times, const struct forgotten_work *work, bool *ret_is_done,
                                  struct error *err)
{
    const int64_t due_ms = work->key.due_ms;
    const bool has_sets = times->timetable->spec.rules.set_count > 0;
    const uint64_t values = has_sets ? work->key.values : deleted_times_digest(work->params);
    const bool was_repeated = deleted_times_have(&times->successes, values, due_ms);
    bool was_scheduled = false;
    *ret_is_done = false;
    if (!work->has_failed && !deleted_times_have(&times->failures, work->key.values, due_ms))
        TRY(had_scheduled_run(times, &work->key, &was_scheduled, err));

    const bool may_be_done = was_repeated || was_scheduled || deleted_times_may_lack(&times->successes, due_ms);
    if (!may_be_done)
        return STATUS_OK;

    struct row_key key;
    struct problem_time missing;
    const enum status status = state_find_problem_time(times->timetable->view, &work->key, &key, &missing, err);
    if (status != STATUS_NOT_FOUND)
        return status;

    const bool is_known = due_ms >= times->known_since_ms && !deleted_times_may_lack(&times->failures, due_ms);
    *ret_is_done = was_repeated || (was_scheduled && is_known);
    add_time(*ret_is_done ? &times->done : &times->unknown, due_ms);
    return STATUS_OK;
}

static void warn_of_span(const struct forgotten_span *span, const char *code, const char *effect,
                         struct warnings *warnings)
{
    if (span->count == 0)
        return;

    char first[TIME_TEXT_SIZE];
    char last[TIME_TEXT_SIZE];
    time_format(span->first_ms, first);
    time_format(span->last_ms, last);
    warnings_add(warnings, code, "", "retention has deleted the runs of %" PRId64 " due time%s from %s to %s; %s",
                 span->count, span->count == 1 ? "" : "s", first, last, effect);
}

void forgotten_times_warn(const struct forgotten_times *times, struct warnings *warnings)
{
    warn_of_span(&times->done, "work_left_out",
                 "they have succeeded, so they are left out unless you give include_done (--include-done)", warnings);
    warn_of_span(&times->unknown, "may_repeat_work",
                 "they may have succeeded, and run again unless you cancel the backfill (--cancel)", warnings);
}
