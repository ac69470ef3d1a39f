/* Backfills: runs for times of the past. This file finds the due times and begins a backfill; the leader then starts
 * the runs (state/scheduler/backfills.c). */
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/array.h"
#include "lib/base/clock.h"
#include "lib/base/codec.h"
#include "lib/base/json_get.h"
#include "lib/base/scalar.h"
#include "node/api/hosts/copies.h"
#include "node/api/jobs/backfill_sets.h"
#include "node/api/jobs/jobs.h"
#include "node/api/request/answer.h"
#include "node/api/request/change.h"
#include "node/api/request/job_scope.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "lib/base/messages/field_errors.h"
#include "node/job/given.h"
#include "model/read_member.h"
#include "node/views/backfill/joins.h"
#include "node/views/backfill/moved_times.h"
#include "node/views/dropped_work.h"
#include "node/views/private_params.h"
#include "node/views/retry/warnings.h"
#include "state/level.h"
#include "state/policy/owed_work.h"
#include "state/retention/history.h"
#include "state/rounds/joined.h"
#include "state/tables.h"
#include "node/views/retry/forgotten.h"
#include "lib/base/cleanup.h"

#define BACKFILL_ID_PREFIX "backfill_"

enum {
    COUNTED_MAX = 1000000,                              /* due times that a refusal counts */
    BACKFILL_ROW_MAX = 1024 + 6 * RUN_PARAMS_BYTES_MAX, /* as JSON, with escapes */
    FAILED_ROUNDS_SHOWN = 50,
    CLIENT_AHEAD_MAX_MS = 5000, /* a `to` within it is the "now" of a client whose clock is ahead */
};

static const char no_backfill[] = "the job has no such backfill; a backfill is deleted when its last run has ended";

struct done_due_times {
    int64_t *times; /* ascending */
    uint32_t count, capacity;
};

/* The client's request, and the result of the search. */
struct filling {
    struct change change;
    struct zone_loader zones;
    int64_t from_ms, to_ms, parallel, most_active;
    bool with_done, no_dependents, is_on_hosts;
    int64_t recorded_since_ms; /* retention has deleted nothing newer for its age */
    int64_t arrived_ms;
    cJSON *body;
    /* written on the thread pool; begin_search clears all from here on: */
    bool has_looked;
    int64_t number;                  /* as in struct backfill_row */
    const struct schedule *schedule; /* of the job, during the search */
    struct given_values given;
    struct backfill_sets sets;
    struct buffer defaults, wanted; /* parameters: of the job, and of the new runs */
    uint64_t serial;                /* of the job, if the request has parameters */
    bool has_other_params;          /* than the defaults */
    struct failed_round {
        struct id id;
        int64_t due_time_ms;
    } failed[FAILED_ROUNDS_SHOWN]; /* of due times that are left out; the newest first */
    uint32_t failed_count;
    int64_t planned_reads;   /* due times and sets of active backfills */
    int64_t forgotten_reads; /* of sets whose runs may be deleted */
    bool has_planned;
    struct forgotten_times forgotten;   /* zeros with `with_done` */
    struct done_due_times unsuccessful; /* work_hash of the scheduled runs that have not succeeded */
    struct id job_id, id;
    int64_t total, left;          /* due times of the schedule; those that get a run */
    int64_t first_ms, last_ms;    /* of those that get a run */
    struct buffer left_out, text; /* text: the answer to a preview */
    bool is_join;
    struct buffer joined; /* then: as in struct backfill_row */
    struct buffer times;  /* as in struct backfill_row */
    struct warnings warnings;
};

static void end_search(struct filling *filling)
{
    forgotten_times_deinit(&filling->forgotten);
    free(filling->unsuccessful.times);
    given_deinit(&filling->given);
    backfill_sets_deinit(&filling->sets);
    buffer_deinit(&filling->defaults);
    buffer_deinit(&filling->wanted);
    buffer_deinit(&filling->left_out);
    buffer_deinit(&filling->text);
    buffer_deinit(&filling->joined);
    buffer_deinit(&filling->times);
    warnings_deinit(&filling->warnings);
}

static void begin_search(struct filling *filling)
{
    const size_t start = offsetof(struct filling, has_looked);
    memset((char *)filling + start, 0, sizeof *filling - start);
    buffer_init(&filling->left_out, BACKFILL_ROW_MAX);
    buffer_init(&filling->text, API_ANSWER_MAX);
    buffer_init(&filling->joined, JOINED_BYTES_MAX);
    buffer_init(&filling->times, (size_t)(BACKFILL_MOVED_TIMES_MAX + 1) * BACKFILL_TIME_SIZE);
    warnings_init(&filling->warnings);
}

static void filling_deinit(struct change *change)
{
    struct filling *filling = (struct filling *)change;
    cJSON_Delete(filling->body);
    end_search(filling);
}

/* --- the request --- */

static int64_t read_time(const struct fields *fields, const char *key)
{
    const cJSON *value = field_get(fields, key);
    struct error err;
    int64_t ms = 0;
    if (!cJSON_IsString(value) || time_parse(value->valuestring, strlen(value->valuestring), &ms, &err) != STATUS_OK)
        field_refuse(fields, key, "must be a time such as \"2027-01-01T00:00:00Z\"");
    return ms;
}

