#include "node/views/retry/forgotten.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/json_get.h"
#include "lib/base/time_order.h"
#include "state/policy/owed_work.h"
#include "state/retention/history.h"
#include "state/tables.h"
#include "state/values/params.h"

/* --- the values that older versions of the job had --- */

bool backfill_values_match(const struct backfill_values *values, struct bytes params)
{
    for (struct value at = {.name = NULL}; values_next(values->wanted, &at);) {
        struct value had;
        const bool has_value = values_find(params, at.name, &had) || values_find(values->defaults, at.name, &had);
        if (!has_value || strcmp(had.text, at.text) != 0)
            return false;
    }
    return true;
}

static void free_params(struct params **params)
{
    params_free(*params);
}

/* Finds the digest that a run of the backfill would have had with the parameters that the era declares. *ret stays if
 * such a run would not have done the work. */
static enum status find_digest(const struct backfill_values *values, const struct era *era, uint64_t *ret,
                               struct error *err)
{
    __attribute__((cleanup(free_params))) struct params *declared = NULL;
    TRY(params_compile_stored(json_get(era->document, "params"), &declared, err));

    auto_buffer struct buffer given = {.limit = ENTRY_SIZE_MAX};
    for (struct value at = {.name = NULL}; values_next(values->wanted, &at);)
        if (params_declare(declared, at.name))
            values_append(&given, at.name, at.kind, at.text);

    auto_buffer struct buffer params = {.limit = ENTRY_SIZE_MAX};
    values_merge(buffer_bytes(&given), params_defaults(declared), &params);
    if (given.failed || params.failed)
        return error_no_memory(err);
    if (backfill_values_match(values, buffer_bytes(&params)))
        *ret = deleted_times_digest(buffer_bytes(&params));
    return STATUS_OK;
}

/* Notes the key of the scheduled run for this item of `each`, or with NULL for a job without sets. */
static enum status add_scheduled_key(struct forgotten_times *times, const struct params *declared, const cJSON *set,
                                     struct error *err)
{
    auto_buffer struct buffer own = {.limit = RUN_PARAMS_BYTES_MAX};
    TRY(params_read(declared, set, false, &own, err));
    params_mark_set(declared, &own);

    auto_buffer struct buffer params = {.limit = ENTRY_SIZE_MAX};
    values_merge(buffer_bytes(&own), params_defaults(declared), &params);
    if (params.failed)
        return error_no_memory(err);
    if (times->values.has_sets || backfill_values_match(&times->values, buffer_bytes(&params)))
        times->keys[times->key_count++] = values_key(buffer_bytes(&own));
    return STATUS_OK;
}

