/* GET /jobs/{job}/upcoming: the next times at which the schedule runs a job, and those that a calendar or a pause
 * leaves out. The search runs in slices. Each reads the job and its calendars anew, because they may change. */
#include <stdio.h>
#include <stdlib.h>

#include "lib/schedule/moves.h"
#include "node/api/jobs/jobs.h"
#include "node/api/request/answer.h"
#include "node/api/request/operation.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "model/document.h"
#include "model/rules.h"
#include "model/schedule.h"
#include "state/rounds/zone.h"

enum { UPCOMING_DEFAULT = 10, UPCOMING_MAX = 512 * 1024 };

#define SEARCH_MS ((int64_t)SCHEDULE_YEARS_MAX * 366 * 86400 * 1000)

struct excluded {
    int64_t due_time_ms;
    char calendar[JOB_NAME_TEXT_SIZE]; /* "": a pause */
};

struct upcoming {
    struct id job;
    int64_t at_ms; /* the search resumes after it */
    int64_t from_ms;
    int64_t limit_ms; /* SEARCH_MS after the first due time; 0 before that is found */
    uint64_t steps;
    uint32_t wanted, count, excluded_count;
    int64_t due_times[UPCOMING_COUNT_MAX];
    int64_t moved_from[UPCOMING_COUNT_MAX]; /* of each; 0: it has not moved */
    /* of this slice: */
    struct scheduler *scheduler;
    const struct job_spec *spec;
    const struct schedule *schedule;
    struct rules_calendars calendars;
    struct excluded excluded[]; /* `wanted` of them */
};

/* True: the due time runs. Otherwise nothing runs before *ret_until_ms. */
static bool judge(struct upcoming *u, int64_t due_time_ms, int64_t *ret_until_ms)
{
    const char *calendar = scheduler_job_is_paused(u->scheduler, u->spec->serial, due_time_ms, ret_until_ms)
                               ? ""
                               : rules_refuse(&u->calendars, schedule_zone(u->schedule), due_time_ms, ret_until_ms);
    if (calendar != NULL && u->excluded_count < u->wanted) {
        struct excluded *excluded = &u->excluded[u->excluded_count++];
        excluded->due_time_ms = due_time_ms;
        (void)snprintf(excluded->calendar, sizeof excluded->calendar, "%s", calendar);
    }
    return calendar == NULL;
}

/* False: the search is over. */
static bool take_due_time(struct upcoming *u, struct schedule_cursor *cursor)
{
    const struct job_rules *rules = &u->spec->rules;
    const int64_t first_ms = rules->start_ms > u->from_ms ? rules->start_ms - 1 : u->from_ms;
    int64_t until_ms;
    if (!schedule_cursor_next(cursor, u->at_ms > first_ms ? u->at_ms : first_ms, &u->at_ms) ||
        (rules->end_ms != 0 && u->at_ms >= rules->end_ms))
        return false;
    if (u->limit_ms == 0)
        u->limit_ms = u->at_ms + SEARCH_MS;
    cursor->steps += u->calendars.exclude_count + u->calendars.only_count;
    if (judge(u, u->at_ms, &until_ms)) {
        u->moved_from[u->count] = schedule_moved_from(u->schedule, u->at_ms);
        u->due_times[u->count++] = u->at_ms;
    } else if (until_ms >= u->limit_ms) {
        return false;
    } else if (u->excluded_count == u->wanted && until_ms - 1 > u->at_ms) { /* until then, each time is listed */
        u->at_ms = until_ms - 1;
    }
    return u->count < u->wanted && u->steps + cursor->steps < UPCOMING_STEPS_MAX;
}

/* False: the slice is over. */
static bool find_due_times(struct upcoming *u)
{
    const struct turn_slice slice = turn_slice_begin();
    struct schedule_cursor cursor = schedule_cursor_of(u->schedule);
    bool has_more;
    do
        has_more = take_due_time(u, &cursor);
    while (has_more && !turn_slice_is_over(slice));
    u->steps += cursor.steps;
    return !has_more;
}

/* Of @after only one time is known, and none while a run is open. */
static bool find_next(struct upcoming *u)
{
    u->count = scheduler_job_next(u->scheduler, u->spec->serial, &u->due_times[0]) && u->due_times[0] > u->from_ms;
    return true;
}

static void write_moved(struct json_writer *w, const struct upcoming *u)
{
    json_key(w, "moved");
    json_array_begin(w);
    for (uint32_t i = 0; i < u->count; i++) {
        if (u->moved_from[i] == 0)
            continue;

        int64_t ignored;
        const char *calendar = rules_refuse(&u->calendars, schedule_zone(u->schedule), u->moved_from[i], &ignored);
        json_object_begin(w);
        json_member_time(w, "time", u->due_times[i]);
        json_member_time(w, "from", u->moved_from[i]);
        if (calendar != NULL)
            json_member_string(w, "calendar", calendar);
        json_object_end(w);
    }
    json_array_end(w);
}