static int64_t read_parallel(const struct fields *fields)
{
    const cJSON *value = field_get(fields, "parallel");
    if (value == NULL)
        return 1;
    double number = cJSON_IsNumber(value) ? value->valuedouble : 0;
    if (cJSON_IsString(value))
        (void)scalar_read_number(value->valuestring, &number); /* other text leaves 0 */
    if (number >= 1 && number <= BACKFILL_PARALLEL_MAX && number == (double)(int64_t)number)
        return (int64_t)number;
    field_refuse(fields, "parallel", "must be a whole number from 1 to %d", BACKFILL_PARALLEL_MAX);
    return 1;
}

static enum status read_range(struct change *change, const struct http_request *request, struct error *err)
{
    struct filling *filling = (struct filling *)change;
    const struct fields fields = change->body;
    (void)request;
    (void)err;
    begin_search(filling);
    filling->zones = scheduler_zone_loader(change->api->config.scheduler);
    filling->body = change_take_body(change);
    filling->from_ms = read_time(&fields, "from");
    filling->to_ms = read_time(&fields, "to");
    filling->parallel = read_parallel(&fields);
    filling->with_done = field_bool(&fields, "include_done", false);
    filling->no_dependents = !field_bool(&fields, "dependents", true);
    if (fields.errors->count > 0)
        return STATUS_INVALID;
    const int64_t now_ms = cluster_wall_ms(change->api->config.cluster);
    filling->arrived_ms = now_ms;
    filling->recorded_since_ms = now_ms - config_in_force(change->api->config.config)->storage.execution_retention_ms;
    if (filling->to_ms > now_ms && filling->to_ms <= now_ms + CLIENT_AHEAD_MAX_MS)
        filling->to_ms = now_ms;
    if (filling->to_ms > now_ms)
        field_refuse(&fields, "to", "is in the future");
    else if (filling->from_ms > filling->to_ms)
        field_refuse(&fields, "from", "is after to");
    return STATUS_OK;
}

/* --- on the thread pool: the due times --- */

static int compare_times(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
    return (x > y) - (x < y);
}

static bool done_due_times_have(const struct done_due_times *done, int64_t due_time_ms)
{
    return done->count > 0 &&
           bsearch(&due_time_ms, done->times, done->count, sizeof *done->times, compare_times) != NULL;
}

static enum status add_done(struct done_due_times *done, int64_t due_time_ms, struct error *err)
{
    if (!ARRAY_RESERVE(&done->times, &done->capacity, done->count + 1))
        return error_no_memory(err);
    done->times[done->count++] = due_time_ms;
    return STATUS_OK;
}

static void sort_done(struct done_due_times *done)
{
    if (done->count > 0)
        qsort(done->times, done->count, sizeof *done->times, compare_times);
}

static enum status find_wanted(struct filling *filling, const struct timetable *timetable, struct error *err)
{
    const struct job_rules *rules = &timetable->spec.rules;
    if (backfill_sets_pick(rules, buffer_bytes(&filling->given.params), &filling->sets, err) != STATUS_OK)
        return err->code;
    buffer_init(&filling->defaults, ENTRY_SIZE_MAX);
    buffer_init(&filling->wanted, ENTRY_SIZE_MAX);
    buffer_append(&filling->defaults, rules->params.data, rules->params.size);
    values_merge(buffer_bytes(&filling->given.params), rules->params, &filling->wanted);
    filling->has_other_params = !values_include(rules->params, buffer_bytes(&filling->given.params));
    return filling->defaults.failed == STATUS_OK && filling->wanted.failed == STATUS_OK ? STATUS_OK
                                                                                        : error_no_memory(err);
}

static struct backfill_values values_of(const struct filling *filling)
{
    return (struct backfill_values){buffer_bytes(&filling->wanted), buffer_bytes(&filling->defaults),
                                    filling->sets.count > 0};
}

static bool has_wanted(const struct filling *filling, struct bytes params)
{
    const struct backfill_values values = values_of(filling);
    if (values.has_sets)
        return backfill_sets_have(&filling->sets, values_key(params));
    return backfill_values_match(&values, params);
}

/* Keeps the due time in `failed` instead of `done` if a later step of its round did not succeed. */
static enum status add_success(struct filling *filling, struct state_view *view, struct failed_round run,
                               struct done_due_times *done, struct error *err)
{
    struct round_row round;
    const bool matters = !filling->no_dependents && filling->failed_count < FAILED_ROUNDS_SHOWN &&
                         run.due_time_ms >= filling->from_ms && run.due_time_ms <= filling->to_ms;
    const enum status status = matters ? state_get_round(view, &run.id, &round, err) : STATUS_NOT_FOUND;
    if (status != STATUS_OK && status != STATUS_NOT_FOUND)
        return status;
    if (status != STATUS_OK || (round_status(&round) != RUN_FAILED && round_status(&round) != RUN_CANCELLED))
        return add_done(done, run.due_time_ms, err);
    for (uint32_t i = 0; i < filling->failed_count; i++)
        if (filling->failed[i].due_time_ms == run.due_time_ms)
            return STATUS_OK;
    filling->failed[filling->failed_count++] = run;
    return STATUS_OK;
}

/* Drops the failed rounds whose due times have a better one. The due times of the others count as done, too. */
static enum status settle_failed(struct filling *filling, struct done_due_times *done, struct error *err)
{
    enum status status = STATUS_OK;
    uint32_t kept = 0;
    sort_done(done);
    for (uint32_t i = 0; i < filling->failed_count; i++)
        if (filling->sets.count > 1 || !done_due_times_have(done, filling->failed[i].due_time_ms))
            filling->failed[kept++] = filling->failed[i];
    filling->failed_count = kept;
    for (uint32_t i = 0; i < kept && status == STATUS_OK; i++)
        status = add_done(done, filling->failed[i].due_time_ms, err);
    return status;
}

