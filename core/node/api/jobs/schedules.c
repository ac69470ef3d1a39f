/* POST /schedules/validate: explains a schedule before a job uses it. */
#include <stdlib.h>
#include <string.h>

#include "lib/base/scalar.h"
#include "node/api/request/answer.h"
#include "node/api/request/consistent_read.h"
#include "node/api/request/job_scope.h"
#include "node/api/request/route.h"
#include "model/document.h"
#include "lib/base/messages/field_errors.h"
#include "model/schedule.h"
#include "model/typed/draft_times.h"

enum { VALIDATE_MAX = 256 * 1024, NEXT_DEFAULT = 5 };

static void write_answer(struct buffer *out, struct schedule **schedule, const struct draft_rules *rules,
                         int64_t from_ms, int64_t count)
{
    struct json_writer writer = json_writer_on(out), *w = &writer;
    struct buffer words;
    buffer_init(&words, VALIDATE_MAX);
    schedule_describe(*schedule, &words);
    json_object_begin(w);
    json_member_bool(w, "valid", true);
    json_key(w, "description");
    json_string_bytes(w, words.data, words.size);
    json_member_string(w, "timezone", zone_name(schedule_zone(*schedule)));
    if (!draft_times_write(w, schedule, rules, from_ms, count))
        out->failed = STATUS_NO_MEMORY;
    json_object_end(w);
    buffer_deinit(&words);
}

static int64_t take_count(cJSON *body, struct field_errors *errors)
{
    cJSON *count = cJSON_DetachItemFromObjectCaseSensitive(body, "count");
    int64_t wanted = NEXT_DEFAULT;
    scalar_make_number(count);
    if (count != NULL && (!cJSON_IsNumber(count) || count->valuedouble < 0 || count->valuedouble > UPCOMING_COUNT_MAX ||
                          count->valuedouble != (double)(int64_t)count->valuedouble))
        field_errors_add(errors, "/count", "is a whole number from 0 to %d", UPCOMING_COUNT_MAX);
    else if (count != NULL)
        wanted = (int64_t)count->valuedouble;
    cJSON_Delete(count);
    return wanted;
}

/* Reads the time after which the next due times are listed. */
static int64_t take_from(cJSON *body, int64_t now_ms, struct field_errors *errors)
{
    cJSON *from = cJSON_DetachItemFromObjectCaseSensitive(body, "from");
    int64_t from_ms = now_ms;
    struct error err;
    bool is_given = from != NULL && !cJSON_IsNull(from);
    if (is_given && (!cJSON_IsString(from) ||
                     time_parse(from->valuestring, strlen(from->valuestring), &from_ms, &err) != STATUS_OK))
        field_errors_add(errors, "/from", "is an RFC 3339 time such as \"2027-01-01T00:00:00Z\"");
    cJSON_Delete(from);
    return from_ms;
}

/* The job for which H picks its values. False: there is none of this name. */
static bool take_job(const struct api *api, cJSON *body, struct id *ret, bool *ret_is_given,
                     struct field_errors *errors)
{
    cJSON *job = cJSON_DetachItemFromObjectCaseSensitive(body, "job");
    const char *text = cJSON_IsString(job) ? job->valuestring : "";
    struct state_view view;
    struct error err;
    *ret_is_given = job != NULL && !cJSON_IsNull(job);
    enum status status = STATUS_OK;
    if (*ret_is_given) {
        status = state_view_begin(cluster_state(api->config.cluster), &view, &err);
        if (status == STATUS_OK) {
            status = scope_lookup(&view, (struct bytes){text, strlen(text)}, &api->caller.scope, ret, &err);
            state_view_end(&view);
        }
    }
    if (status != STATUS_OK)
        field_errors_add_error(errors, "/job", &err);
    cJSON_Delete(job);
    return status == STATUS_OK;
}

static void handle_schedule_validate(void *arg, const struct http_request *request, const struct route_match *match)
{
    struct api *api = arg;
    struct error err;
    struct buffer body;
    struct field_errors errors = {.count = 0};
    cJSON *json = NULL;
    struct warnings warnings;
    struct job_defaults defaults = {.settings = &config_in_force(api->config.config)->scheduler,
                                    .scheduler = api->config.scheduler,
                                    .feature_level = cluster_feature_level(api->config.cluster),
                                    .now_ms = cluster_wall_ms(api->config.cluster),
                                    .scope = &api->caller.scope,
                                    .state = cluster_state(api->config.cluster)};
    struct id job;
    bool has_job;
    (void)match;
    if (json_parse_request(request->body.data, request->body.size, &json, &err) != STATUS_OK) {
        answer_error(api, request->token, request->request_id, &err);
        return;
    }
    if (!cJSON_IsObject(json)) {
        answer_problem(api, request->token, request->request_id, STATUS_MALFORMED,
                       "send an object: {\"schedule\": \"0 9 * * 1-5\", \"timezone\": \"Europe/Berlin\"}", NULL);
        cJSON_Delete(json);
        return;
    }
    int64_t count = take_count(json, &errors), from_ms = take_from(json, defaults.now_ms, &errors);
    const bool lacks_job = !take_job(api, json, &job, &has_job, &errors);
    struct draft_rules rules;
    draft_rules_read(json, &defaults, &rules, &errors);
    if ((lacks_job || errors.is_of_state) && api_confirm(api, request)) {
        cJSON_Delete(json);
        return;
    }
    defaults.job = has_job ? &job : NULL;
    warnings_init(&warnings);
    struct schedule *schedule = job_document_schedule(json, &defaults, &warnings, &errors);
    cJSON_Delete(json);
    if (errors.count > 0) {
        schedule_free(schedule);
        warnings_deinit(&warnings);
        answer_problem(api, request->token, request->request_id, STATUS_INVALID, errors.items[0].message, &errors);
        return;
    }
    if (!has_job && schedule_has_picked(schedule))
        warnings_add(&warnings, "hash_needs_job", "",
                     "each job gets its own value for H; name one in \"job\" to see its times");
    buffer_init(&body, VALIDATE_MAX);
    write_answer(&body, &schedule, &rules, from_ms, count);
    warnings_append(&warnings, &body);
    warnings_deinit(&warnings);
    schedule_free(schedule);
    answer_json(api, request->token, 200, &body, NULL);
}

const struct route schedule_routes[] = {
    {METHOD_POST, "/api/v1/schedules/validate", handle_schedule_validate, ROLE_VIEWER, NULL},
    {.pattern = NULL},
};
