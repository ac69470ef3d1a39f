/* Lists, reads, changes and removes hosts. */
#include "node/api/hosts/hosts.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/json_get.h"
#include "node/api/hosts/query.h"
#include "node/api/request/answer.h"
#include "node/api/request/change.h"
#include "node/api/request/planned_stop.h"
#include "node/api/request/route.h"
#include "lib/base/encoding.h"
#include "exec/agent_protocol/keys.h"
#include "model/tags.h"
#include "exec/attempt/params.h"
#include "lib/base/messages/warnings.h"
#include "node/views/dropped_work.h"
#include "state/copies/read.h"
#include "state/hosts/match.h"
#include "state/hosts/read.h"
#include "state/rows/members.h"
#include "state/tables.h"

enum { SETTINGS_MAX = 256 * 1024 };

const char *host_key_text(const uint8_t key[HOST_KEY_SIZE], char out[HOST_KEY_TEXT_SIZE])
{
    static const uint8_t none[HOST_KEY_SIZE];
    uint8_t digest[PROTOCOL_DIGEST_SIZE];
    if (memcmp(key, none, sizeof none) == 0)
        return NULL;
    protocol_digest(key, HOST_KEY_SIZE, digest);
    strcpy(out, "sha256:");
    hex_format(digest, sizeof digest, out + strlen(out));
    return out;
}

/* --- one host --- */

static void write_settings(const struct host_row *host, struct json_writer *w)
{
    tag_texts_write(w, "tags", host->tags);
    tag_texts_write(w, "for", host->scopes);
    json_member_bool(w, "draining", host->is_draining != 0);
}

static void write_members(const struct host_row *host, struct json_writer *w)
{
    char key[HOST_KEY_TEXT_SIZE] = "";
    json_member_string(w, "name", host->name);
    json_member_string(w, "status", host_state_names[host_state_of(host)]);
    json_member_time(w, "since", host->since_ms);
    json_member_string(w, "node_id", host->is_up && !host->is_away ? host->node : NULL);
    write_settings(host, w);
    json_member_bool(w, "paused", host->facts.is_paused != 0);
    json_member_bool(w, "ephemeral", host->is_ephemeral != 0);
    json_member_bool(w, "awaits_replacement", host->awaits_replacement != 0);
    json_member_string(w, "token", host->token[0] != '\0' ? host->token : NULL);
    json_member_time(w, "joined_at", host->joined_ms);
    json_member_int(w, "clock_skew_ms", host->facts.skew_ms);
    json_member_string(w, "system", host->facts.system);
    json_member_string(w, "architecture", host->facts.architecture);
    json_member_string(w, "version", host->facts.version);
    json_member_int(w, "feature_level", host->facts.feature_level);
    texts_write(w, "executors", host->facts.executors);
    texts_write(w, "users", host->facts.users);
    texts_write(w, "units", host->facts.units);
    (void)host_key_text(host->public_key, key); /* NULL leaves it empty */
    json_member_string(w, "key", key);
}

/* 0 also after an error, which the views of its lines report. */
static uint32_t count_watched_lines(struct state_view *view, uint32_t host)
{
    struct copy_row copy;
    struct error ignored;
    uint32_t count = 0;
    if (row_find(view, KEY(&host_lines_table, host), &ignored) != STATUS_OK)
        return 0;
    for (const struct id *after = NULL; !state_next_copy_of_host(view, host, after, &copy, &ignored); after = &copy.job)
        count += copy.is_line && copy_is_live(&copy);
    return count;
}

static void write_watched_lines(struct state_view *view, const struct host_query *query, uint32_t host,
                                struct json_writer *w)
{
    const uint32_t lines = scope_is_all(&query->scope) ? count_watched_lines(view, host) : 0;
    if (lines > 0)
        json_member_int(w, "watched_lines", lines);
}