static void write_failed(struct json_writer *w, const struct filling *filling)
{
    char text[ID_TEXT_SIZE];
    if (filling == NULL || filling->failed_count == 0)
        return;
    json_key(w, "failed_rounds");
    json_array_begin(w);
    for (uint32_t i = filling->failed_count; i > 0; i--) {
        id_format(EXECUTION_ID_PREFIX, &filling->failed[i - 1].id, text);
        json_string(w, text);
    }
    json_array_end(w);
}

/* A step that a retry has reopened may have no open run yet. */
static enum status add_if_reopened(struct state_view *view, uint64_t serial, struct failed_round run,
                                   struct done_due_times *done, struct error *err)
{
    struct round round = {.id = run.id};
    struct step_row step;
    uint64_t found = 0;
    enum status status = state_get_round(view, &run.id, &round.row, err);
    if (!status && round.row.active > 0)
        status = state_next_step(view, &round, serial - 1, &found, &step, err);
    return !status && found == serial && !step_has_result(&step) ? add_done(done, run.due_time_ms, err)
                                                                 : or_absent(status);
}

static enum status add_done_set(struct filling *filling, struct done_set set, struct error *err)
{
    return filling->sets.count > 0 ? backfill_sets_add_done(&filling->sets, set, err) : STATUS_OK;
}

static enum status add_open(struct filling *filling, const struct open_run *run, struct done_due_times *done,
                            struct error *err)
{
    if (!has_wanted(filling, run->extras.params))
        return STATUS_OK;
    const struct backfill_time time = {run->scheduled_ms, run->extras.moved_from_ms};
    const struct done_set set = {moved_times_current(filling->schedule, time), values_key(run->extras.params)};
    const enum status status = add_done(done, set.due_ms, err);
    return status ? status : add_done_set(filling, set, err);
}

static int64_t work_hash(struct done_set work)
{
    return (int64_t)hash64(work.key, &work.due_ms, sizeof work.due_ms);
}

static enum status add_ended(struct filling *filling, const struct timetable *timetable, const struct id *id,
                             const struct execution_row *ended, struct done_due_times *done, struct error *err)
{
    const int64_t due_ms = moved_times_current_of_ended(filling->schedule, ended);
    const struct failed_round run = {id_is_zero(&ended->round) ? *id : ended->round, due_ms};
    const struct done_set set = {due_ms, values_key(ended->params)};
    const bool is_success = ended->status == RUN_SUCCESS;
    const uint32_t count = done->count;
    if (!has_wanted(filling, ended->params))
        return STATUS_OK;
    const bool was_due = ended->trigger == TRIGGER_SCHEDULE || ended->trigger == TRIGGER_CATCHUP;
    if (was_due && !is_success)
        TRY(add_done(&filling->unsuccessful, work_hash(set), err));
    const enum status status = is_success ? add_success(filling, timetable->view, run, done, err)
                                          : add_if_reopened(timetable->view, timetable->spec.serial, run, done, err);
    return status || !(is_success || done->count > count) ? status : add_done_set(filling, set, err);
}

/* Due times with a run that has the wanted parameters, and has succeeded or not ended. */
static enum status find_done(struct filling *filling, const struct timetable *timetable, struct done_due_times *done,
                             struct error *err)
{
    struct open_run open;
    struct execution_row ended;
    struct id at = timetable->marks.newest;
    enum status status = STATUS_OK;
    while (status == STATUS_OK && !id_is_zero(&at)) {
        status = state_get_open(timetable->view, &at, &open, err);
        if (status == STATUS_OK) {
            status = add_open(filling, &open, done, err);
            at = open.previous;
        } else if (status == STATUS_NOT_FOUND) {
            status = state_get_execution(timetable->view, &at, &ended, err);
            if (status != STATUS_OK)
                break;
            status = add_ended(filling, timetable, &at, &ended, done, err);
            at = ended.previous;
        }
    }
    /* NOT_FOUND: retention has deleted the rest */
    return status == STATUS_OK || status == STATUS_NOT_FOUND ? settle_failed(filling, done, err) : status;
}

/* Adds the due times that autonomous hosts have reported. Most of them have no run. */
static enum status find_reported(struct filling *filling, const struct timetable *timetable, const struct era *era,
                                 struct done_due_times *done, struct error *err)
{
    struct done_due_times all = {.times = NULL};
    enum status status = STATUS_OK;
    for (int64_t at_ms = filling->from_ms - 1; status == STATUS_OK && all.count < BACKFILL_DUE_TIMES_MAX &&
                                               era_next(era, at_ms, &at_ms) && at_ms <= filling->to_ms;)
        status = add_done(&all, at_ms, err);
    enum reported_work *reports = status == STATUS_OK ? calloc(all.count + 1, sizeof *reports) : NULL;
    status = reports != NULL ? copies_find_done(timetable->view, &filling->job_id, timetable->spec.serial, all.times,
                                                all.count, reports, err)
                             : error_no_memory(err);
    for (uint32_t i = 0; reports != NULL && i < all.count && status == STATUS_OK; i++) {
        if (reports[i] == REPORTED_DONE)
            status = add_done(done, all.times[i], err);
        else if (reports[i] == REPORTED_UNDONE)
            status = add_done(&filling->unsuccessful, work_hash((struct done_set){all.times[i], 0}), err);
    }
    free(reports);
    free(all.times);
    return status;
}

