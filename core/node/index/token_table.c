#include "node/index/token_table.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/encoding.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "state/resources/rows.h"
#include "state/tables.h"

void token_table_init(struct token_table *table)
{
    map_init(&table->by_name);
    map_init(&table->by_digest);
}

static void remove_token(struct token_table *table, const char *name)
{
    struct issued_token *token = map_remove(&table->by_name, name, strlen(name));
    if (token != NULL && !token->is_withdrawn)
        (void)map_remove(&table->by_digest, token->digest, sizeof token->digest); /* the same token */
    free(token);
}

void token_table_deinit(struct token_table *table)
{
    struct issued_token *token;
    uint32_t cursor = 0;
    while ((token = map_next(&table->by_name, &cursor)) != NULL)
        free(token);
    map_deinit(&table->by_name);
    map_deinit(&table->by_digest);
}

/* --- rows --- */

static int64_t time_of(const cJSON *document, const char *key, int64_t fallback_ms)
{
    const char *text = json_get_text(document, key);
    struct error ignored; /* node/api/access/tokens.c wrote the time */
    int64_t ms;
    return text[0] != '\0' && time_parse(text, strlen(text), &ms, &ignored) == STATUS_OK ? ms : fallback_ms;
}

static void read_file(const cJSON *file, struct token_file *ret)
{
    const char *pin = json_get_text(file, "pin"), *digest = json_get_text(file, "digest");
    uint8_t bytes[sizeof ret->pin];
    if (!hex_parse((struct bytes){pin, strlen(pin)}, bytes, sizeof bytes))
        return;
    if (token_digest_parse((struct bytes){digest, strlen(digest)}, ret->digest))
        ret->pin = load_be64(bytes);
}

static bool read_document(const cJSON *document, struct issued_token *ret)
{
    read_file(json_get(document, "file"), &ret->file);
    const char *digest = json_get_text(document, "digest");
    int64_t withdrawn_ms = time_of(document, "withdrawn_at", INT64_MAX);
    ret->is_withdrawn = withdrawn_ms != INT64_MAX;
    ret->end_ms = time_of(document, "expires_at", INT64_MAX);
    ret->end_ms = withdrawn_ms < ret->end_ms ? withdrawn_ms : ret->end_ms;
    ret->used_ms = time_of(document, "last_used_at", 0);
    return role_parse(json_get_text(document, "role"), &ret->caller.role) && scope_read(document, &ret->caller.scope) &&
           (ret->is_withdrawn || token_digest_parse((struct bytes){digest, strlen(digest)}, ret->digest));
}

static enum status add_token(struct token_table *table, const char *name, struct bytes row, struct error *err)
{
    struct resource_row resource;
    cJSON *document = NULL;
    enum status status = row_decode(&resources_table, row, &resource, err);
    if (status == STATUS_OK)
        status = json_parse(resource.document.data, resource.document.size, &document, err);
    if (status != STATUS_OK)
        return error_wrap(err, "the stored token \"%s\"", name);
    struct issued_token *token = calloc(1, sizeof *token);
    if (token == NULL)
        status = error_no_memory(err);
    else if (strlen(name) >= sizeof token->caller.name || !read_document(document, token))
        status = error_set(err, STATUS_CORRUPT, "the stored token \"%s\" is damaged", name);
    cJSON_Delete(document);
    if (status != STATUS_OK) {
        free(token);
        return status;
    }
    memcpy(token->caller.name, name, strlen(name));
    token->caller.is_issued = true;
    memcpy(token->caller.digest, token->digest, sizeof token->digest);
    token->version = resource.version;
    status = map_put(&table->by_name, token->caller.name, strlen(name), token, NULL);
    if (status != STATUS_OK) {
        free(token);
    } else if (!token->is_withdrawn) {
        status = map_put(&table->by_digest, token->digest, sizeof token->digest, token, NULL);
        if (status != STATUS_OK)
            remove_token(table, name);
    }
    return status == STATUS_OK ? status : error_set(err, status, "out of memory");
}

/* Remembers when this node last wrote the use of the same token. */
static enum status set_token(void *arg, struct bytes key, struct bytes row, struct error *err)
{
    struct token_table *table = arg;
    char name[JOB_NAME_MAX + 1];
    enum resource_kind kind;
    if (!resource_key_read(key, &kind, name) || kind != RESOURCE_TOKEN)
        return STATUS_OK;
    const struct issued_token *before = token_table_get(table, name);
    uint64_t noted_ms = before != NULL ? before->noted_ms : 0;
    remove_token(table, name); /* first, so that a revoked token is gone whatever fails */
    enum status status = row.size > 0 ? add_token(table, name, row, err) : STATUS_OK;
    if (status == STATUS_OK && row.size > 0)
        token_table_get(table, name)->noted_ms = noted_ms;
    return status;
}

enum status token_table_change(struct token_table *table, struct bytes change, struct error *err)
{
    return resource_rows_change(change, set_token, table, err);
}

enum status token_table_load(struct token_table *table, struct state_view *view, struct error *err)
{
    token_table_deinit(table);
    return resource_rows_load(view, RESOURCE_TOKEN, set_token, table, err);
}

/* --- lookup --- */

struct issued_token *token_table_find(const struct token_table *table, const uint8_t digest[TOKEN_DIGEST_SIZE])
{
    return map_get(&table->by_digest, digest, TOKEN_DIGEST_SIZE);
}

struct issued_token *token_table_get(const struct token_table *table, const char *name)
{
    return map_get(&table->by_name, name, strlen(name));
}
