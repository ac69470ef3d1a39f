/* GET /forecast: what will run when and where. A pool thread makes and writes it. */
#include <stdlib.h>
#include <string.h>

#include "node/api/request/answer.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "node/api/request/scan.h"
#include "node/forecast/forecast.h"
#include "state/hosts/match.h"

#define DAY_MS (INT64_C(24) * 3600 * 1000)

enum {
    MINUTE_MS = 60000,
    PAST_DAYS = 2, /* so that a client can begin at its own midnight */
    LIMIT_DEFAULT = 100,
    HOSTS_TEXT_SIZE = 4096,
};

struct forecast_request {
    struct forecast_query query;
    struct scope scope;
    char hosts[HOSTS_TEXT_SIZE];
    char team[JOB_NAME_TEXT_SIZE], pipeline[JOB_NAME_TEXT_SIZE], job[JOB_NAME_TEXT_SIZE];
};

static enum status read_forecast(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    const struct forecast_request *asked = data;
    struct json_writer w = json_writer_on(out);
    struct forecast *forecast;
    const enum status status = forecast_make(view, &asked->query, &forecast, err);
    if (status != STATUS_OK)
        return status;
    forecast_write(forecast, &w);
    forecast_free(forecast);
    return STATUS_OK;
}

static enum status read_span(const struct http_request *request, struct forecast_query *query, struct error *err)
{
    const int64_t now_ms = query->asker.now_ms;
    enum status status = STATUS_OK;
    query->step_ms = FORECAST_STEP_MS_MAX;
    (void)query_int(request, "step_ms", MINUTE_MS, FORECAST_STEP_MS_MAX, &query->step_ms, &status, err);
    if (status == STATUS_OK && (query->step_ms % MINUTE_MS != 0 || FORECAST_STEP_MS_MAX % query->step_ms != 0))
        return error_set(err, STATUS_MALFORMED, "step_ms must be whole minutes that divide an hour, such as 900000");
    if (status == STATUS_OK && !query_time(request, "from", &query->from_ms, &status, err))
        query->from_ms = now_ms - now_ms % query->step_ms;
    if (status == STATUS_OK && !query_time(request, "until", &query->until_ms, &status, err))
        query->until_ms = (query->from_ms > now_ms ? query->from_ms : now_ms) + DAY_MS;
    if (status != STATUS_OK)
        return status;
    if (query->until_ms <= query->from_ms || query->from_ms < now_ms - PAST_DAYS * DAY_MS)
        return error_set(err, STATUS_MALFORMED, "until must be after from, and from at most %d days ago", PAST_DAYS);
    if (query->until_ms > now_ms + FORECAST_DAYS_MAX * DAY_MS)
        return error_set(err, STATUS_MALFORMED, "a forecast reaches at most %d days ahead", FORECAST_DAYS_MAX);
    if (query->until_ms - query->from_ms > FORECAST_STEPS_MAX * query->step_ms)
        return error_set(err, STATUS_MALFORMED, "this would be more than %d steps; choose a longer step_ms",
                         FORECAST_STEPS_MAX);
    return STATUS_OK;
}

/* Turns the commas into the ends of texts. */
static enum status read_hosts(const struct http_request *request, struct forecast_request *asked, struct error *err)
{
    const enum status status = query_text(request, "host", asked->hosts, sizeof asked->hosts, err);
    if (status != STATUS_OK || asked->hosts[0] == '\0')
        return status;
    asked->query.hosts = (struct bytes){asked->hosts, strlen(asked->hosts) + 1};
    for (char *rest = asked->hosts, *pattern; (pattern = strsep(&rest, ",")) != NULL;)
        if (!host_pattern_is_valid(pattern))
            return error_set(err, STATUS_MALFORMED, "host must be names or patterns with commas, such as db-1,web-*");
    return STATUS_OK;
}

static enum status read_name(const struct http_request *request, const char *parameter, char out[JOB_NAME_TEXT_SIZE],
                             const char **ret, struct error *err)
{
    const enum status status = query_text(request, parameter, out, JOB_NAME_TEXT_SIZE, err);
    *ret = status == STATUS_OK && out[0] != '\0' ? out : NULL;
    return status;
}

static enum status read_request(const struct api *api, const struct http_request *request,
                                struct forecast_request *asked, struct error *err)
{
    static const char *const known[] = {"from", "until", "step_ms", "limit", "host", "team", "pipeline", "job", NULL};
    struct forecast_query *query = &asked->query;
    int64_t limit = LIMIT_DEFAULT;
    asked->scope = api->caller.scope;
    query->asker = (struct forecast_asker){cluster_wall_ms(api->config.cluster),
                                           scheduler_zone_loader(api->config.scheduler), &asked->scope};
    query->has_cron_lines = api->caller.role == ROLE_ADMINISTRATOR && scope_is_all(&asked->scope);
    enum status status = query_check(request, known, err);
    if (status == STATUS_OK)
        (void)query_int(request, "limit", 1, FORECAST_LISTED_MAX, &limit, &status, err);
    query->limit = (uint32_t)limit;
    if (status || (status = read_span(request, query, err)) || (status = read_hosts(request, asked, err)) ||
        (status = read_name(request, "team", asked->team, &query->team, err)) ||
        (status = read_name(request, "pipeline", asked->pipeline, &query->pipeline, err)))
        return status;
    return read_name(request, "job", asked->job, &query->job, err);
}

static void handle_forecast(void *arg, const struct http_request *request, const struct route_match *match)
{
    struct api *api = arg;
    struct error err;
    struct forecast_request *asked = calloc(1, sizeof *asked);
    (void)match;
    if ((asked != NULL ? read_request(api, request, asked, &err) : error_no_memory(&err)) == STATUS_OK) {
        scan_start(api, request, read_forecast, asked, free);
        return;
    }
    free(asked);
    answer_error(api, request->token, request->request_id, &err);
}

const struct route forecast_routes[] = {
    {METHOD_GET, "/api/v1/forecast", handle_forecast, ROLE_VIEWER, NULL},
    {.pattern = NULL},
};