static enum status refuse_comparison(const char *with, struct error *err)
{
    return error_set_field(err, STATUS_INVALID, "/to",
                           "more than %d runs in this range must be compared with %s; choose a shorter one",
                           COUNTED_MAX, with);
}

/* Adds the due times that this active backfill runs with the wanted parameters, from position `first` on. `of_row`: its
 * sets. */
static enum status add_planned(struct filling *filling, const struct backfill_row *row, int64_t first,
                               const struct backfill_sets *of_row, const struct era *era, struct done_due_times *done,
                               struct error *err)
{
    const uint8_t *bits = row->left_out.data;
    enum status status = STATUS_OK;
    int64_t at_ms = first == 0 ? row->from_ms - 1 : row->cursor_ms;
    for (size_t at = (size_t)first; !status; at++) {
        if (filling->planned_reads++ >= COUNTED_MAX)
            return refuse_comparison("active backfills", err);
        if (!moved_times_next_planned(row, era, filling->schedule, (int64_t)at, &at_ms) || at_ms > filling->to_ms)
            break;
        if (at_ms < filling->from_ms || (at / 8 < row->left_out.size && (bits[at / 8] >> at % 8 & 1) != 0))
            continue;
        filling->planned_reads += of_row->count;
        filling->has_planned |= of_row->count == 0;
        status = add_done(done, at_ms, err);
        for (uint32_t i = 0; i < of_row->count && !status; i++) {
            const uint64_t key = of_row->keys[i];
            if (!backfill_sets_have(&filling->sets, key) || sets_done_have(row->done_sets, at_ms, key))
                continue;
            filling->has_planned = true;
            status = add_done_set(filling, (struct done_set){at_ms, key}, err);
        }
    }
    return status;
}

static enum status find_planned(struct filling *filling, struct timetable *timetable, struct done_due_times *done,
                                struct error *err)
{
    struct backfill_row row;
    enum status status = STATUS_OK;
    struct rows rows = rows_of(timetable->view, KEY(&backfills_table, timetable->spec.serial), err);
    while (!status && rows_next(&rows, &row)) {
        struct backfill_sets of_row = {.count = 0};
        const int64_t first = policy_backfill_owns_from(&row, filling->arrived_ms, filling->with_done);
        if (first >= row.total || row.joined.size > 0 || row.to_ms < filling->from_ms)
            continue;
        struct era *era = timetable_era_of_backfill(timetable, &row);
        status = era_compile(timetable, era, err);
        if (!status)
            status = backfill_sets_pick(&timetable->spec.rules, row.params, &of_row, err);
        if (!status &&
            (filling->sets.count > 0 ? of_row.count > 0 : of_row.count == 0 && has_wanted(filling, row.params)))
            status = add_planned(filling, &row, first, &of_row, era, done, err);
        backfill_sets_deinit(&of_row);
    }
    if (filling->has_planned)
        warn_of_active_backfill(&filling->warnings);
    return rows_end(&rows, status);
}

static enum status set_too_many_due_times(const struct filling *filling, struct error *err)
{
    return error_set_field(err, STATUS_INVALID, "/to",
                           "the job has %s%lld due times in this range, and a backfill takes %d; choose a shorter one",
                           filling->total > COUNTED_MAX ? "more than " : "",
                           (long long)(filling->total > COUNTED_MAX ? COUNTED_MAX : filling->total),
                           BACKFILL_DUE_TIMES_MAX);
}

static enum status judge_forgotten(struct filling *filling, struct done_set set, bool *ret_is_left_out,
                                   struct error *err)
{
    const struct forgotten_work work = {.key = {filling->forgotten.timetable->spec.serial, set.key, set.due_ms},
                                        .has_failed = done_due_times_have(&filling->unsuccessful, work_hash(set))};
    return forgotten_times_judge(&filling->forgotten, &work, ret_is_left_out, err);
}

/* Plans the runs of this time. *ret_is_left_out: it gets none, because its work is done or may be. */
static enum status plan_due_time(struct filling *filling, const struct done_due_times *done, int64_t due_ms,
                                 bool *ret_is_left_out, struct error *err)
{
    const bool may_be_forgotten = !filling->with_done && due_ms < filling->forgotten.forgotten_until_ms;
    if (filling->sets.count == 0) {
        const struct done_set work = {due_ms, values_key(buffer_bytes(&filling->given.params))};
        *ret_is_left_out = done_due_times_have(done, due_ms);
        return !*ret_is_left_out && may_be_forgotten ? judge_forgotten(filling, work, ret_is_left_out, err) : STATUS_OK;
    }

    bool is_done[JOB_SETS_MAX];
    backfill_sets_find_done(&filling->sets, due_ms, is_done);
    for (uint32_t i = 0; may_be_forgotten && i < filling->sets.count; i++) {
        if (filling->forgotten_reads++ >= COUNTED_MAX)
            return refuse_comparison("deleted runs", err);
        if (!is_done[i])
            TRY(judge_forgotten(filling, (struct done_set){due_ms, filling->sets.keys[i]}, &is_done[i], err));
    }
    *ret_is_left_out = !backfill_sets_take_time(&filling->sets, due_ms, is_done);
    return STATUS_OK;
}

