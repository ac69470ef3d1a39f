/* The query of GET /search. */
#include "node/api/request/query.h"

#include <stdio.h>

#include "lib/base/clock.h"
#include "node/agent_server/server.h"
#include "node/api/runs/param_query.h"
#include "node/api/search/search.h"
#include "node/runner/host_output_id.h"
#include "state/hosts/match.h"
#include "lib/base/messages/cause.h"

static enum status parse_text(const struct http_request *request, struct search_text *text, struct error *err)
{
    enum status status = STATUS_OK;
    bool is_sound = http_query_get(request, "q", text->bytes, sizeof text->bytes, &status) && status == STATUS_OK;
    text->size = is_sound ? (uint32_t)strlen(text->bytes) : 0;
    for (uint32_t i = 0; i < text->size; i++)
        is_sound &= (uint8_t)text->bytes[i] >= ' ' || text->bytes[i] == '\t';
    if (!is_sound || text->size == 0 || !utf8_valid(text->bytes, text->size, NULL))
        return error_set(err, STATUS_MALFORMED, "the text to find (q) is one line of 1 to %d bytes of UTF-8",
                         SEARCH_TEXT_MAX);
    return STATUS_OK;
}

static enum status parse_statuses(const struct http_request *request, uint32_t *ret, struct error *err)
{
    char list[128], *rest = list;
    const enum status status = query_text(request, "status", list, sizeof list, err);
    for (char *word; status == STATUS_OK && (word = strtok_r(rest, ",", &rest)) != NULL;) {
        unsigned found = 0;
        while (found < HOST_STATUS_COUNT && strcmp(word, host_status_name(found)) != 0)
            found++;
        if (found == HOST_STATUS_COUNT)
            return error_set_cause(err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", "status"),
                                   "query parameter status is a list of statuses of runs, such as failed,timeout");
        *ret |= 1u << found;
    }
    return status;
}

static enum status parse_hosts(const struct http_request *request, struct search_query *query, struct error *err)
{
    char list[sizeof query->hosts], *rest = list;
    const enum status status = query_text(request, "host", list, sizeof list, err);
    for (char *word; status == STATUS_OK && (word = strtok_r(rest, ",", &rest)) != NULL;) {
        if (!host_pattern_is_valid(word))
            return error_set_cause(err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", "host"),
                                   "query parameter host has names or patterns, such as db-1,web-*");
        memcpy(query->hosts + query->hosts_size, word, strlen(word) + 1);
        query->hosts_size += strlen(word) + 1;
    }
    return status;
}

static enum status parse_tags(const struct http_request *request, struct search_query *query, struct error *err)
{
    static const char prefix[] = "tag.";
    char name[sizeof prefix + JOB_TAG_KEY_MAX], value[JOB_TAG_VALUE_MAX + 1];
    size_t cursor = 0;
    enum status parsed = STATUS_OK;
    while (http_query_next(request, &cursor, name, sizeof name, value, sizeof value, &parsed)) {
        const size_t space = sizeof query->tags - query->tags_size;
        if (strncmp(name, prefix, strlen(prefix)) != 0)
            continue;
        const size_t size = parsed != STATUS_OK ? space
                                                : (size_t)snprintf(query->tags + query->tags_size, space, "%s=%s",
                                                                   name + strlen(prefix), value);
        if (size >= space)
            return error_set(err, STATUS_MALFORMED, "tags in the query are too long, or too many");
        query->tags_size += size + 1;
    }
    return STATUS_OK;
}

static enum status parse_job(struct api *api, const struct http_request *request, struct search_query *query,
                             struct error *err)
{
    char name[JOB_REFERENCE_SIZE];
    struct state_view view;
    struct job_row row;
    struct id id;
    enum status status = query_text(request, "job", name, sizeof name, err);
    if (status != STATUS_OK || name[0] == '\0' ||
        (status = state_view_begin(cluster_state(api->config.cluster), &view, err)) != STATUS_OK)
        return status;
    status = scope_lookup(&view, (struct bytes){name, strlen(name)}, &query->scope, &id, err);
    if (status == STATUS_OK && (status = state_get_job(&view, &id, &row, err)) == STATUS_OK)
        query->serial = row.serial;
    state_view_end(&view);
    return status;
}

static enum status parse_scalars(const struct http_request *request, int64_t now_ms, struct search_query *query,
                                 struct error *err)
{
    int64_t limit = SEARCH_MATCHES_DEFAULT, per_output = 0;
    enum status status = query_text(request, "node", query->node, sizeof query->node, err);
    if (status == STATUS_OK)
        status = parse_hosts(request, query, err);
    if (status == STATUS_OK)
        (void)query_since(request, now_ms, &query->since_ms, &status, err);
    if (status == STATUS_OK)
        (void)query_time(request, "until", &query->until_ms, &status, err);
    if (status == STATUS_OK)
        (void)query_bool(request, "ignore_case", &query->text.ignores_case, &status, err);
    if (status == STATUS_OK)
        (void)query_int(request, "limit", 1, SEARCH_MATCHES_MAX, &limit, &status, err);
    if (status == STATUS_OK)
        (void)query_int(request, "per_output", 1, SEARCH_MATCHES_MAX, &per_output, &status, err);
    query->limit = (uint32_t)limit;
    query->text.per_output = (uint32_t)per_output;
    return status;
}

/* Only the first would count. */
static enum status refuse_repeats(const struct http_request *request, struct error *err)
{
    static const char *const once[] = {"job", "node", "host", "status"};
    char name[8], value[1];
    enum status parsed; /* of the value, which is not wanted */
    for (size_t i = 0; i < sizeof once / sizeof *once; i++) {
        unsigned count = 0;
        for (size_t cursor = 0; http_query_next(request, &cursor, name, sizeof name, value, sizeof value, &parsed);)
            count += strncmp(name, once[i], sizeof name) == 0;
        if (count > 1)
            return error_set_cause(err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", once[i]),
                                   "query parameter %s is given more than once", once[i]);
    }
    return STATUS_OK;
}

enum status search_query_parse(struct api *api, const struct http_request *request, struct search_query *ret,
                               struct error *err)
{
    static const char *const known[] = {"q",      "since",       "until", "job",        "tag.",       "node",  "host",
                                        "status", "ignore_case", "limit", "per_output", "consistent", "param", NULL};
    const struct clock *clock = api->config.clock;
    *ret = (struct search_query){.scope = api->caller.scope,
                                 .own_node = cluster_node_id(api->config.cluster),
                                 .clock = clock,
                                 .kept_since_ms = clock_read_wall_ms(clock) - api->config.config->output.retention_ms,
                                 .host_output_id = host_output_id};
    enum status status = query_check(request, known, err);
    if (status == STATUS_OK)
        status = refuse_repeats(request, err);
    if (status == STATUS_OK)
        status = parse_text(request, &ret->text, err);
    if (status == STATUS_OK)
        status = parse_scalars(request, cluster_wall_ms(api->config.cluster), ret, err);
    if (status == STATUS_OK)
        status = parse_statuses(request, &ret->statuses, err);
    if (status == STATUS_OK)
        status = parse_tags(request, ret, err);
    if (status == STATUS_OK)
        status = param_query_read(request, &ret->params, err);
    return status == STATUS_OK ? parse_job(api, request, ret, err) : status;
}
