/* Writes snapshots of this node on demand, and lists them. */
#include <stdio.h>
#include <string.h>

#include "lib/base/clock.h"
#include "node/api/request/answer.h"
#include "node/api/request/change.h"
#include "node/api/request/pagination.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "replication/cluster/disk_faults.h"

enum { LIST_DOCUMENT_MAX = 256 * 1024, PAGE_KIND = 's' };

struct snapshot_change {
    struct change change;
    bool allows_removed;
};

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
    const struct change *change = operation->data;
    if (body.size > 0 && !warnings_empty(&change->warnings))
        warnings_append(&change->warnings, &body);
    answer_json(operation->api, operation->token, 201, &body, NULL);
    operation_end(operation);
}

static void explain_missing_directory(const struct cluster *cluster, struct error *err)
{
    if (cluster_disk_fault(cluster, cluster_node_id(cluster)) == DISK_FAULT_MISSING)
        (void)error_set(err, STATUS_IO,
                        "no snapshot was written, because the data directory has vanished; save the jobs now with "
                        "`chronosctl job export -f jobs.yaml`");
}

static void on_taken(struct operation *operation, const struct outcome *outcome)
{
    struct change *change = operation->data;
    struct error err;
    char id[64];
    if (operation_check(outcome, "no snapshot was written", &err) != STATUS_OK) {
        explain_missing_directory(operation->api->config.cluster, &err);
        operation_refuse(operation, &err);
        return;
    }
    (void)snprintf(id, sizeof id, "snapshot-%llu", (unsigned long long)outcome->result.index); /* fits */
    const struct audit_target target = {"snapshot", id, NULL, NULL};
    change_audit(change, &target, NULL, NULL);
    audit_note(operation, &change->audit, outcome, answer_taken);
}

static enum status read_taking(struct change *change, const struct http_request *request, struct error *err)
{
    struct snapshot_change *ret = (struct snapshot_change *)change;
    enum status status = STATUS_OK;
    (void)query_bool(request, "allow_removed", &ret->allows_removed, &status, err);
    return status;
}

/* Returns why this node may lack changes of the cluster, or NULL if it is current. */
static const char *find_staleness(const struct cluster_status *status)
{
    if (status->is_removed)
        return "was removed from its cluster";
    if (!status->is_ready)
        return "has no leader";
    return status->is_behind ? "is behind its leader" : NULL;
}

/* Refuses on a removed node, whose backups would stay stale for good. Other nodes only warn, because the recovery from
 * a lost majority needs their snapshot. */
static enum status check_is_current(struct snapshot_change *asked, struct error *err)
{
    const struct cluster *cluster = asked->change.api->config.cluster;
    struct cluster_status status;
    cluster_status_get(cluster, &status);
    const char *staleness = find_staleness(&status);
    if (staleness == NULL)
        return STATUS_OK;

    struct state_view view;
    char last[TIME_TEXT_SIZE];
    TRY(state_view_begin(cluster_state(cluster), &view, err));
    time_format(view.stamp_ms, last);
    state_view_end(&view);

    const char *node = cluster_node_id(cluster);
    if (status.is_removed && !asked->allows_removed)
        return error_set_cause(err, STATUS_CONFLICT, "node_removed", SUBJECT("node", node),
                               "node %s %s, and its last entry is from %s; take the snapshot on a member, or add "
                               "--allow-removed (allow_removed=true) to get this old data",
                               node, staleness, last);
    warnings_add_about(&asked->change.warnings, "snapshot_stale", "", SUBJECT("node", node),
                       "node %s %s, so the snapshot may lack newer changes; its last entry is from %s", node, staleness,
                       last);
    return STATUS_OK;
}

static void take_snapshot(struct change *change)
{
    struct error err;
    enum status status = check_is_current((struct snapshot_change *)change, &err);
    if (status == STATUS_OK)
        status = cluster_take_snapshot(change->api->config.cluster, change_waiter(change, on_taken), &err);
    if (status != STATUS_OK)
        operation_refuse(change->operation, &err);
}

static const struct change_type taking = {
    .action = "snapshot.create",
    .query = CHANGE_NAMES("allow_removed"),
    .read = read_taking,
    .perform = take_snapshot,
    .size = sizeof(struct snapshot_change),
};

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
    {METHOD_POST, "/api/v1/cluster/snapshots", change_handle, ROLE_ADMINISTRATOR | ROUTE_OPEN_CLUSTER, &taking},
    /* names of version 0.1 */
    {METHOD_POST, "/api/v1/cluster/snapshot", change_handle, ROLE_ADMINISTRATOR | ROUTE_OPEN_CLUSTER, &taking},
    {.pattern = NULL},
};