/* Notes a due time that gets a run. They come in ascending order. */
static void note_due_time(struct filling *filling, int64_t due_ms, struct json_writer *list)
{
    if (filling->first_ms == 0)
        filling->first_ms = due_ms;
    filling->last_ms = due_ms;
    if (list != NULL)
        json_time(list, due_ms);
}

/* `list` NULL: only counts. */
static enum status walk_due_times(struct filling *filling, const struct era *era, const struct era_calendars *calendars,
                                  const struct done_due_times *done, struct json_writer *list, struct error *err)
{
    auto_free uint8_t *bits = calloc(1, (BACKFILL_DUE_TIMES_MAX + 7) / 8);
    if (bits == NULL)
        return error_no_memory(err);
    int64_t at_ms = filling->from_ms - 1;
    while (filling->total <= COUNTED_MAX && era_next(era, at_ms, &at_ms) && at_ms <= filling->to_ms) {
        int64_t position = filling->total++;
        if (position >= BACKFILL_DUE_TIMES_MAX)
            continue;
        TRY(moved_times_add(&filling->times, era->schedule, at_ms, err));
        bool is_left_out = era_calendars_refuse(calendars, at_ms) != NULL;
        if (!is_left_out)
            TRY(plan_due_time(filling, done, at_ms, &is_left_out, err));
        if (is_left_out) {
            bits[position / 8] |= (uint8_t)(1U << position % 8);
            continue;
        }
        filling->left++;
        note_due_time(filling, at_ms, list);
    }
    if (filling->left < filling->total)
        buffer_append(
            &filling->left_out, bits,
            (size_t)((filling->total < BACKFILL_DUE_TIMES_MAX ? filling->total : BACKFILL_DUE_TIMES_MAX) + 7) / 8);

    if (filling->total > BACKFILL_DUE_TIMES_MAX)
        return set_too_many_due_times(filling, err);
    if (filling->sets.partial.failed == STATUS_TOO_LARGE)
        return error_set_field(err, STATUS_INVALID, "/to",
                               "too many times in this range are done for only some sets; choose a shorter one");
    return filling->left_out.failed == STATUS_OK && filling->sets.partial.failed == STATUS_OK ? STATUS_OK
                                                                                              : error_no_memory(err);
}

static enum status find_own_times(struct filling *filling, struct timetable *timetable, const struct era *era,
                                  const struct era_calendars *calendars, struct json_writer *list, struct error *err)
{
    struct done_due_times done = {.times = NULL};
    moved_times_prepare(timetable, era->schedule, filling->to_ms);
    filling->schedule = era->schedule;
    enum status status = find_wanted(filling, timetable, err);
    if (status == STATUS_OK && !filling->with_done)
        status = find_done(filling, timetable, &done, err);
    if (status == STATUS_OK)
        status = find_planned(filling, timetable, &done, err);
    if (status == STATUS_OK && !filling->with_done && !filling->has_other_params)
        status = find_reported(filling, timetable, era, &done, err);
    if (status == STATUS_OK && !filling->with_done)
        status =
            forgotten_times_init(&filling->forgotten, timetable, values_of(filling), filling->recorded_since_ms, err);
    sort_done(&done);
    sort_done(&filling->unsuccessful);
    if (status == STATUS_OK)
        status = walk_due_times(filling, era, calendars, &done, list, err);
    free(done.times);
    return status;
}

static enum status find_joined_times(struct filling *filling, struct timetable *timetable,
                                     const struct era_calendars *calendars, struct json_writer *list, struct error *err)
{
    if (!filling->with_done)
        TRY(forgotten_times_init(&filling->forgotten, timetable, values_of(filling), filling->recorded_since_ms, err));

    struct join_backfill plan = {.from_ms = filling->from_ms,
                                 .to_ms = filling->to_ms,
                                 .with_done = filling->with_done,
                                 .arrived_ms = filling->arrived_ms,
                                 .forgotten = &filling->forgotten,
                                 .params = buffer_bytes(&filling->given.params),
                                 .scope = &filling->change.caller->scope,
                                 .zones = filling->zones,
                                 .calendars = calendars,
                                 .runs = &filling->joined,
                                 .warnings = &filling->warnings};
    struct joined_run run;
    const enum status status = join_backfill_plan(&plan, timetable->view, timetable->spec.serial, err);
    filling->left = plan.count;
    filling->total = plan.count + plan.left_out;
    for (int64_t i = 0; status == STATUS_OK && joined_run_at(buffer_bytes(&filling->joined), i, &run); i++)
        note_due_time(filling, run.due_ms, list);
    return status;
}

/* Warns if the job lets fewer runs overlap than `parallel` asks for, as in room_for (state/scheduler/backfills.c). */
static void warn_of_parallel(struct filling *filling, const struct job_spec *spec)
{
    const int64_t wanted = filling->parallel < filling->left ? filling->parallel : filling->left;
    if (wanted <= 1 || spec->rules.set_count > 0)
        return;

    if (spec->concurrency != CONCURRENCY_ALLOW)
        warnings_add(&filling->warnings, "no_effect", "/parallel",
                     "the runs start one at a time, because the job lets none overlap; if they may, run "
                     "`chronosctl job update %s --concurrency allow`",
                     spec->name);
    else if (spec->max_concurrent > 0 && spec->max_concurrent < wanted)
        warnings_add(&filling->warnings, "no_effect", "/parallel",
                     "the job's max_concurrent limits the runs to %lld at a time", (long long)spec->max_concurrent);
}

