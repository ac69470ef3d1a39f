#include "node/index/token_table.h"

#include <stdlib.h>
#include <string.h>

#include <openssl/crypto.h>

#include "lib/base/cleanup.h"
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
    if (token != NULL && token->old.exists)
        (void)map_remove(&table->by_digest, token->old.digest, sizeof token->old.digest);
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

static void read_old_secret(const cJSON *document, struct issued_token *ret)
{
    ret->old.end_ms = time_of(document, "overlap_until", 0);
    const char *digest = json_get_text(document, ret->old.end_ms != 0 ? "overlap_digest" : "replaced_digest");
    ret->old.exists = token_digest_parse((struct bytes){digest, strlen(digest)}, ret->old.digest);
}

/* Returns the `expires_in` with which the token was created, or 0. It is rounded, because the node that took the
 * request has set the end, and the leader has set `created_ms` a moment later. */
static int64_t read_lifetime(const cJSON *document, int64_t created_ms)
{
    enum { SECOND_MS = 1000, MINUTE_MS = 60 * SECOND_MS, DAY_MS = 24 * 60 * MINUTE_MS };
    const int64_t end_ms = time_of(document, "expires_at", 0);
    if (end_ms == 0)
        return 0;

    const int64_t ms = end_ms - time_of(document, "renewed_at", created_ms);
    if (ms < MINUTE_MS)
        return MINUTE_MS;
    const int64_t unit_ms = ms < DAY_MS ? SECOND_MS : MINUTE_MS;
    return (ms + unit_ms / 2) / unit_ms * unit_ms;
}

enum status token_read(const char *name, const struct resource_row *row, struct issued_token *ret, struct error *err)
{
    auto_json cJSON *document = NULL;
    *ret = (struct issued_token){.version = row->version, .caller.is_issued = true};
    if (json_parse(row->document.data, row->document.size, &document, err) != STATUS_OK)
        return error_wrap(err, "the stored token \"%s\"", name);
    const bool is_complete = read_document(document, ret);
    if (!is_complete || strlen(name) >= sizeof ret->caller.name)
        return error_set(err, STATUS_CORRUPT, "the stored token \"%s\" is damaged", name);

    memcpy(ret->caller.name, name, strlen(name));
    ret->lifetime_ms = read_lifetime(document, row->created_ms);
    if (!ret->is_withdrawn)
        read_old_secret(document, ret);
    return STATUS_OK;
}

static enum status add_token(struct token_table *table, const char *name, struct bytes row, struct error *err)
{
    struct resource_row resource;
    enum status status = row_decode(&resources_table, row, &resource, err);
    if (status != STATUS_OK)
        return error_wrap(err, "the stored token \"%s\"", name);
    struct issued_token stored;
    TRY(token_read(name, &resource, &stored, err));

    struct issued_token *token = malloc(sizeof *token);
    if (token == NULL)
        return error_no_memory(err);
    *token = stored;
    status = map_put(&table->by_name, token->caller.name, strlen(name), token, NULL);
    if (status != STATUS_OK) {
        free(token);
    } else if (!token->is_withdrawn) {
        status = map_put(&table->by_digest, token->digest, sizeof token->digest, token, NULL);
        if (status == STATUS_OK && token->old.exists)
            status = map_put(&table->by_digest, token->old.digest, sizeof token->old.digest, token, NULL);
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

int64_t token_secret_end_ms(const struct issued_token *token, const uint8_t digest[TOKEN_DIGEST_SIZE])
{
    return CRYPTO_memcmp(digest, token->digest, TOKEN_DIGEST_SIZE) == 0 ? token->end_ms : token->old.end_ms;
}

struct issued_token *token_table_get(const struct token_table *table, const char *name)
{
    return map_get(&table->by_name, name, strlen(name));
}
