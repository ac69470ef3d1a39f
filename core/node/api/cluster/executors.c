/* /executors: the executors that jobs can name on this node, and the config that each takes. Those that only notifiers
 * use are in no list, but have a page of their own. */
#include <stdio.h>
#include <string.h>

#include "exec/attempt/unit.h"
#include "lib/plugin/absence.h"
#include "lib/plugin/descriptions.h"
#include "lib/plugin/program.h"
#include "node/api/cluster/describe.h"
#include "node/api/request/answer.h"
#include "node/api/request/pagination.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"

enum { EXECUTOR_ANSWER_MAX = 1 << 20, PAGE_KIND = 'x' };

static void write_health(struct json_writer *w, const struct api *api, const struct plugin_component *component)
{
    char abi[16], reason[RUN_ERROR_MAX + 1];
    const char *health = runner_health(api->config.runner, component->id, reason);
    (void)snprintf(abi, sizeof abi, "%u.%u", (unsigned)component->abi_major, (unsigned)component->abi_minor);
    if (plugin_is_only_described(component)) {
        health = "elsewhere";
        reason[0] = '\0';
    }
    json_member_string(w, "abi", abi);
    const bool has_process = component->isolated != NULL || program_of(component) != NULL;
    json_member_string(w, "isolation", has_process ? "process" : "in_process");
    json_member_string(w, "health", is_unit_component(component) ? "ok" : health);
    json_member_string(w, "error", reason[0] != '\0' ? reason : NULL);
}

static void write_executor(struct json_writer *w, const struct api *api, const struct plugin_component *component,
                           bool with_schema, bool with_description)
{
    json_object_begin(w);
    json_member_string(w, "name", component->id);
    json_member_string(w, "summary", component->summary);
    json_member_string(w, "shorthand", component->shorthand);
    json_member_string(w, "plugin", component->plugin_name);
    json_member_string(w, "version", component->plugin_version);
    write_health(w, api, component);
    if (with_description) {
        json_key(w, "description");
        plugin_description_write(component, w);
    }
    if (with_schema) {
        json_key(w, "config");
        plugin_schema_describe(component->schema, PLUGIN_SCOPE_JOB, w);
    }
    json_object_end(w);
}

/* The configuration may exclude a loaded executor. */
static bool is_used(const struct api *api, const struct plugin_component *component, bool is_of_cluster)
{
    if (plugin_is_only_described(component))
        return is_of_cluster;
    char ignored[RUN_ERROR_MAX + 1];
    return component->kind == CHRONOS_KIND_EXECUTOR &&
           (is_unit_component(component) || runner_health(api->config.runner, component->id, ignored) != NULL);
}

/* The cursor is the position in the registry, which only grows while the node runs. */
static void write_executors(struct json_writer *w, const struct api *api, const struct page *page, bool is_of_cluster)
{
    uint64_t at = page->cursor_size == sizeof at ? load_be64(page->cursor) : 0,
             count = plugin_component_count(api->config.registry);
    uint8_t next[sizeof at];
    json_key(w, "executors");
    json_array_begin(w);
    for (uint32_t written = 0; at < count; at++) {
        const struct plugin_component *component = plugin_component_at(api->config.registry, (size_t)at);
        if (!is_used(api, component, is_of_cluster))
            continue;
        if (written++ == page->limit)
            break;
        write_executor(w, api, component, false, is_of_cluster);
    }
    json_array_end(w);
    store_be64(next, at);
    pagination_write_next(w, PAGE_KIND, (struct bytes){next, at < count ? sizeof next : 0});
}

static enum status read_query(const struct http_request *request, const char *const *known, bool *ret_is_of_cluster,
                              struct error *err)
{
    TRY(query_check(request, known, err));
    enum status status = STATUS_OK;
    (void)query_bool(request, "cluster", ret_is_of_cluster, &status, err);
    return status;
}

static void handle_executor_list(void *arg, const struct http_request *request, const struct route_match *match)
{
    static const char *const known[] = {"limit", "cursor", "cluster", NULL};
    bool is_of_cluster = false;
    struct api *api = arg;
    struct error err;
    struct page page;
    struct buffer body;
    (void)match;
    if (read_query(request, known, &is_of_cluster, &err) != STATUS_OK ||
        pagination_parse(request, PAGE_KIND, &page, &err) != STATUS_OK) {
        answer_error(api, request->token, request->request_id, &err);
        return;
    }
    buffer_init(&body, EXECUTOR_ANSWER_MAX);
    struct json_writer w = json_writer_on(&body);
    json_object_begin(&w);
    write_executors(&w, api, &page, is_of_cluster);
    json_object_end(&w);
    answer_json(api, request->token, 200, &body, NULL);
}

static void handle_executor_get(void *arg, const struct http_request *request, const struct route_match *match)
{
    static const char *const known[] = {"cluster", NULL};
    bool is_of_cluster = false;
    struct api *api = arg;
    char name[EXECUTOR_TEXT_SIZE], detail[ERROR_MESSAGE_SIZE];
    struct buffer body;
    struct error err;
    if (read_query(request, known, &is_of_cluster, &err) != STATUS_OK) {
        answer_error(api, request->token, request->request_id, &err);
        return;
    }
    struct bytes wanted = match->params[0];
    (void)snprintf(name, sizeof name, "%.*s", (int)(wanted.size < sizeof name ? wanted.size : sizeof name - 1),
                   (const char *)wanted.data);
    const struct plugin_component *component =
        wanted.size < sizeof name ? plugin_find(api->config.registry, CHRONOS_KIND_EXECUTOR, name) : NULL;
    if (component == NULL || !is_used(api, component, is_of_cluster)) {
        char advice[PLUGIN_ADVICE_SIZE];
        (void)plugin_explain_absence(api->config.registry, name, advice); /* the advice says it */
        (void)snprintf(detail, sizeof detail, "no executor \"%s\" is enabled; %s; GET /api/v1/executors lists them",
                       name, advice);
        answer_problem(api, request->token, request->request_id, STATUS_NOT_FOUND, detail, NULL);
        return;
    }
    buffer_init(&body, EXECUTOR_ANSWER_MAX);
    struct json_writer w = json_writer_on(&body);
    write_executor(&w, api, component, true, false);
    answer_json(api, request->token, 200, &body, NULL);
}

const struct route executor_routes[] = {
    {METHOD_GET, "/api/v1/executors", handle_executor_list, ROLE_VIEWER | ROUTE_OF_NODE, NULL},
    {METHOD_GET, "/api/v1/executors/:executor", handle_executor_get, ROLE_VIEWER | ROUTE_OF_NODE, NULL},
    {.pattern = NULL},
};
