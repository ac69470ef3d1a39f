/* Writes snapshots of this node on demand, and lists them. */
#include <stdio.h>
#include <string.h>

#include "node/api/request/answer.h"
#include "node/api/request/change.h"
#include "node/api/request/pagination.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"

enum { LIST_DOCUMENT_MAX = 256 * 1024, PAGE_KIND = 's' };

static void write_snapshot(struct json_writer *w, const struct api *api, const struct cluster_snapshot *snapshot)
{
    char id[64], file[CLUSTER_PATH_SIZE];
    (void)snprintf(id, sizeof id, "snapshot-%llu", (unsigned long long)snapshot->index);
    cluster_snapshot_path(api->config.cluster, snapshot->index, file);
    json_object_begin(w);
    json_member_string(w, "id", id);
    json_member_string(w, "node_id", cluster_node_id(api->config.cluster));
    json_member_int(w, "index", (int64_t)snapshot->index);
    json_member_int(w, "term", (int64_t)snapshot->term);
    json_member_time(w, "created_at", snapshot->created_ms);
    json_member_int(w, "size_bytes", (int64_t)snapshot->size);
    json_member_string(w, "file", file);
    json_object_end(w);
}

static void answer_taken(struct operation *operation, const struct outcome *outcome)
{
    struct cluster_snapshot kept[SNAPSHOTS_KEPT_MAX];
    struct buffer body;
    buffer_init(&body, LIST_DOCUMENT_MAX);
    struct json_writer w = json_writer_on(&body);
    uint32_t count = cluster_list_snapshots(operation->api->config.cluster, kept, SNAPSHOTS_KEPT_MAX);
    for (uint32_t i = 0; i < count; i++)
        if (kept[i].index == outcome->result.index)
            write_snapshot(&w, operation->api, &kept[i]);
    answer_json(operation->api, operation->token, 201, &body, NULL);
    operation_end(operation);
}

static void on_taken(struct operation *operation, const struct outcome *outcome)
{
    struct change *change = operation->data;
    struct error err;
    char id[64];
    if (operation_check(outcome, "no snapshot was written", &err) != STATUS_OK) {
        operation_refuse(operation, &err);
        return;
    }
    (void)snprintf(id, sizeof id, "snapshot-%llu", (unsigned long long)outcome->result.index); /* fits */
    const struct audit_target target = {"snapshot", id, NULL, NULL};
    change_audit(change, &target, NULL, NULL);
    audit_note(operation, &change->audit, outcome, answer_taken);
}

static void take_snapshot(struct change *change)
{
    struct error err;
    if (cluster_take_snapshot(change->api->config.cluster, change_waiter(change, on_taken), &err) != STATUS_OK)
        operation_refuse(change->operation, &err);
}

static const struct change_type taking = {.action = "snapshot.create", .perform = take_snapshot};

/* The newest first. The cursor is the index of the last snapshot that was shown. */
static void write_snapshots(struct json_writer *w, const struct api *api, const struct page *page)
{
    struct cluster_snapshot kept[SNAPSHOTS_KEPT_MAX];
    uint64_t below = page->cursor_size == sizeof below ? load_be64(page->cursor) : UINT64_MAX;
    uint32_t count = cluster_list_snapshots(api->config.cluster, kept, SNAPSHOTS_KEPT_MAX), written = 0, i;
    uint8_t last[sizeof below];
    json_key(w, "snapshots");
    json_array_begin(w);
    for (i = 0; i < count && written < page->limit; i++) {
        if (kept[i].index >= below)
            continue;
        write_snapshot(w, api, &kept[i]);
        store_be64(last, kept[i].index);
        written++;
    }
    json_array_end(w);
    pagination_write_next(w, PAGE_KIND, (struct bytes){last, i < count ? sizeof last : 0});
}

static void handle_snapshot_list(void *arg, const struct http_request *request, const struct route_match *match)
{
    static const char *const known[] = {"limit", "cursor", NULL};
    struct api *api = arg;
    struct buffer body;
    struct page page;
    struct error err;
    (void)match;
    if (query_check(request, known, &err) != STATUS_OK ||
        pagination_parse(request, PAGE_KIND, &page, &err) != STATUS_OK) {
        answer_error(api, request->token, request->request_id, &err);
        return;
    }
    buffer_init(&body, LIST_DOCUMENT_MAX);
    struct json_writer w = json_writer_on(&body);
    json_object_begin(&w);
    write_snapshots(&w, api, &page);
    json_object_end(&w);
    answer_json(api, request->token, 200, &body, NULL);
}

const struct route snapshot_routes[] = {
    {METHOD_GET, "/api/v1/cluster/snapshots", handle_snapshot_list, ROLE_VIEWER, NULL},
    {METHOD_POST, "/api/v1/cluster/snapshots", change_handle, ROLE_ADMINISTRATOR, &taking},
    /* names of version 0.1 */
    {METHOD_GET, "/api/v1/cluster/snapshot", handle_snapshot_list, ROLE_VIEWER, NULL},
    {METHOD_POST, "/api/v1/cluster/snapshot", change_handle, ROLE_ADMINISTRATOR, &taking},
    {.pattern = NULL},
};
