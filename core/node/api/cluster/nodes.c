/* /cluster/nodes: the members, and the data that each reported when it started. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/address.h"
#include "node/api/cluster/describe.h"
#include "node/api/request/answer.h"
#include "node/api/request/pagination.h"
#include "node/api/request/query.h"
#include "node/api/request/route.h"
#include "model/tags.h"

enum { NODES_ANSWER_MAX = 256 * 1024, PAGE_KIND = 'n' };

static int by_name(const void *a, const void *b)
{
    const struct cluster_member *x = a, *y = b;
    return strcmp(x->name, y->name);
}

static const char *member_state(const struct cluster_member *member)
{
    if (!member->is_reachable)
        return "Unreachable"; /* as seen from the node that answers */
    if (member->is_draining)
        return "Draining";
    if (!member->is_voter)
        return "Learner";
    return member->is_leader ? "Leader" : "Follower";
}

void cluster_members_sort(struct cluster_status *status)
{
    qsort(status->members, status->member_count, sizeof status->members[0], by_name);
}

/* Null for a member that has not reported its level yet; until then the cluster's level does not rise. */
static void write_level(struct json_writer *w, uint32_t level)
{
    if (level == 0)
        json_member_null(w, "feature_level");
    else
        json_member_int(w, "feature_level", level);
}

void cluster_member_write(struct json_writer *w, const struct cluster_member *member, bool has_match)
{
    json_member_string(w, "id", member->name);
    json_member_string(w, "address", member->address);
    json_member_string(w, "state", member_state(member));
    json_member_string(w, "node_id", member->name); /* requests use this name */
    json_member_bool(w, "voter", member->is_voter);
    json_member_bool(w, "reachable", member->is_reachable);
    json_member_bool(w, "draining", member->is_draining);
    write_level(w, member->feature_level);
    if (has_match)
        json_member_int(w, "match_index", (int64_t)member->match_index);
}

