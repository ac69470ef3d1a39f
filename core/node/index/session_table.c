#include "node/index/session_table.h"

#include <stdlib.h>
#include <string.h>

#include "lib/auth/grants.h"
#include "lib/base/clock.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "state/resources/rows.h"
#include "state/tables.h"

static const char *const kind_names[SESSION_KIND_COUNT] = {"password", "oidc", "code", "first", "proxy"};

void session_table_init(struct session_table *table)
{
    map_init(&table->by_digest);
}

static void session_free(struct session *session)
{
    if (session != NULL)
        cJSON_Delete(session->account);
    free(session);
}

void session_table_deinit(struct session_table *table)
{
    struct session *session;
    uint32_t cursor = 0;
    while ((session = map_next(&table->by_digest, &cursor)) != NULL)
        session_free(session);
    map_deinit(&table->by_digest);
}

/* --- rows --- */

void session_write(const struct session *session, struct buffer *out)
{
    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    json_member_string(&w, "name", session->name);
    json_member_string(&w, "kind", kind_names[session->kind]);
    if (session->mark[0] != '\0')
        json_member_string(&w, "mark", session->mark);
    if (session->account != NULL) {
        json_key(&w, "account");
        json_tree(&w, session->account);
    }
    if (session->has_choice) {
        json_key(&w, "choice");
        json_object_begin(&w);
        grant_write_tags(&session->choice, &w);
        json_member_string(&w, "name_prefix", session->choice.name_prefix);
        json_object_end(&w);
    }
    json_member_time(&w, "created_at", session->created_ms);
    json_member_time(&w, "expires_at", session->end_ms);
    json_member_time(&w, "last_used_at", session->used_ms);
    json_object_end(&w);
}

void session_put(const struct session *session, int64_t expected_version, struct bytes document, struct buffer *command)
{
    struct resource_put put = {.kind = RESOURCE_SESSION, .expected_version = expected_version, .document = document};
    token_digest_format(session->digest, put.name);
    resource_put_encode(&put, command);
}

/* 0: it is missing, and the session has ended. */
static int64_t time_of(const cJSON *document, const char *key)
{
    const char *text = json_get_text(document, key);
    struct error ignored; /* session_write wrote the time */
    int64_t ms;
    return time_parse(text, strlen(text), &ms, &ignored) == STATUS_OK ? ms : 0;
}

static bool copy_text(const char *text, char *out, size_t size)
{
    if (strlen(text) >= size)
        return false;
    memcpy(out, text, strlen(text) + 1);
    return true;
}

static bool read_document(cJSON *document, struct session *ret)
{
    const char *kind = json_get_text(document, "kind");
    int found = 0;
    while (found < SESSION_KIND_COUNT && strcmp(kind, kind_names[found]) != 0)
        found++;
    ret->kind = (enum session_kind)found;
    ret->created_ms = time_of(document, "created_at");
    ret->end_ms = time_of(document, "expires_at");
    ret->used_ms = time_of(document, "last_used_at");
    ret->account = cJSON_DetachItemFromObjectCaseSensitive(document, "account");
    ret->has_choice = json_get(document, "choice") != NULL;
    if (!scope_read(json_get(document, "choice"), &ret->choice))
        return false;
    return found < SESSION_KIND_COUNT && copy_text(json_get_text(document, "name"), ret->name, sizeof ret->name) &&
           copy_text(json_get_text(document, "mark"), ret->mark, sizeof ret->mark);
}

enum status session_read(struct bytes text, struct session *ret, struct error *err)
{
    cJSON *document = NULL;
    if (json_parse(text.data, text.size, &document, err) != STATUS_OK)
        return error_wrap(err, "a stored session");
    const bool is_read = read_document(document, ret);
    cJSON_Delete(document);
    if (is_read)
        return STATUS_OK;
    cJSON_Delete(ret->account);
    ret->account = NULL;
    return error_set(err, STATUS_CORRUPT, "a stored session is damaged");
}

bool session_is_over(const struct session *session, int64_t now_ms)
{
    return session->end_ms <= now_ms || now_ms - session->used_ms >= SESSION_UNUSED_MS + SESSION_NOTE_MS;
}

/* `own` has the digest, and what only this node knows. */
static enum status add_session(struct session_table *table, const struct session *own, struct bytes row,
                               struct error *err)
{
    struct resource_row resource;
    if (row_decode(&resources_table, row, &resource, err) != STATUS_OK)
        return error_wrap(err, "a stored session");
    struct session *session = malloc(sizeof *session);
    if (session == NULL)
        return error_no_memory(err);
    *session = *own;
    session->version = resource.version;
    enum status status = session_read(resource.document, session, err);
    if (status == STATUS_OK &&
        map_put(&table->by_digest, session->digest, sizeof session->digest, session, NULL) != STATUS_OK)
        status = error_no_memory(err);
    if (status != STATUS_OK)
        session_free(session);
    table->has_work = true;
    return status;
}

static enum status set_session(void *arg, struct bytes key, struct bytes row, struct error *err)
{
    struct session_table *table = arg;
    char name[JOB_NAME_MAX + 1];
    struct session own = {.account = NULL};
    enum resource_kind kind;
    if (!resource_key_read(key, &kind, name) || kind != RESOURCE_SESSION)
        return STATUS_OK;
    if (!token_digest_parse((struct bytes){name, strlen(name)}, own.digest))
        return error_set(err, STATUS_CORRUPT, "a stored session is damaged");
    struct session *before = map_remove(&table->by_digest, own.digest, sizeof own.digest);
    own.noted_ms = before != NULL ? before->noted_ms : 0;
    own.is_refused = before != NULL && before->is_refused;
    session_free(before); /* first, so that a session that was ended is gone whatever fails */
    return row.size > 0 ? add_session(table, &own, row, err) : STATUS_OK;
}

void session_table_reopen(struct session_table *table)
{
    struct session *session;
    uint32_t cursor = 0;
    while ((session = map_next(&table->by_digest, &cursor)) != NULL)
        session->is_judged = false;
    table->has_work = true;
}

enum status session_table_change(struct session_table *table, struct bytes change, struct error *err)
{
    return resource_rows_change(change, set_session, table, err);
}

enum status session_table_load(struct session_table *table, struct state_view *view, struct error *err)
{
    session_table_deinit(table);
    return resource_rows_load(view, RESOURCE_SESSION, set_session, table, err);
}

/* --- lookup --- */

struct session *session_table_find(const struct session_table *table, const uint8_t digest[TOKEN_DIGEST_SIZE])
{
    return map_get(&table->by_digest, digest, TOKEN_DIGEST_SIZE);
}

const struct session *session_table_excess(const struct session_table *table, const char *name)
{
    const struct session *session, *oldest = NULL;
    uint32_t cursor = 0, count = 0;
    while ((session = map_next(&table->by_digest, &cursor)) != NULL) {
        if (strcmp(session->name, name) != 0)
            continue;
        count++;
        if (oldest == NULL || session->used_ms < oldest->used_ms)
            oldest = session;
    }
    return count >= SESSIONS_OF_ONE_MAX ? oldest : NULL;
}
