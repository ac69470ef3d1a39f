/* The routes of the inventory: reads their queries and bodies. */
#include "node/api/cron/cron_internal.h"

#include <stdlib.h>
#include <string.h>

#include "node/api/request/answer.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "model/document.h"
#include "model/read_member.h"
#include "state/hosts/match.h"
#include "state/rows/members.h"
#include "lib/base/messages/cause.h"

enum { QUERY_HOSTS_SIZE = 4200 };

static bool is_kind(const char *word)
{
    for (int kind = 0; kind < CRON_KIND_COUNT; kind++)
        if (strcmp(word, cron_kind_word((enum cron_kind)kind)) == 0)
            return true;
    return false;
}

static enum status read_query(struct cron_request *r, const struct http_request *request, struct error *err)
{
    char hosts[QUERY_HOSTS_SIZE] = "";
    enum status status = query_check(request, r->route->query, err);
    if (status == STATUS_OK)
        status = pagination_parse(request, r->route->cursor, &r->page, err);
    if (status == STATUS_OK)
        status = query_text(request, "host", hosts, sizeof hosts, err);
    if (status == STATUS_OK)
        status = query_text(request, "user", r->user, sizeof r->user, err);
    if (status == STATUS_OK)
        status = query_text(request, "kind", r->kind, sizeof r->kind, err);
    if (status == STATUS_OK)
        status = query_text(request, "search", r->search, sizeof r->search, err);
    if (status == STATUS_OK)
        status = query_text(request, "reason", r->reasons, sizeof r->reasons, err);
    if (status == STATUS_OK)
        r->has_adoptable = query_bool(request, "adoptable", &r->is_adoptable, &status, err);
    if (status == STATUS_OK)
        (void)query_bool(request, "failing", &r->only_failing, &status, err);
    if (status == STATUS_OK)
        (void)query_bool(request, "takeover", &r->only_takeover, &status, err);
    if (status == STATUS_OK && r->kind[0] != '\0' && !is_kind(r->kind))
        return error_set_cause(err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", "kind"),
                               "query parameter kind is crontab, timer, anacron or script");
    for (char *rest = hosts[0] != '\0' ? hosts : NULL, *word;
         status == STATUS_OK && (word = strsep(&rest, ",")) != NULL;) {
        if (!host_pattern_is_valid(word))
            return error_set_cause(err, STATUS_MALFORMED, "invalid_query", SUBJECT("parameter", "host"),
                                   "query parameter host has names or patterns, such as db-1,web-*");
        texts_add(&r->patterns, word);
    }
    return status;
}

/* An empty list is refused, because it would stand for all. */
static void read_list(const struct fields *body, const char *key, bool has_patterns, struct buffer *out)
{
    const cJSON *list = field_get(body, key), *item;
    bool is_valid = cJSON_IsArray(list) && list->child != NULL;
    int patterns = 0;
    cJSON_ArrayForEach(item, list) {
        is_valid = is_valid && cJSON_IsString(item) && (!has_patterns || host_pattern_is_valid(item->valuestring));
        if (!is_valid)
            break;
        patterns += has_patterns && !host_name_is_valid(item->valuestring);
        texts_add(out, item->valuestring);
    }
    if (list != NULL && !is_valid)
        field_refuse(body, key, "must be a list of at least one %s", has_patterns ? "name or pattern" : "text");
    else if (patterns > HOST_PATTERNS_MAX)
        field_refuse(body, key, "has more than %d patterns", HOST_PATTERNS_MAX);
}

static void read_text(const struct fields *body, const char *key, char *out, size_t size)
{
    const char *text = field_string(body, key, "");
    if (strlen(text) < size)
        memcpy(out, text, strlen(text) + 1);
    else
        field_refuse(body, key, "is too long");
}

void cron_read_body(struct cron_request *r, const struct fields *body)
{
    read_list(body, r->route->list, false, &r->names);
    read_list(body, "hosts", true, &r->patterns);
    read_text(body, "user", r->user, sizeof r->user);
    read_text(body, "search", r->search, sizeof r->search);
    read_text(body, "digest", r->digest, sizeof r->digest);
    if (field_bool(body, "all", false) == (field_get(body, r->route->list) != NULL))
        field_refuse(body, r->route->list, "give either this list or \"all\": true");
    r->is_forced = field_bool(body, "force", false);
    r->is_once = field_bool(body, "once", false);
    if (r->is_once && field_get(body, r->route->list) == NULL)
        field_refuse(body, "once", "needs named entries: most lines must run on each host");
    if (r->route->adopts && !r->is_dry && r->digest[0] == '\0')
        field_refuse(body, "digest", "is required; the same request with ?dry_run=true gives it");
}

static void discard(void *data)
{
    cron_work_deinit(data);
    free(data);
}

static void on_read(struct operation *operation, enum status status, const struct error *err)
{
    struct cron_request *r = operation->data;
    if (status != STATUS_OK) {
        operation_refuse(operation, err);
        return;
    }
    answer_json(operation->api, operation->token, 200, &r->out, NULL);
    operation_end(operation);
}

static void handle(void *arg, const struct http_request *request, const struct route_match *match)
{
    struct api *api = arg;
    struct error err;
    struct cron_request *r = malloc(sizeof *r);
    if (r == NULL) {
        answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "", NULL);
        return;
    }
    cron_work_init(r, api, match->route->data);
    struct operation *operation = operation_begin(api, request, NULL, r, discard);
    if (operation == NULL)
        return;
    if (match->param_count > 0) {
        buffer_append(&r->names, match->params[0].data, match->params[0].size);
        buffer_append_char(&r->names, '\0');
    }
    if (read_query(r, request, &err) == STATUS_OK)
        scan_for(operation, cron_work_read, on_read);
    else
        operation_refuse(operation, &err);
}

const struct route cron_routes[] = {
    {METHOD_GET, "/api/v1/cron/entries", handle, ROLE_ADMINISTRATOR, &cron_list},
    {METHOD_GET, "/api/v1/cron/entries/:entry", handle, ROLE_ADMINISTRATOR, &cron_get},
    {METHOD_GET, "/api/v1/cron/notes", handle, ROLE_ADMINISTRATOR, &cron_notes},
    {METHOD_GET, "/api/v1/cron/jobs", handle, ROLE_ADMINISTRATOR, &cron_jobs},
    {.pattern = NULL},
};