static int compare_keys(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a;
    const uint64_t y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

static enum status read_scheduled_keys(struct forgotten_times *times, const struct era *era, struct error *err)
{
    __attribute__((cleanup(free_params))) struct params *declared = NULL;
    TRY(params_compile_stored(json_get(era->document, "params"), &declared, err));

    const cJSON *sets = json_get(era->document, "each");
    times->era = era;
    times->key_count = 0;
    if (!cJSON_IsArray(sets))
        return add_scheduled_key(times, declared, NULL, err);

    for (const cJSON *set = sets->child; set != NULL && times->key_count < JOB_SETS_MAX; set = set->next)
        TRY(add_scheduled_key(times, declared, set, err));
    qsort(times->keys, times->key_count, sizeof *times->keys, compare_keys);
    return STATUS_OK;
}

/* --- the facts of a time --- */

enum status forgotten_times_init(struct forgotten_times *ret, struct timetable *timetable,
                                 struct backfill_values values, int64_t recorded_since_ms, struct error *err)
{
    const uint64_t serial = timetable->spec.serial;
    *ret = (struct forgotten_times){.timetable = timetable, .values = values};
    TRY(deleted_times_read(timetable->view, serial, true, &ret->successes, err));
    TRY(deleted_times_read(timetable->view, serial, false, &ret->failures, err));
    TRY(history_complete_since(timetable->view, serial, false, &ret->scheduled_until_ms, err));

    /* The ledgers of the hosts have the successes of an autonomous job. */
    ret->known_since_ms = timetable->spec.rules.is_autonomous ? INT64_MAX : recorded_since_ms;
    ret->forgotten_until_ms = later(ret->scheduled_until_ms, ret->successes.forgotten_to_ms + 1);
    for (uint32_t i = 0; i < ret->successes.count; i++)
        ret->forgotten_until_ms = later(ret->forgotten_until_ms, ret->successes.series[i].last_ms + 1);

    ret->digests = calloc(timetable->era_count, sizeof *ret->digests);
    if (ret->digests == NULL)
        return error_no_memory(err);
    for (uint32_t i = 0; i < timetable->era_count; i++) {
        ret->digests[i] = deleted_times_digest(values.wanted);
        if (ret->successes.count > 0)
            TRY(find_digest(&values, &timetable->eras[i], &ret->digests[i], err));
    }
    return STATUS_OK;
}

void forgotten_times_deinit(struct forgotten_times *times)
{
    free(times->digests);
    times->digests = NULL;
}

/* Whether the time was due, and has had a run that retention may have deleted. */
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

/* Sets `was_scheduled` and `knows_failures` for a job that has a schedule of its own. */
static enum status read_schedule(struct forgotten_times *times, const struct work_key *work, struct past_time *ret,
                                 struct error *err)
{
    TRY(had_scheduled_run(times, work, &ret->was_scheduled, err));
    const struct era *era = timetable_era(times->timetable, work->due_ms);
    if (!ret->was_scheduled || era == NULL)
        return STATUS_OK; /* Without the version, the run may have had any values. */

    if (era != times->era)
        TRY(read_scheduled_keys(times, era, err));
    const bool has_key =
        bsearch(&work->values, times->keys, times->key_count, sizeof *times->keys, compare_keys) != NULL;
    ret->was_scheduled = times->values.has_sets ? has_key : times->key_count > 0;

    /* After an edit of a default, the failures of equal values have another key. */
    const bool is_recorded =
        work->due_ms >= times->known_since_ms && !deleted_times_may_lack(&times->failures, work->due_ms);
    ret->knows_failures = has_key && is_recorded;
    return STATUS_OK;
}

/* Sets `was_repeated` and `may_be_repeated`. */
static void read_repetitions(const struct forgotten_times *times, const struct forgotten_work *work,
                             struct past_time *ret)
{
    const struct deleted_times *successes = &times->successes;
    const int64_t due_ms = work->key.due_ms;
    ret->may_be_repeated = deleted_times_may_lack(successes, due_ms);
    if (work->joined_ms != 0) {
        /* The values of a join depend on its parents, so any noted success may be that of this work. */
        for (uint32_t i = 0; i < successes->count; i++)
            ret->may_be_repeated |= deleted_times_have(successes, successes->series[i].values, due_ms);
    } else if (times->timetable->spec.rules.set_count > 0) {
        ret->was_repeated = deleted_times_have(successes, work->key.values, due_ms);
    } else {
        for (uint32_t i = 0; i < times->timetable->era_count; i++)
            if (i == 0 || times->digests[i] != times->digests[i - 1])
                ret->was_repeated |= deleted_times_have(successes, times->digests[i], due_ms);
    }
}

/* Sets `has_own_problem` and `is_within_problem`. */
static enum status read_problems(struct state_view *view, const struct work_key *work, struct past_time *ret,
                                 struct error *err)
{
    struct row_key key;
    struct problem_time time;
    enum status status = state_find_problem_time(view, work, &key, &time, err);
    ret->has_own_problem = status == STATUS_OK;
    if (status != STATUS_NOT_FOUND)
        return status;

    struct problem problem;
    status = row_get(view, KEY(&problems_table, work->serial, work->values, PROBLEM_WORK, 0), &problem, err);
    if (status)
        return or_absent(status);

    /* If only some hosts lack the work, the times in between may have succeeded on the others. */
    const bool is_in_range = problem.since_ms <= work->due_ms && work->due_ms <= problem.last_ms;
    ret->has_own_problem = work->due_ms == problem.last_ms;
    ret->is_within_problem = is_in_range && (problem.host_count == 0 || work->due_ms == problem.since_ms);
    return STATUS_OK;
}

enum status forgotten_times_judge(struct forgotten_times *times, const struct forgotten_work *work,
                                  bool *ret_is_left_out, struct error *err)
{
    const int64_t due_ms = work->key.due_ms;
    struct past_time time = {.was_scheduled = false};
    const bool has_failed = work->has_failed || deleted_times_have(&times->failures, work->key.values, due_ms);
    read_repetitions(times, work, &time);
    if (!has_failed && work->joined_ms != 0)
        time.was_scheduled = work->joined_ms < times->scheduled_until_ms && due_ms >= times->timetable->job.created_ms;
    else if (!has_failed)
        TRY(read_schedule(times, &work->key, &time, err));

    if (policy_classify_past_time(&time) != PAST_UNDONE) /* Otherwise no problem can change the result. */
        TRY(read_problems(times->timetable->view, &work->key, &time, err));

    const enum past_result_kind result = policy_classify_past_time(&time);
    *ret_is_left_out = result != PAST_UNDONE;
    if (*ret_is_left_out)
        add_time(result == PAST_DONE ? &times->done : &times->unknown, due_ms);
    return STATUS_OK;
}

/* --- words --- */

static void warn_of_span(const struct forgotten_span *span, const char *code, const char *effect,
                         struct warnings *warnings)
{
    if (span->count == 0)
        return;

    char first[TIME_TEXT_SIZE];
    char last[TIME_TEXT_SIZE];
    time_format(span->first_ms, first);
    time_format(span->last_ms, last);
    if (span->count == 1)
        warnings_add(warnings, code, "", "retention has deleted the runs of 1 due time, %s; %s", first, effect);
    else
        warnings_add(warnings, code, "", "retention has deleted the runs of %" PRId64 " due times from %s to %s; %s",
                     span->count, first, last, effect);
}

void forgotten_times_warn(const struct forgotten_times *times, struct warnings *warnings)
{
    warn_of_span(&times->done, "work_left_out",
                 "they have succeeded, so they are left out unless you give include_done (--include-done)", warnings);
    warn_of_span(&times->unknown, "result_forgotten",
                 "they may have succeeded, so they are left out; check that, and run the missing times with "
                 "include_done (--include-done)",
                 warnings);
}