static enum status read_host(struct host_query *query, struct state_view *view, struct json_writer *w,
                             struct error *err)
{
    struct open_host_cursor cursor = {.job = 0};
    struct host_row host;
    struct host_run run;
    int64_t running = 0;
    uint32_t copies = 0;
    enum status status = host_find(view, query->name, &query->scope, &host, err);
    if (status != STATUS_OK)
        return status;
    etag_header((uint32_t)host.version, query->etag);
    json_object_begin(w);
    write_members(&host, w);
    while ((status = state_next_open_host_run(view, host.serial, &cursor, &run, err)) == STATUS_OK)
        running += scope_has_job(view, cursor.job, &query->scope);
    json_member_int(w, "running", running);
    if (status == STATUS_NOT_FOUND && scope_is_all(&query->scope) &&
        (status = state_count_host_copies(view, host.serial, &copies, err)) == STATUS_OK)
        json_member_int(w, "autonomous_jobs", copies);
    write_watched_lines(view, query, host.serial, w);
    json_object_end(w);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* --- the list --- */

struct listing {
    const struct host_query *query;
    char from[HOST_NAME_TEXT_SIZE];
    struct host_counts counts;
    struct buffer names; /* texts: from the cursor on */
    uint32_t count;
};

static bool is_selected(const struct host_query *query, const struct host_row *host)
{
    for (const char *tag = NULL; (tag = texts_next(texts_of(&query->tags), tag)) != NULL;)
        if (!texts_have(host->tags, tag))
            return false;
    return scope_sees_host(&query->scope, host->scopes) &&
           (query->token[0] == '\0' || strcmp(query->token, host->token) == 0) &&
           (query->patterns.size == 0 || host_patterns_match(texts_of(&query->patterns), host->name));
}

static void look_at_host(struct listing *listing, const struct host_row *host)
{
    const enum host_state state = host_state_of(host);
    if (!is_selected(listing->query, host))
        return;
    listing->counts.all++;
    listing->counts.of[state]++;
    if ((listing->query->statuses & 1U << state) != 0 && strcmp(host->name, listing->from) >= 0) {
        texts_add(&listing->names, host->name);
        listing->count++;
    }
}

/* Offers each host that the query may select. For a single name, that is only one. */
static enum status look_at_hosts(struct listing *listing, struct state_view *view, struct error *err)
{
    const struct bytes patterns = texts_of(&listing->query->patterns);
    const char *first = texts_next(patterns, NULL);
    struct host_row host;
    if (texts_count(patterns) == 1 && host_name_is_valid(first)) {
        const enum status status = state_find_host(view, first, &host, err);
        if (status == STATUS_OK)
            look_at_host(listing, &host);
        return or_absent(status);
    }