static enum status find_due_times(struct filling *filling, struct state_view *view, struct json_writer *list,
                                  struct error *err)
{
    struct timetable timetable;
    struct era_calendars calendars = {.zone = NULL};
    enum status status = timetable_open(&timetable, view, filling->change.match.params[0], filling->zones, err);
    if (status != STATUS_OK)
        return status;
    struct era *newest = &timetable.eras[timetable.era_count - 1];
    filling->job_id = timetable.spec.id;
    filling->is_on_hosts = timetable.spec.rules.hosts.size > 0;
    filling->most_active = timetable.spec.max_concurrent;
    if (timetable.spec.rules.ping_grace_ms > 0)
        status = error_set(err, STATUS_CONFLICT, "the job runs elsewhere, so Chronos cannot run it again");
    if (status == STATUS_OK)
        status = era_compile(&timetable, newest, err);
    if (status == STATUS_OK && schedule_after_ms(newest->schedule) > 0)
        status = error_set(err, STATUS_CONFLICT,
                           "the schedule @after has no fixed times to fill; trigger the job, or replay a run");
    if (status == STATUS_OK)
        status = era_calendars_open(&timetable, newest, &calendars, err);
    filling->is_join = status == STATUS_OK && spec_is_backfilled_as_join(&timetable.spec);
    if (status == STATUS_OK)
        status = filling->is_join ? find_joined_times(filling, &timetable, &calendars, list, err)
                                  : find_own_times(filling, &timetable, newest, &calendars, list, err);
    forgotten_times_warn(&filling->forgotten, &filling->warnings);
    if (status == STATUS_OK)
        status = history_next_backfill(view, timetable.spec.serial, &filling->number, err);
    if (status == STATUS_OK && filling->left > 0 && timetable.spec.rules.set_count > 0 && filling->sets.count == 0)
        warnings_add(&filling->warnings, "no_set_matches", "/params",
                     "no set in \"each\" has these values, so each due time runs once with them");
    if (status == STATUS_OK)
        warn_of_parallel(filling, &timetable.spec);
    if (status == STATUS_OK && filling->left > 0)
        status = warn_of_drained_host(&filling->warnings, view, timetable.spec.serial, err);
    if (status == STATUS_OK && filling->left > 0 && !filling->no_dependents)
        status = warn_of_left_out_joins(&filling->warnings, view, timetable.spec.serial, &filling->change.caller->scope,
                                        err);
    era_calendars_close(&calendars);
    timetable_close(&timetable);
    return status;
}

static enum status list_due_times(struct filling *filling, struct state_view *view, struct error *err)
{
    struct json_writer w = json_writer_on(&filling->text);
    json_object_begin(&w);
    json_key(&w, "slots");
    json_array_begin(&w);
    enum status status = find_due_times(filling, view, &w, err);
    json_array_end(&w);
    json_member_int(&w, "total", filling->sets.count > 0 ? filling->sets.runs : filling->left);
    json_member_int(&w, "left_out", filling->total - filling->left);
    write_failed(&w, filling);
    json_object_end(&w);
    if (!warnings_empty(&filling->warnings))
        warnings_append(&filling->warnings, &filling->text);
    return status;
}

static enum status read_params(struct filling *filling, struct state_view *view, const struct id *job,
                               struct error *err)
{
    struct job_row row;
    given_init(&filling->given);
    const enum status status = state_get_job(view, job, &row, err);
    if (status != STATUS_OK)
        return status;
    filling->serial = row.serial;
    return given_read(view, row.serial, &filling->change.caller->scope, filling->body, false, &filling->given, err);
}

static enum status look(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    struct filling *filling = data;
    struct id job;
    (void)out;
    filling->has_looked = true;
    enum status status = scope_lookup(view, filling->change.match.params[0], &filling->change.caller->scope, &job, err);
    if (status == STATUS_OK && json_get(filling->body, "params") != NULL)
        status = read_params(filling, view, &job, err);
    if (status != STATUS_OK)
        return status;
    return filling->change.is_dry_run ? list_due_times(filling, view, err) : find_due_times(filling, view, NULL, err);
}

/* --- answers --- */

static int64_t count_left_out(struct bytes bits)
{
    int64_t count = 0;
    for (size_t i = 0; i < bits.size; i++)
        count += __builtin_popcount(((const uint8_t *)bits.data)[i]);
    return count;
}

static int64_t count_runs(const struct backfill_row *row)
{
    return row->set_runs > 0 ? row->set_runs : row->total - count_left_out(row->left_out);
}

static void write_stop(struct json_writer *w, const struct backfill_row *row)
{
    json_key(w, "stopped");
    json_object_begin(w);
    json_member_string(w, "reason", reason_name(REASON_RESTORED));
    json_member_time(w, "at", row->stopped_ms);
    json_member_time(w, "continue_from", row->resume_ms <= row->to_ms ? row->resume_ms : 0);
    json_member_bool(w, "dependents", !row->no_dependents);
    json_object_end(w);
}