/* A member that has never started has no row. */
static enum status find_row(struct state_view *view, const char *name, struct node_row *ret, struct error *err)
{
    *ret = (struct node_row){.session = 0};
    enum status status = state_get_node(view, name, ret, err);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

static bool is_loopback(const struct address *address)
{
    return strncmp(address->host, "127.", 4) == 0 || strcmp(address->host, "::1") == 0 ||
           strcmp(address->host, "localhost") == 0;
}

/* A node that listens on all addresses publishes no host: then it is the one of its link. Null for an API that other
 * machines cannot reach. */
static void write_http(struct json_writer *w, const struct cluster_member *member)
{
    struct address http, link = {.kind = ADDRESS_NONE};
    char text[ADDRESS_HOST_SIZE + 32];
    const char *rest = strstr(member->http_address, "://");
    bool is_good = rest != NULL && address_split(rest + 3, &http) == NULL;
    bool has_link = address_split(member->address, &link) == NULL;
    const struct address *host = is_good && http.kind == ADDRESS_NO_HOST ? &link : &http;
    is_good = is_good && host->kind <= ADDRESS_NAME && !(has_link && is_loopback(host) && !is_loopback(&link));
    if (is_good)
        (void)snprintf(text, sizeof text, host->kind == ADDRESS_IPV6 ? "%.*s[%s]:%u" : "%.*s%s:%u",
                       (int)(rest + 3 - member->http_address), member->http_address, host->host, http.port); /* fits */
    json_member_string(w, "http_address", is_good ? text : NULL);
}

static void write_contact(struct json_writer *w, const struct cluster_member *member, const struct scheduler *scheduler)
{
    if (member->last_contact_ms >= 0)
        json_member_int(w, "last_contact_ms", member->last_contact_ms);
    else
        json_member_null(w, "last_contact_ms");
    json_member_int(w, "running", scheduler_node_running(scheduler, member->name));
    write_http(w, member);
}

static void write_node(struct json_writer *w, const struct cluster_member *member, bool has_match, struct node_row *row,
                       const struct scheduler *scheduler)
{
    json_object_begin(w);
    cluster_member_write(w, member, has_match);
    json_key(w, "tags");
    tags_write(w, row->tags, row->tag_count);
    json_key(w, "executors");
    json_array_begin(w);
    for (uint32_t i = 0; i < row->executor_count; i++)
        json_string(w, row->executors[i]);
    json_array_end(w);
    json_member_int(w, "capacity", row->capacity);
    json_member_string(w, "version", row->session == 0 ? NULL : row->version);
    json_member_time(w, "since", row->since_ms);
    json_member_time(w, "drained_at", row->drained_ms);
    json_member_string(w, "hostname", row->host_name[0] != '\0' ? row->host_name : NULL);
    write_contact(w, member, scheduler);
    json_object_end(w);
}

void cluster_node_write(struct json_writer *w, const struct cluster_member *member, bool has_match,
                        struct state_view *view, const struct scheduler *scheduler)
{
    struct node_row row;
    struct error ignored; /* the list reports a row that cannot be read */
    if (find_row(view, member->name, &row, &ignored) != STATUS_OK)
        row = (struct node_row){.session = 0};
    write_node(w, member, has_match, &row, scheduler);
}

/* By name, the order of the members. */
static bool is_before(const struct page *page, const char *name)
{
    size_t size = strlen(name);
    int order = memcmp(name, page->cursor, size < page->cursor_size ? size : page->cursor_size);
    return order < 0 || (order == 0 && size <= page->cursor_size);
}

static enum status write_nodes(struct state_view *view, const struct cluster_status *status, const struct page *page,
                               const struct scheduler *scheduler, struct json_writer *w, struct error *err)
{
    struct bytes last = {NULL, 0}, next = {NULL, 0};
    uint32_t count = 0;
    json_object_begin(w);
    json_key(w, "nodes");
    json_array_begin(w);
    for (uint32_t i = 0; i < status->member_count; i++) {
        const char *name = status->members[i].name;
        struct node_row row;
        if (is_before(page, name))
            continue;
        if (count == page->limit) {
            next = last;
            break;
        }
        enum status found = find_row(view, name, &row, err);
        if (found != STATUS_OK)
            return found;
        write_node(w, &status->members[i], status->is_leader, &row, scheduler);
        last = (struct bytes){name, strlen(name)};
        count++;
    }
    json_array_end(w);
    pagination_write_next(w, PAGE_KIND, next);
    json_object_end(w);
    return STATUS_OK;
}

static void handle_node_list(void *arg, const struct http_request *request, const struct route_match *match)
{
    static const char *const known[] = {"limit", "cursor", NULL};
    struct api *api = arg;
    struct cluster_status members;
    struct state_view view;
    struct buffer body;
    struct page page;
    struct error err;
    (void)match;
    buffer_init(&body, NODES_ANSWER_MAX);
    struct json_writer w = json_writer_on(&body);
    enum status status = query_check(request, known, &err);
    if (status == STATUS_OK)
        status = pagination_parse(request, PAGE_KIND, &page, &err);
    if (status == STATUS_OK)
        status = state_view_begin(cluster_state(api->config.cluster), &view, &err);
    if (status == STATUS_OK) {
        cluster_status_get(api->config.cluster, &members);
        cluster_members_sort(&members);
        status = write_nodes(&view, &members, &page, api->config.scheduler, &w, &err);
        state_view_end(&view);
    }
    if (status == STATUS_OK) {
        answer_json(api, request->token, 200, &body, NULL);
        return;
    }
    buffer_deinit(&body);
    answer_error(api, request->token, request->request_id, &err);
}

const struct route node_routes[] = {
    {METHOD_GET, "/api/v1/cluster/nodes", handle_node_list, ROLE_VIEWER | ROUTE_OF_NODE, NULL},
    {.pattern = NULL},
};