static void write_upcoming(struct json_writer *w, const struct upcoming *u)
{
    char text[ID_TEXT_SIZE];
    id_format(JOB_ID_PREFIX, &u->spec->id, text);
    json_object_begin(w);
    json_member_string(w, "job_id", text);
    json_member_string(w, "job_name", u->spec->name);
    json_member_bool(w, "enabled", u->spec->enabled);
    json_member_string(w, "timezone", u->spec->timezone);
    schedule_write_times(w, "upcoming", u->schedule, u->due_times, u->count);
    if (schedule_has_reboot(u->schedule))
        json_member_bool(w, "at_boot", true);
    if (schedule_after_ms(u->schedule) > 0)
        json_member_duration(w, "after_run", schedule_after_ms(u->schedule));
    if (schedule_has_moves(u->schedule))
        write_moved(w, u);
    if (u->excluded_count > 0) { /* clients of version 0.1 do not know it */
        json_key(w, "excluded");
        json_array_begin(w);
        for (uint32_t i = 0; i < u->excluded_count; i++) {
            json_object_begin(w);
            json_member_time(w, "time", u->excluded[i].due_time_ms);
            json_member_string(w, "reason",
                               reason_name(u->excluded[i].calendar[0] != '\0' ? REASON_CALENDAR : REASON_PAUSED));
            if (u->excluded[i].calendar[0] != '\0')
                json_member_string(w, "calendar", u->excluded[i].calendar);
            json_object_end(w);
        }
        json_array_end(w);
    }
    json_object_end(w);
}

/* `out` stays empty if the search must continue. */
static enum status search(struct api *api, struct state_view *view, struct upcoming *u, struct buffer *out,
                          struct error *err)
{
    struct job_spec spec;
    struct schedule *schedule = NULL;
    struct json_writer w = json_writer_on(out);
    enum status status = state_get_spec_by_id(view, &u->job, &spec, err);
    if (status == STATUS_NOT_FOUND)
        return error_set(err, status, "the job was deleted during this request");
    if (status == STATUS_OK)
        status = state_find_job_zone(view, &spec, NULL, spec.timezone, err);
    if (status == STATUS_OK)
        status = job_spec_compile(&spec, api->config.scheduler, &schedule, err);
    if (status != STATUS_OK)
        return status;
    u->scheduler = api->config.scheduler;
    u->spec = &spec;
    u->schedule = schedule;
    rules_find_calendars(u->scheduler, &spec.rules, &u->calendars);
    if (schedule_after_ms(schedule) > 0 ? find_next(u) : find_due_times(u))
        write_upcoming(&w, u);
    u->spec = NULL;
    schedule_free(schedule);
    return STATUS_OK;
}

static void go_on(struct operation *operation)
{
    struct api *api = operation->api;
    struct state_view view;
    struct buffer body;
    struct error err;
    buffer_init(&body, UPCOMING_MAX);
    enum status status = state_view_begin(cluster_state(api->config.cluster), &view, &err);
    if (status == STATUS_OK) {
        status = search(api, &view, operation->data, &body, &err);
        state_view_end(&view);
    }
    if (status != STATUS_OK) {
        operation_refuse(operation, &err);
    } else if (body.size == 0 && body.failed == STATUS_OK) {
        operation_yield(operation, go_on);
    } else {
        answer_json(api, operation->token, 200, &body, NULL);
        operation_end(operation);
    }
}

static enum status find_job(const struct api *api, struct bytes text, struct id *ret, struct error *err)
{
    struct state_view view;
    enum status status = state_view_begin(cluster_state(api->config.cluster), &view, err);
    if (status != STATUS_OK)
        return status;
    status = job_lookup(&view, text, ret, err);
    state_view_end(&view);
    return status;
}

static void begin(struct api *api, const struct http_request *request, const struct id *job, int64_t from_ms,
                  uint32_t count)
{
    struct upcoming *u = malloc(sizeof *u + count * sizeof *u->excluded);
    if (u == NULL) {
        answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "", NULL);
        return;
    }
    *u = (struct upcoming){.job = *job, .at_ms = from_ms, .from_ms = from_ms, .wanted = count};
    struct operation *operation = operation_begin(api, request, NULL, u, free);
    if (operation != NULL)
        go_on(operation);
}

static void handle_job_upcoming(void *arg, const struct http_request *request, const struct route_match *match)
{
    static const char *const known[] = {"count", "from", NULL};
    struct api *api = arg;
    struct error err;
    struct id job;
    int64_t count = UPCOMING_DEFAULT, from_ms = cluster_wall_ms(api->config.cluster);
    enum status status = query_check(request, known, &err);
    if (status == STATUS_OK)
        (void)query_int(request, "count", 1, UPCOMING_COUNT_MAX, &count, &status, &err);
    if (status == STATUS_OK)
        (void)query_time(request, "from", &from_ms, &status, &err);
    if (status == STATUS_OK)
        status = find_job(api, match->params[0], &job, &err);
    if (status == STATUS_OK)
        begin(api, request, &job, from_ms, (uint32_t)count);
    else
        answer_error(api, request->token, request->request_id, &err);
}

const struct route upcoming_routes[] = {
    {METHOD_GET, "/api/v1/jobs/:job/upcoming", handle_job_upcoming, ROLE_VIEWER, NULL},
    {.pattern = NULL},
};