/* `begun` NULL: it is not the answer to its request. */
static void write_backfill(struct json_writer *w, const struct id *id, const struct backfill_row *row,
                           struct param_reader reader, const struct filling *begun)
{
    char text[ID_TEXT_SIZE];
    id_format(BACKFILL_ID_PREFIX, id, text);
    json_object_begin(w);
    json_member_string(w, "id", id_is_zero(id) ? NULL : text);
    json_member_time(w, "from", row->from_ms);
    json_member_time(w, "to", row->to_ms);
    json_member_int(w, "parallel", row->parallel);
    json_member_time(w, "created_at", row->created_ms);
    json_member_int(w, "total", count_runs(row));
    json_member_int(w, "active", row->active);
    json_member_int(w, "ended", row->ended);
    json_member_int(w, "failed", row->failed);
    visible_params_write(reader, w, "params", row->params);
    if (begun != NULL && begun->first_ms != 0) {
        json_member_time(w, "first_due_time", begun->first_ms);
        json_member_time(w, "last_due_time", begun->last_ms);
    }
    write_failed(w, begun);
    if (row->stopped_ms != 0)
        write_stop(w, row);
    json_object_end(w);
}

static struct backfill_row row_of(const struct filling *filling)
{
    return (struct backfill_row){.from_ms = filling->from_ms,
                                 .to_ms = filling->to_ms,
                                 .parallel = filling->parallel,
                                 .total = filling->is_join ? filling->left : filling->total,
                                 .cursor_ms = filling->from_ms - 1,
                                 .no_dependents = filling->no_dependents,
                                 .with_done = (filling->with_done || filling->has_other_params) && filling->is_on_hosts,
                                 .most_active = filling->most_active,
                                 .params = buffer_bytes(&filling->given.params),
                                 .set_runs = filling->sets.runs,
                                 .done_sets = buffer_bytes(&filling->sets.partial),
                                 .left_out = buffer_bytes(&filling->left_out),
                                 .times = buffer_bytes(&filling->times),
                                 .joined = buffer_bytes(&filling->joined)};
}

/* --- begin --- */

/* `row` NULL: it ends. */
static void describe(struct change *change, struct state_view *view, const struct backfill *command,
                     const struct backfill_row *row)
{
    struct job_spec job;
    struct error ignored; /* the entry then has only the id of the job */
    const bool has_name = state_get_spec_by_id(view, &command->job, &job, &ignored) == STATUS_OK;

    char id[ID_TEXT_SIZE];
    const struct audit_target target = {"backfill", id, &command->job, has_name ? job.name : NULL};
    struct buffer after;
    struct json_writer w = json_writer_on(&after);
    id_format(BACKFILL_ID_PREFIX, &command->id, id);
    if (row == NULL) {
        change_audit(change, &target, NULL, NULL);
        return;
    }
    buffer_init(&after, BACKFILL_ROW_MAX);
    json_object_begin(&w);
    json_member_time(&w, "from", row->from_ms);
    json_member_time(&w, "to", row->to_ms);
    json_member_int(&w, "parallel", row->parallel);
    json_member_int(&w, "total", count_runs(row));
    values_write(&w, "params", row->params);
    json_object_end(&w);
    change_audit_texts(change, &target, NULL, &after);
    buffer_deinit(&after);
}

static enum status build_begin(struct change *change, struct state_view *view, struct error *err)
{
    struct filling *filling = (struct filling *)change;
    (void)err;
    if (!filling->has_looked)
        return change_scan(change, look);
    if (change->is_dry_run) {
        change_move_answer(change, &filling->text);
        return STATUS_OK;
    }
    if (filling->left == 0) {
        change->http_status = 200;
        return STATUS_OK;
    }
    change_use(change, SHARE_BACKFILLS, 1);
    filling->id = scheduler_new_id(change->api->config.scheduler, change->now_ms);
    struct backfill command = {
        .step = BACKFILL_BEGIN, .job = filling->job_id, .id = filling->id, .row = row_of(filling)};
    if (cluster_feature_level(change->api->config.cluster) >= LEVEL_OWED_WORK)
        command.row.number = filling->number;
    backfill_encode(&command, change->command);
    describe(change, view, &command, &command.row);
    return STATUS_OK;
}

static enum status judge_begin(struct change *change, struct state_view *view, struct error *err)
{
    const enum status status = change->result.status;
    (void)view;
    if (status == STATUS_STALE) { /* another backfill of the job has begun since the search */
        struct filling *filling = (struct filling *)change;
        end_search(filling);
        begin_search(filling);
        return change_retry(change, err);
    }
    if (status == STATUS_TOO_MANY)
        return error_set(err, status, "%d backfills are already running; wait until one has ended, or end one",
                         BACKFILLS_MAX);
    if (status == STATUS_CONFLICT)
        return error_set(err, status,
                         "the job is quarantined, because its runs crashed their executor; enable it to try again");
    return change_check_result(change, err);
}

static enum status answer_begun(struct change *change, struct state_view *view, struct error *err)
{
    const struct filling *filling = (struct filling *)change;
    struct json_writer w = json_writer_on(change->out);
    struct backfill_row row = row_of(filling);
    (void)err;
    row.created_ms = cluster_wall_ms(change->api->config.cluster);
    if (change->is_replay)
        answer_write_id(BACKFILL_ID_PREFIX, &change->result.id, change->out);
    else
        write_backfill(&w, &filling->id, &row, (struct param_reader){view, &change->caller->scope, filling->serial},
                       filling);
    if (!change->is_replay && !warnings_empty(&filling->warnings))
        warnings_append(&filling->warnings, change->out);
    return STATUS_OK;
}

/* --- list, read --- */

