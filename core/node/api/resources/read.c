/* GET of one calendar, lock, pause or notifier, and their lists. */
#include "node/api/resources/resource.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/api/jobs/jobs.h"
#include "node/api/request/answer.h"
#include "node/api/request/pagination.h"
#include "node/api/request/query.h"
#include "node/api/request/scan.h"
#include "node/views/managed.h"
#include "state/tables.h"
#include "lib/base/messages/cause.h"

enum { TAIL_MAX = 128 * 1024 };

bool resource_name_read(struct bytes text, char out[JOB_NAME_TEXT_SIZE])
{
    if (text.size == 0 || text.size > JOB_NAME_MAX)
        return false;
    memcpy(out, text.data, text.size);
    out[text.size] = '\0';
    return true;
}

enum status resource_missing(const struct resource_type *type, const char *name, struct error *err)
{
    (void)error_set_cause(err, STATUS_NOT_FOUND, "not_found", SUBJECT(type->noun, name), "there is no %s \"%s\"",
                          type->noun, name);
    return error_advise(err, "GET /api/v1/%s lists them", type->list);
}

enum status resource_find(const struct resource_type *type, struct state_view *view, const char *name,
                          const struct scope *scope, struct resource *ret, struct error *err)
{
    enum status status = type->get(view, name, ret, err);
    const bool sees_all = type->kind == RESOURCE_MUTE ? scope_sees_all(scope) : scope_is_all(scope);
    if (status != STATUS_OK || type->exists_for == NULL || sees_all)
        return status;
    if (!type->exists_for(view, ret->row.document, scope))
        return STATUS_NOT_FOUND;
    return type->get(view, name, ret, err); /* the check has read the view, which ends the loan */
}

/* --- one answer --- */

static void write_tail(struct json_writer *w, const struct resource_row *row)
{
    json_member_int(w, "version", row->version);
    json_member_time(w, "created_at", row->created_ms);
    json_member_time(w, "updated_at", row->updated_ms);
    json_member_string(w, "updated_by", row->updated_by.size > 0 ? row->updated_by.data : NULL);
}

enum status resource_write(const struct api *api, struct state_view *view, const struct resource_type *type,
                           const char *name, const struct resource *resource, const struct resource_reader *reader,
                           struct buffer *out, struct error *err)
{
    struct buffer tail;
    struct bytes document = resource->row.document;
    size_t begin = out->size;
    if (document.size < 2)
        return error_set(err, STATUS_CORRUPT, "the stored %s \"%s\" is empty", type->noun, name);
    buffer_init(&tail, TAIL_MAX);
    struct json_writer w = json_writer_on(&tail);
    json_object_begin(&w);
    write_tail(&w, &resource->row);
    enum status status = STATUS_OK;
    if (type->show != NULL)
        status = type->show(api, document, reader->plugin, out, err);
    else
        buffer_append(out, document.data, document.size);
    if (status == STATUS_OK && !out->failed && type->add != NULL) /* last: it may read the view, and ends the loan */
        status = type->add(&w, view, name, (struct bytes){out->data + begin, out->size - begin}, reader, err);
    if (status == STATUS_OK && name[0] != '\0')
        status = managed_append(view, resource_managed_kind(type), name, &tail, err);
    json_object_end(&w);
    if (status == STATUS_OK && (out->failed || tail.failed))
        status = error_set(err, STATUS_TOO_LARGE, "the answer is too large; ask for fewer rows with limit=");
    if (status == STATUS_OK) {
        out->data[out->size - 1] = ','; /* instead of the closing brace */
        buffer_append(out, tail.data + 1, tail.size - 1);
    }
    buffer_deinit(&tail);
    return status;
}

static struct resource_reader resource_reader(const struct api *api)
{
    return (struct resource_reader){
        .plugin = job_reader(&api->caller), .scope = api->caller.scope, .now_ms = cluster_wall_ms(api->config.cluster)};
}

/* Free uses->items. */
static enum status read_uses(const struct resource_type *type, struct state_view *view, struct resource_reader *reader,
                             struct lock_uses *uses, struct error *err)
{
    *uses = (struct lock_uses){.items = NULL};
    reader->lock_uses = uses;
    return type->get_implied != NULL ? lock_uses_read(view, &reader->scope, uses, err) : STATUS_OK;
}

