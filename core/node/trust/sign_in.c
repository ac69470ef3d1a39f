/* Shares auth.users, auth.oidc and auth.proxy among nodes with pinned keys, outside the log.
 *
 * A node publishes what its file has changed against its previous file (sign_in_entries.h). Each node lays all those
 * changes over its base. The base is `file.sign_in`, the whole settings that were published last; nodes of 0.5.0 know
 * only those. If the node's own file had such settings at its join or upgrade (`has_own_sign_in`), they lie between the
 * base and the changes. Such a node has no base if it joined before version 0.10.0 (no `inherits_sign_in`), because an
 * upgrade must not admit people whom the node has refused so far. */
#include "exec/agent_protocol/keys.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/base/logging.h"
#include "node/trust/sign_in_entries.h"
#include "node/trust/trust_internal.h"
#include "state/audit/grant.h"

void sign_in_digest(const struct config *config, uint8_t out[ROSTER_DIGEST_SIZE])
{
    auto_buffer struct buffer text = {.limit = SIGN_IN_SIZE_MAX};
    config_write_sign_in(config, &text);
    protocol_digest(text.size > 0 ? text.data : "", text.size, out);
}

static enum status parse_object(struct bytes text, cJSON **ret, struct error *err)
{
    if (text.size == 0)
        text = (struct bytes){"{}", strlen("{}")};
    return json_parse(text.data, text.size, ret, err);
}

/* Takes the memory of `text`, and leaves the former text there. */
static enum status replace(struct buffer *stored, struct buffer *text, struct error *err)
{
    if (text->failed)
        return error_set(err, STATUS_TOO_LARGE, "the sign-in settings are too large for the other nodes");

    const struct buffer before = *stored;
    *stored = *text;
    *text = before;
    return STATUS_OK;
}

static enum status store_object(struct buffer *stored, const cJSON *object, struct error *err)
{
    auto_buffer struct buffer text = {.limit = SIGN_IN_SIZE_MAX};
    json_print(&text, object);
    return replace(stored, &text, err);
}

static enum status store_whole(struct trust *trust, const cJSON *entries, int64_t version, struct error *err)
{
    auto_buffer struct buffer text = {.limit = SIGN_IN_SIZE_MAX};
    TRY(sign_in_entries_share(entries, &text, err));
    TRY(replace(&trust->file.sign_in, &text, err));
    trust->file.sign_in_version = version;
    return STATUS_OK;
}

/* --- this node's file --- */

static enum status publish_change(struct trust *trust, const cJSON *own, struct error *err)
{
    struct member_file *file = &trust->file;
    auto_json cJSON *previous = NULL;
    auto_json cJSON *changes = NULL;
    auto_json cJSON *whole = NULL;
    TRY(parse_object(buffer_bytes(&file->previous_sign_in), &previous, err));
    TRY(parse_object(buffer_bytes(&file->sign_in_changes), &changes, err));
    TRY(sign_in_entries_read(buffer_bytes(&file->sign_in), &whole, err));

    /* Without a previous file, as before the first token, the whole settings are published. */
    const int64_t version = trust_next_version(trust, file->sign_in_version);
    if (file->previous_sign_in.size == 0)
        return store_whole(trust, own, version, err);

    TRY(sign_in_changes_record(changes, previous, own, version, false, err));
    if (cluster_feature_level(trust->cluster) < LEVEL_GRANTS)
        TRY(sign_in_changes_keep_provider(changes, own, err));
    TRY(store_object(&file->sign_in_changes, changes, err));
    if (file->sign_in_version == 0) /* it has not received the cluster's settings, and must not replace them */
        return STATUS_OK;

    TRY(sign_in_entries_change(whole, changes, err));
    return store_whole(trust, whole, version, err);
}

/* Version 0.5.0 kept only the digest of the previous file. That file is known if it was empty, or was published last.
 */
static enum status recall_previous_file(struct trust *trust, const cJSON *own, bool has_changed, struct error *err)
{
    struct member_file *file = &trust->file;
    uint8_t of_nothing[ROSTER_DIGEST_SIZE], of_whole[ROSTER_DIGEST_SIZE];
    protocol_digest("", 0, of_nothing);
    protocol_digest(file->sign_in.size > 0 ? file->sign_in.data : "", file->sign_in.size, of_whole);
    const bool was_empty = memcmp(file->own_sign_in, of_nothing, sizeof of_nothing) == 0;
    const bool was_whole = memcmp(file->own_sign_in, of_whole, sizeof of_whole) == 0;

    file->has_own_sign_in = !was_empty && cJSON_GetArraySize(own) > 0;
    if (!has_changed || !(was_empty || was_whole))
        return STATUS_OK;

    auto_json cJSON *previous = NULL;
    TRY(sign_in_entries_read(was_empty ? (struct bytes){NULL, 0} : buffer_bytes(&file->sign_in), &previous, err));
    return store_object(&file->previous_sign_in, previous, err);
}

static enum status publish(struct trust *trust, struct error *err)
{
    struct member_file *file = &trust->file;
    uint8_t digest[ROSTER_DIGEST_SIZE];
    sign_in_digest(trust->own, digest);
    const bool has_changed = memcmp(digest, file->own_sign_in, sizeof digest) != 0;
    if (!has_changed && file->previous_sign_in.size > 0)
        return STATUS_OK;