static enum status write_one_backfill(struct param_reader reader, const struct id *id, struct json_writer *w,
                                      struct error *err)
{
    struct backfill_row row;
    enum status status = row_get(reader.view, KEY(&backfills_table, reader.serial, id), &row, err);
    if (status == STATUS_NOT_FOUND)
        return error_set(err, status, "%s", no_backfill);
    if (status == STATUS_OK)
        write_backfill(w, id, &row, reader, NULL);
    return status;
}

static enum status write_all_backfills(struct param_reader reader, struct json_writer *w, struct error *err)
{
    struct rows rows = rows_of(reader.view, KEY(&backfills_table, reader.serial), err);
    struct backfill_row row;
    json_object_begin(w);
    json_key(w, "backfills");
    json_array_begin(w);
    while (rows_next(&rows, &row)) {
        const struct id id = key_id(&rows.key, 1);
        write_backfill(w, &id, &row, reader, NULL);
    }
    json_array_end(w);
    json_member_null(w, "next_cursor");
    json_object_end(w);
    return rows_end(&rows, STATUS_OK);
}

/* `id` NULL: all of the job. */
static enum status write_backfills(struct state_view *view, const struct scope *scope, struct bytes reference,
                                   const struct id *id, struct buffer *out, struct error *err)
{
    struct json_writer w = json_writer_on(out);
    struct job_row job;
    struct id job_id;
    enum status status = job_lookup(view, reference, &job_id, err);
    if (status == STATUS_OK)
        status = state_get_job(view, &job_id, &job, err);
    if (status != STATUS_OK)
        return status;
    const struct param_reader reader = {view, scope, job.serial};
    return id != NULL ? write_one_backfill(reader, id, &w, err) : write_all_backfills(reader, &w, err);
}

static enum status parse_id(const struct route_match *match, struct id *ret, struct error *err)
{
    struct bytes text = match->params[1];
    return id_parse(BACKFILL_ID_PREFIX, text.data, text.size, ret)
               ? STATUS_OK
               : error_set(err, STATUS_NOT_FOUND,
                           "this is not the id of a backfill: " BACKFILL_ID_PREFIX "... and 26 digits");
}

static void answer_backfills(struct api *api, const struct http_request *request, const struct route_match *match,
                             bool is_one)
{
    static const char *const known[] = {NULL};
    struct state_view view;
    struct buffer body;
    struct error err;
    struct id id;
    buffer_init(&body, API_ANSWER_MAX);
    enum status status = query_check(request, known, &err);
    if (status == STATUS_OK && is_one)
        status = parse_id(match, &id, &err);
    if (status == STATUS_OK)
        status = state_view_begin(cluster_state(api->config.cluster), &view, &err);
    if (status == STATUS_OK) {
        status = write_backfills(&view, &api->caller.scope, match->params[0], is_one ? &id : NULL, &body, &err);
        state_view_end(&view);
    }
    if (status == STATUS_OK) {
        answer_json(api, request->token, 200, &body, NULL);
        return;
    }
    buffer_deinit(&body);
    answer_error(api, request->token, request->request_id, &err);
}

static void handle_backfill_list(void *arg, const struct http_request *request, const struct route_match *match)
{
    answer_backfills(arg, request, match, false);
}

static void handle_backfill_get(void *arg, const struct http_request *request, const struct route_match *match)
{
    answer_backfills(arg, request, match, true);
}

/* --- end --- */

static enum status build_end(struct change *change, struct state_view *view, struct error *err)
{
    struct backfill command = {.step = BACKFILL_END, .row = {.parallel = 1}};
    enum status status = parse_id(&change->match, &command.id, err);
    if (status == STATUS_OK)
        status = scope_lookup(view, change->match.params[0], &change->caller->scope, &command.job, err);
    if (status)
        return status;
    backfill_encode(&command, change->command);
    describe(change, view, &command, NULL);

    struct job_row job;
    TRY(state_get_job(view, &command.job, &job, err));
    return dropped_with_backfill(&(struct dropping){view, &change->caller->scope, &change->warnings, err}, job.serial,
                                 &command.id);
}

/* --- routes --- */

static const struct change_type beginning = {
    .action = "job.backfill",
    .noun = "times \"from\" and \"to\"",
    .query = CHANGE_NAMES("dry_run"),
    .fields = CHANGE_NAMES("from", "to", "parallel", "include_done", "dependents", "params"),
    .http_status = 202,
    .read = read_range,
    .build = build_begin,
    .refusal = "the job was deleted",
    .applied = judge_begin,
    .answer = answer_begun,
    .size = sizeof(struct filling),
    .deinit = filling_deinit,
    .needs_body = true,
};
static const struct change_type ending = {
    .action = "backfill.delete",
    .http_status = 204,
    .build = build_end,
    .refusal = no_backfill,
    .may_list_dropped = true,
};

const struct route backfill_routes[] = {
    {METHOD_POST, "/api/v1/jobs/:job/backfill", change_handle, ROLE_OPERATOR, &beginning},
    {METHOD_GET, "/api/v1/jobs/:job/backfills", handle_backfill_list, ROLE_VIEWER, NULL},
    {METHOD_GET, "/api/v1/jobs/:job/backfills/:backfill", handle_backfill_get, ROLE_VIEWER, NULL},
    {METHOD_DELETE, "/api/v1/jobs/:job/backfills/:backfill", change_handle, ROLE_OPERATOR, &ending},
    {.pattern = NULL},
};
