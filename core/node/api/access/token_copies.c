/* A node that has created a node token copies the tokens of its auth.tokens_file into the cluster, so that they work on
 * all nodes and outlive this one. Each copy is an ordinary token. Revoking it also disables its line (bearer.c), and
 * deleting the line deletes the copy. */
#include "lib/base/cleanup.h"
#include "lib/base/encoding.h"
#include "node/api/access/access_internal.h"
#include "node/api/request/bearer.h"
#include "node/trust/trust.h"

static void write_copy(const struct api *api, const char *name, const struct token_file *file, struct buffer *out)
{
    char digest[TOKEN_DIGEST_TEXT_SIZE], pin[2 * sizeof file->pin + 1];
    uint8_t bytes[sizeof file->pin];
    token_digest_format(file->digest, digest);
    store_be64(bytes, file->pin);
    hex_format(bytes, sizeof bytes, pin);

    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    json_member_string(&w, "name", name);
    json_member_string(&w, "role", role_name(ROLE_ADMINISTRATOR));
    json_key(&w, "tags");
    json_raw(&w, "{}", 2);
    json_member_string(&w, "name_prefix", "");
    json_member_string(&w, "created_by", cluster_node_id(api->config.cluster));
    json_member_null(&w, "expires_at");
    json_member_null(&w, "last_used_at");
    json_member_null(&w, "withdrawn_at");

    json_key(&w, "file");
    json_object_begin(&w);
    json_member_string(&w, "pin", pin);
    json_member_string(&w, "digest", digest);
    json_object_end(&w);
    json_member_string(&w, "digest", digest); /* state/apply/credential.c expects it last */
    json_object_end(&w);
}

static void copy_line(struct api *api, uint64_t pin, uint32_t index)
{
    const struct token_table *issued = &api->indexes.issued;
    struct token_file file = {.pin = pin};
    const char *name = tokens_at(api->tokens, index, file.digest);
    if (bearer_find_copy(api, name, file.digest) != NULL || token_table_find(issued, file.digest) != NULL)
        return;

    char longer[TOKEN_NAME_MAX + 1];
    bearer_name_copy(api, name, longer);
    if (token_table_get(issued, name) != NULL)
        name = longer;
    if (token_table_get(issued, name) != NULL || issued->by_name.count >= ISSUED_TOKENS_MAX)
        return; /* the token works on this node only */

    auto_buffer struct buffer document = {.limit = ENTRY_SIZE_MAX};
    write_copy(api, name, &file, &document);
    if (document.failed == STATUS_OK)
        token_propose(api, name, RESOURCE_VERSION_NONE, buffer_bytes(&document));
}

static bool delete_orphans(struct api *api, uint64_t pin)
{
    bool has_orphans = false;
    uint32_t cursor = 0;
    for (const struct issued_token *token; (token = map_next(&api->indexes.issued.by_name, &cursor)) != NULL;) {
        if (token->file.pin != pin || tokens_find(api->tokens, token->file.digest) != NULL)
            continue;
        token_propose(api, token->caller.name, token->version, (struct bytes){NULL, 0});
        has_orphans = true;
    }
    return has_orphans;
}

void api_copy_tokens(struct api *api)
{
    const struct roster *roster = trust_roster(api->config.trust);
    if (roster == NULL || api->tokens == NULL)
        return;
    const struct pin *pin = roster_find(roster, cluster_node_id(api->config.cluster));
    if (pin == NULL || (pin->flags & PIN_SHARES_TOKENS) == 0)
        return;

    /* A replaced token gets the name of its predecessor, so that must be gone first. */
    if (delete_orphans(api, pin->id))
        return;
    for (uint32_t i = 0; i < tokens_count(api->tokens); i++)
        copy_line(api, pin->id, i);
}