static enum status find_or_imply(const struct resource_type *type, struct state_view *view, const char *name,
                                 const struct resource_reader *reader, struct resource *ret, struct error *err)
{
    if (type->get_implied != NULL && type->get(view, name, ret, err) == STATUS_NOT_FOUND)
        return type->get_implied(view, name, reader, ret, err);
    return resource_find(type, view, name, &reader->scope, ret, err);
}

static enum status read_one(struct api *api, const struct http_request *request, const struct resource_type *type,
                            const char *name, bool *ret_is_same, char etag[ETAG_HEADER_SIZE], struct buffer *out,
                            struct error *err)
{
    struct state_view view;
    struct resource resource;
    struct lock_uses uses;
    struct resource_reader reader = resource_reader(api);
    struct bytes none_match = http_header_get(request, "If-None-Match");
    enum status status = state_view_begin(cluster_state(api->config.cluster), &view, err);
    if (status != STATUS_OK)
        return status;
    status = read_uses(type, &view, &reader, &uses, err);
    if (status == STATUS_OK)
        status = find_or_imply(type, &view, name, &reader, &resource, err);
    if (status == STATUS_NOT_FOUND)
        (void)resource_missing(type, name, err); /* `status` says so already */
    if (status == STATUS_OK && none_match.data != NULL)
        status = etag_matches(none_match, true, (uint32_t)resource.row.version, ret_is_same, err);
    if (status == STATUS_OK) {
        etag_header((uint32_t)resource.row.version, etag);
        if (!*ret_is_same)
            status = resource_write(api, &view, type, name, &resource, &reader, out, err);
    }
    free(uses.items);
    state_view_end(&view);
    return status;
}

void resource_get(void *arg, const struct http_request *request, const struct route_match *match)
{
    static const char *const known[] = {NULL};
    struct api *api = arg;
    const struct resource_type *type = match->route->data;
    const struct bytes name = match->params[0];
    char text[JOB_NAME_TEXT_SIZE], etag[ETAG_HEADER_SIZE] = "";
    struct buffer body;
    struct error err;
    bool is_same = false;
    buffer_init(&body, API_ANSWER_MAX);
    enum status status = query_check(request, known, &err);
    if (status == STATUS_OK && !resource_name_read(name, text))
        status = error_set(&err, STATUS_NOT_FOUND, "there is no such %s: a name has 1 to %d bytes", type->noun,
                           JOB_NAME_MAX);
    if (status == STATUS_OK)
        status = read_one(api, request, type, text, &is_same, etag, &body, &err);
    if (status == STATUS_OK && !is_same) {
        answer_json(api, request->token, 200, &body, etag);
        return;
    }
    buffer_deinit(&body);
    if (status == STATUS_OK)
        answer_empty(api, request->token, 304, etag);
    else
        answer_error(api, request->token, request->request_id, &err);
}

/* --- names --- */

enum status resource_names_read(const struct resource_type *type, struct state_view *view, struct bytes from,
                                uint32_t most, struct resource_names *ret, struct error *err)
{
    /* Notifiers are jobs. */
    const struct row_key *all =
        type->kind == RESOURCE_NOTIFIER ? KEY(&names_table, NOTIFIER_PREFIX) : KEY(&resources_table, type->kind);
    const struct row_key first = key_extended(all, from);
    *ret = (struct resource_names){.names = calloc(most, sizeof *ret->names)};
    if (ret->names == NULL)
        return error_no_memory(err);
    struct rows rows = rows_from(view, all, &first, err);
    while (ret->count < most && rows_next_key(&rows)) {
        const struct bytes name = {rows.key.bytes + all->size, (size_t)rows.key.size - all->size};
        ret->count += resource_name_read(name, ret->names[ret->count]);
    }
    return rows_end(&rows, STATUS_OK);
}

void resource_names_deinit(struct resource_names *names)
{
    free(names->names);
}

/* --- lists --- */

struct listing {
    const struct api *api;
    const struct resource_type *type;
    struct resource_reader reader;
    struct page page;
    struct lock_uses uses;
    struct resource_names found; /* of the page, and the one behind it */
};

static void discard(void *data)
{
    struct listing *list = data;
    resource_names_deinit(&list->found);
    free(list->uses.items);
    free(list);
}

