/* Shares auth.users and auth.oidc among nodes with pinned keys. A node publishes its settings when they change, also
 * when they become empty. A node without such settings of its own uses those that were published last. */
#include "exec/agent_protocol/keys.h"
#include "lib/base/cleanup.h"
#include "lib/base/logging.h"
#include "node/trust/trust_internal.h"

void sign_in_digest(const struct config *config, uint8_t out[ROSTER_DIGEST_SIZE])
{
    auto_buffer struct buffer text = {.limit = SIGN_IN_SIZE_MAX};
    config_write_sign_in(config, &text);
    protocol_digest(text.size > 0 ? text.data : "", text.size, out);
}

/* Takes the memory of `text`, and leaves the former text there. */
static void replace(struct trust *trust, struct buffer *text, int64_t version)
{
    const struct buffer before = trust->file.sign_in;
    trust->file.sign_in = *text;
    trust->file.sign_in_version = version;
    *text = before;
    trust_save(trust);
}

void sign_in_publish(struct trust *trust)
{
    if (!trust->is_pinned)
        return;
    uint8_t digest[ROSTER_DIGEST_SIZE];
    sign_in_digest(trust->own, digest);
    if (memcmp(digest, trust->file.own_sign_in, sizeof digest) == 0)
        return;

    auto_buffer struct buffer text = {.limit = SIGN_IN_SIZE_MAX};
    config_write_sign_in(trust->own, &text);
    if (text.failed != STATUS_OK) {
        LOG_ERROR("auth.users and auth.oidc are too large for the other nodes", LOG_HINT("set them on each node"));
        return;
    }
    memcpy(trust->file.own_sign_in, digest, sizeof digest);
    replace(trust, &text, trust_next_version(trust, trust->file.sign_in_version));
}

void sign_in_use(struct trust *trust)
{
    struct config *shared = NULL;
    struct error err;
    const bool has_own = trust->own->auth.user_count > 0 || trust->own->oidc.issuer != NULL;
    enum status status = STATUS_OK;
    if (!has_own && trust->file.sign_in.size > 0)
        status = config_read_sign_in(buffer_bytes(&trust->file.sign_in), &shared, &err);
    if (status != STATUS_OK)
        LOG_ERROR("this node cannot use the sign-in settings of the cluster", LOG_ERROR_FIELD(&err));

    trust->sign_in = *trust->own;
    if (shared != NULL) {
        trust->sign_in.auth.users = shared->auth.users;
        trust->sign_in.auth.user_count = shared->auth.user_count;
        trust->sign_in.oidc = shared->oidc;
    }
    config_free(trust->shared_sign_in);
    trust->shared_sign_in = shared;
    trust_tell(trust, TRUST_SIGN_IN);
}

const struct config *trust_sign_in(const struct trust *trust)
{
    return trust->shared_sign_in != NULL ? &trust->sign_in : trust->own;
}

void sign_in_noticed(struct trust *trust, const struct notice *notice)
{
    if (notice->sign_in_version <= trust->file.sign_in_version)
        return;

    auto_buffer struct buffer text = {.limit = SIGN_IN_SIZE_MAX};
    buffer_append(&text, notice->sign_in.data, notice->sign_in.size);
    if (text.failed != STATUS_OK)
        return; /* the notice comes again */
    replace(trust, &text, notice->sign_in_version);
    sign_in_use(trust);
}