    auto_json cJSON *own = NULL;
    TRY(sign_in_entries_of(trust->own, &own, err));
    if (file->previous_sign_in.size == 0)
        TRY(recall_previous_file(trust, own, has_changed, err));
    if (has_changed)
        TRY(publish_change(trust, own, err));

    TRY(store_object(&file->previous_sign_in, own, err));
    memcpy(file->own_sign_in, digest, sizeof digest);
    file->has_own_sign_in &= cJSON_GetArraySize(own) > 0;
    trust_save(trust);
    return STATUS_OK;
}

void sign_in_publish(struct trust *trust)
{
    struct error err;
    if (trust->is_pinned && publish(trust, &err) != STATUS_OK)
        LOG_ERROR("the other nodes cannot get the sign-in settings", LOG_ERROR_FIELD(&err),
                  LOG_HINT("set them on each node"));
}

/* --- the settings in force --- */

static void warn_of_overruled(const cJSON *own, const cJSON *entries)
{
    const cJSON *entry;
    cJSON_ArrayForEach(entry, own)
        if (!cJSON_Compare(entry, json_get(entries, entry->string), true))
            LOG_WARN("another node has removed or changed a sign-in setting of this node's file",
                     LOG_STRING("setting", entry->string),
                     LOG_HINT("to undo that, remove it here and reload, then add it and reload again"));
}

static enum status merge(const struct trust *trust, struct config **ret, struct error *err)
{
    auto_json cJSON *own = NULL;
    auto_json cJSON *entries = NULL;
    auto_json cJSON *changes = NULL;
    TRY(sign_in_entries_of(trust->own, &own, err));

    const bool has_base = trust->file.inherits_sign_in || !trust->file.has_own_sign_in;
    const struct bytes base = has_base ? buffer_bytes(&trust->file.sign_in) : (struct bytes){NULL, 0};
    TRY(sign_in_entries_read(base, &entries, err));
    if (trust->file.has_own_sign_in)
        TRY(sign_in_entries_add(entries, own, err));

    TRY(parse_object(buffer_bytes(&trust->file.sign_in_changes), &changes, err));
    TRY(sign_in_entries_change(entries, changes, err));
    if (cJSON_Compare(own, entries, true))
        return STATUS_OK;
    warn_of_overruled(own, entries);

    auto_buffer struct buffer text = {.limit = SIGN_IN_SIZE_MAX};
    sign_in_entries_write(entries, &text);
    if (text.failed)
        return error_no_memory(err);
    return config_read_sign_in(buffer_bytes(&text), ret, err);
}

void sign_in_use(struct trust *trust)
{
    struct config *shared = NULL;
    struct error err;
    const bool inherits = trust->is_pinned || !config_has_people(trust->own);
    if (inherits && merge(trust, &shared, &err) != STATUS_OK)
        LOG_ERROR("this node cannot use the sign-in settings of the cluster", LOG_ERROR_FIELD(&err));

    trust->sign_in = *trust->own;
    if (shared != NULL) {
        trust->sign_in.auth.users = shared->auth.users;
        trust->sign_in.auth.user_count = shared->auth.user_count;
        trust->sign_in.oidc = shared->oidc;
        trust->sign_in.proxy = shared->proxy;
        if (trust->own->oidc.redirect_uri != NULL) /* it may name this very node */
            trust->sign_in.oidc.redirect_uri = trust->own->oidc.redirect_uri;
    }
    config_free(trust->shared_sign_in);
    trust->shared_sign_in = shared;
    trust_tell(trust, TRUST_SIGN_IN);
}

const struct config *trust_sign_in(const struct trust *trust)
{
    return trust->shared_sign_in != NULL ? &trust->sign_in : trust->own;
}

/* --- what other nodes publish --- */

static enum status adopt_whole(struct trust *trust, const struct notice *notice, struct error *err)
{
    auto_json cJSON *after = NULL;
    TRY(sign_in_entries_read(notice->sign_in, &after, err));
    return store_whole(trust, after, notice->sign_in_version, err);
}

static enum status adopt(struct trust *trust, const struct notice *notice, struct error *err)
{
    auto_json cJSON *changes = NULL;
    auto_json cJSON *other = NULL;
    TRY(parse_object(buffer_bytes(&trust->file.sign_in_changes), &changes, err));
    TRY(parse_object(notice->sign_in_changes, &other, err));

    bool has_news = notice->sign_in_version > trust->file.sign_in_version;
    if (has_news)
        TRY(adopt_whole(trust, notice, err));
    TRY(sign_in_changes_merge(changes, other, &has_news, err));
    if (!has_news)
        return STATUS_OK;

    TRY(store_object(&trust->file.sign_in_changes, changes, err));
    trust_save(trust);
    sign_in_use(trust);
    return STATUS_OK;
}

void sign_in_noticed(struct trust *trust, const struct notice *notice)
{
    struct error err;
    if (adopt(trust, notice, &err) != STATUS_OK)
        LOG_ERROR("this node cannot use the sign-in settings of another node", LOG_ERROR_FIELD(&err));
}