/* A cursor is a name, so the page of a caller with a scope ends at one that exists for him. */
static enum status collect_names(struct listing *list, struct state_view *view, struct error *err)
{
    const bool hides = list->type->has_tags && !scope_is_all(&list->reader.scope);
    const uint32_t wanted = list->page.limit + 1;
    struct resource_names *found = &list->found;
    struct resource resource;
    uint32_t kept = 0;
    enum status status =
        resource_names_read(list->type, view, (struct bytes){list->page.cursor, list->page.cursor_size},
                            hides ? list->type->most + wanted : wanted, found, err);
    if (!hides)
        return status;
    for (uint32_t i = 0; i < found->count && kept < wanted && (status == STATUS_OK || status == STATUS_NOT_FOUND);
         i++) {
        status = resource_find(list->type, view, found->names[i], &list->reader.scope, &resource, err);
        if (status == STATUS_OK)
            memmove(found->names[kept++], found->names[i], sizeof *found->names);
    }
    found->count = kept;
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* Sorts the names of locks that are in use in among those of the page. */
static void add_used_names(struct listing *list)
{
    char from[JOB_NAME_TEXT_SIZE] = "";
    uint32_t at = 0;
    (void)resource_name_read((struct bytes){list->page.cursor, list->page.cursor_size}, from); /* "": the first page */
    for (uint32_t i = lock_uses_find(&list->uses, from); i < list->uses.count; i++) {
        const char *name = list->uses.items[i].lock;
        while (at < list->found.count && strcmp(list->found.names[at], name) < 0)
            at++;
        if (at > list->page.limit)
            return;
        if (at < list->found.count && strcmp(list->found.names[at], name) == 0)
            continue;
        list->found.count += list->found.count <= list->page.limit;
        memmove(&list->found.names[at + 1], &list->found.names[at],
                (list->found.count - at - 1) * sizeof *list->found.names);
        memcpy(list->found.names[at], name, sizeof *list->found.names);
    }
}

static enum status read_list(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    struct listing *list = data;
    struct resource resource;
    struct buffer item;
    uint32_t i = 0;
    enum status status = collect_names(list, view, err);
    if (status == STATUS_OK)
        status = read_uses(list->type, view, &list->reader, &list->uses, err);
    if (status == STATUS_OK)
        add_used_names(list);
    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    json_key(&w, list->type->list);
    json_array_begin(&w);
    buffer_init(&item, API_ANSWER_MAX);
    for (; status == STATUS_OK && i < list->found.count && i < list->page.limit && out->size < API_PAGE_BYTES; i++) {
        buffer_clear(&item);
        status = find_or_imply(list->type, view, list->found.names[i], &list->reader, &resource, err);
        if (status == STATUS_NOT_FOUND && !scope_sees_all(&list->reader.scope)) {
            status = STATUS_OK;
            continue;
        }
        if (status == STATUS_NOT_FOUND)
            status = error_set(err, STATUS_CORRUPT, "the name of %s \"%s\" leads to none", list->type->noun,
                               list->found.names[i]);
        if (status == STATUS_OK)
            status =
                resource_write(list->api, view, list->type, list->found.names[i], &resource, &list->reader, &item, err);
        if (status == STATUS_OK)
            json_raw(&w, item.data, item.size);
    }
    buffer_deinit(&item);
    if (status != STATUS_OK)
        return status;
    json_array_end(&w);
    const char *next = i < list->found.count ? list->found.names[i] : "";
    pagination_write_next(&w, list->type->cursor, (struct bytes){next, strlen(next)});
    json_object_end(&w);
    return out->failed == STATUS_OK ? STATUS_OK : error_set(err, out->failed, "the answer is too large");
}

void resource_list(void *arg, const struct http_request *request, const struct route_match *match)
{
    static const char *const known[] = {"limit", "cursor", NULL};
    struct api *api = arg;
    const struct resource_type *type = match->route->data;
    struct error err;
    struct listing *list = calloc(1, sizeof *list);
    if (list == NULL) {
        answer_problem(api, request->token, request->request_id, STATUS_NO_MEMORY, "", NULL);
        return;
    }
    *list = (struct listing){.api = api, .type = type, .reader = resource_reader(api)};
    enum status status = query_check(request, known, &err);
    if (status == STATUS_OK)
        status = pagination_parse(request, type->cursor, &list->page, &err);
    if (status == STATUS_OK) {
        scan_start(api, request, read_list, list, discard);
        return;
    }
    answer_error(api, request->token, request->request_id, &err);
    discard(list);
}