    struct rows rows = rows_of(view, KEY(&hosts_table), err);
    while (rows_next_borrowed(&rows, &host))
        look_at_host(listing, &host);
    return rows_end(&rows, STATUS_OK);
}

static int by_name(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static enum status write_page(struct host_query *query, struct state_view *view, const struct listing *listing,
                              struct json_writer *w, struct error *err)
{
    const char **names = listing->names.failed == STATUS_OK ? malloc((listing->count + 1) * sizeof *names) : NULL;
    enum status status = STATUS_OK;
    struct host_row host;
    uint32_t at = 0;
    if (names == NULL)
        return error_no_memory(err);
    for (uint32_t i = 0; i < listing->count; i++)
        names[i] = texts_next(texts_of(&listing->names), i > 0 ? names[i - 1] : NULL);
    qsort(names, listing->count, sizeof *names, by_name);
    names[listing->count] = "";
    json_object_begin(w);
    json_key(w, "hosts");
    json_array_begin(w);
    for (; at < listing->count && at < query->page.limit && query->out.size < API_PAGE_BYTES &&
           (status = host_find(view, names[at], &query->scope, &host, err)) == STATUS_OK;
         at++) {
        json_object_begin(w);
        write_members(&host, w);
        write_watched_lines(view, query, host.serial, w);
        json_object_end(w);
    }
    json_array_end(w);
    json_key(w, "counts");
    json_object_begin(w);
    host_counts_write(&listing->counts, w);
    json_object_end(w);
    host_query_write_next(query, (struct bytes){names[at], strlen(names[at])}, w);
    json_object_end(w);
    free(names);
    return status;
}

static enum status read_list(struct host_query *query, struct state_view *view, struct json_writer *w,
                             struct error *err)
{
    struct listing listing = {.query = query};
    host_name_copy((struct bytes){query->page.cursor, query->page.cursor_size}, listing.from);
    buffer_init(&listing.names, API_ANSWER_MAX);
    enum status status = look_at_hosts(&listing, view, err);
    if (status == STATUS_OK)
        status = write_page(query, view, &listing, w, err);
    buffer_deinit(&listing.names);
    return status;
}

/* --- changes --- */

static void describe(const struct host_row *host, struct buffer *out)
{
    struct json_writer w = json_writer_on(out);
    buffer_init(out, SETTINGS_MAX);
    json_object_begin(&w);
    write_settings(host, &w);
    json_object_end(&w);
}

/* The host of the path, if it has the version that If-Match asks for. */
static enum status find_wanted(struct change *change, struct state_view *view, struct host_row *ret, struct error *err)
{
    char name[HOST_NAME_TEXT_SIZE];
    host_name_copy(change->match.params[0], name);
    const enum status status = host_find(view, name, &change->caller->scope, ret, err);
    if (status)
        return status;
    return change_check_version(change, ret->version, err);
}

static void write_host(const struct host_row *host, struct buffer *out)
{
    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    write_members(host, &w);
    json_object_end(&w);
}

/* `tags` of the body is a merge patch. */
static void merge_tags(struct change *change, const struct buffer *before, struct buffer *out)
{
    cJSON *stored = cJSON_ParseWithLength(before->data, before->size);
    cJSON *merged = stored != NULL ? config_merge(stored, change->body.object) : NULL;
    if (merged != NULL)
        tag_texts_read(&(struct fields){.object = merged, .prefix = "", .errors = change->body.errors}, "tags",
                       HOST_TAGS_MAX, out);
    else
        out->failed = STATUS_NO_MEMORY;
    cJSON_Delete(stored);
    cJSON_Delete(merged);
}

/* False: the host stays as it is. */
static bool encode_patch(struct change *change, struct state_view *view, struct host_row *host, int64_t changes)
{
    struct buffer before, after, tags, scopes;
    describe(host, &before);
    buffer_init(&tags, SETTINGS_MAX);
    buffer_init(&scopes, SETTINGS_MAX);
    if ((changes & HOST_SETS_TAGS) != 0) {
        merge_tags(change, &before, &tags);
        host->tags = texts_of(&tags);
    }
    if ((changes & HOST_SETS_SCOPES) != 0) {
        scope_texts_read(&change->body, &scopes);
        host->scopes = texts_of(&scopes);
    }
    host->is_draining = field_bool(&change->body, "draining", host->is_draining != 0);
    describe(host, &after);
    if (change->is_dry_run)
        write_host(host, change->out);
    host_edit_encode(
        &(struct host_edit){host->serial,
                            (changes & HOST_SETS_TAGS) != 0 || change_names_version(change) ? host->version : 0,
                            changes, host->tags, host->scopes, host->is_draining},
        change->command);
    if (tags.failed != STATUS_OK || scopes.failed != STATUS_OK)
        change->command->failed = STATUS_NO_MEMORY;
    change_audit_texts(change, &(struct audit_target){.type = "host", .name = host->name}, &before, &after);
    struct error ignored; /* the change is still valid */
    const struct dropping dropping = {view, &change->caller->scope, &change->warnings, &ignored};
    if ((changes & ~HOST_SETS_DRAINING) != 0 && dropped_with_host(&dropping, host->serial, host) != STATUS_OK)
        warnings_deinit(&change->warnings);
    const bool differs = before.failed || after.failed || !texts_equal(buffer_bytes(&before), buffer_bytes(&after));
    buffer_deinit(&before);
    buffer_deinit(&after);
    buffer_deinit(&tags);
    buffer_deinit(&scopes);
    return differs;
}

static void append_warnings(struct change *change, struct state_view *view, const struct host_row *host)
{
    if (host->is_draining && count_watched_lines(view, host->serial) > 0)
        warnings_add(&change->warnings, "cron_keeps_running", "",
                     "watched lines of cron keep running; systemctl stop cron on the host stops them");
    if (!warnings_empty(&change->warnings))
        warnings_append(&change->warnings, change->out);
}

static enum status build_patch(struct change *change, struct state_view *view, struct error *err)
{
    const cJSON *body = change->body.object;
    const int64_t changes = (json_get(body, "tags") != NULL ? HOST_SETS_TAGS : 0) |
                            (json_get(body, "for") != NULL ? HOST_SETS_SCOPES : 0) |
                            (field_get(&change->body, "draining") != NULL ? HOST_SETS_DRAINING : 0);
    struct host_row host;
    if ((changes & ~HOST_SETS_DRAINING) != 0 && change->caller->role != ROLE_ADMINISTRATOR)
        return error_set(err, STATUS_FORBIDDEN, "only an administrator may change \"tags\" and \"for\" of a host");
    TRY(find_wanted(change, view, &host, err));

    if (!host.is_draining && json_has_true(body, "draining")) {
        change_disrupts(change, DISRUPTION_HOST_DRAIN, (struct bytes){&host.serial, sizeof host.serial});
        TRY(planned_stop_warn_of_host(change, view, &host, err));
    }

    const bool differs = encode_patch(change, view, &host, changes);
    if (change->is_dry_run)
        append_warnings(change, view, &host);
    if (differs || change->is_dry_run || change->command->failed)
        return STATUS_OK;
    return change_skip(change, (uint32_t)host.version);
}

static enum status answer_host(struct change *change, struct state_view *view, struct error *err)
{
    static const struct scope all;
    char name[HOST_NAME_TEXT_SIZE];
    struct host_row host;
    host_name_copy(change->match.params[0], name);
    const enum status status = host_find(view, name, &all, &host, err);
    if (status)
        return status;
    write_host(&host, change->out);
    append_warnings(change, view, &host);
    change_set_etag(change, change->is_replay ? (uint32_t)host.version : change->result.version);
    return STATUS_OK;
}

static enum status build_removal(struct change *change, struct state_view *view, struct error *err)
{
    struct host_row host;
    struct buffer before;
    enum status status = find_wanted(change, view, &host, err);
    if (status != STATUS_OK)
        return status;
    host_edit_encode(&(struct host_edit){.host = host.serial,
                                         .expected_version = change_names_version(change) ? host.version : 0,
                                         .changes = HOST_REMOVES},
                     change->command);
    describe(&host, &before);
    change_audit_texts(change, &(struct audit_target){.type = "host", .name = host.name}, &before, NULL);
    buffer_deinit(&before);
    change_disrupts(change, DISRUPTION_HOST_LOSS, (struct bytes){&host.serial, sizeof host.serial});
    if (!change->lists_dropped)
        return STATUS_OK;
    return dropped_with_host(&(struct dropping){view, &change->caller->scope, &change->warnings, err}, host.serial,
                             NULL);
}

static const struct host_query_type one = {.read = read_host};
static const struct host_query_type list = {
    .known = (const char *const[]){"name", "tag.", "status", "token", "limit", "cursor", NULL},
    .statuses = host_state_names,
    .cursor = 'H',
    .read = read_list};
static const struct change_type patch = {
    .action = "host.update",
    .noun = "host",
    .query = CHANGE_NAMES("dry_run"),
    .fields = CHANGE_NAMES("tags", "for", "draining"),
    .http_status = 200,
    .build = build_patch,
    .refusal = "the host has changed meanwhile; try again",
    .answer = answer_host,
    .takes_if_match = true,
};
static const struct change_type removal = {
    .action = "host.delete",
    .noun = "host",
    .query = CHANGE_NAMES("dry_run"),
    .http_status = 204,
    .build = build_removal,
    .refusal = "the host has changed meanwhile, or is removed already",
    .may_list_dropped = true,
    .takes_if_match = true,
};

/* A drained host runs no job of any scope, so a token for some jobs may not drain it. */
const struct route host_routes[] = {
    {METHOD_GET, "/api/v1/hosts", host_query_handle, ROLE_VIEWER, &list},
    {METHOD_GET, "/api/v1/hosts/:host", host_query_handle, ROLE_VIEWER, &one},
    {METHOD_PATCH, "/api/v1/hosts/:host", change_handle, ROLE_OPERATOR | ROUTE_CLUSTER, &patch},
    {METHOD_DELETE, "/api/v1/hosts/:host", change_handle, ROLE_ADMINISTRATOR, &removal},
    {.pattern = NULL},
};
