#include "node/daemon/key_files.h"

#include <errno.h>
#include <sys/stat.h>

#include "lib/base/codec.h"
#include "lib/base/logging.h"
#include "node/api/request/context.h"
#include "node/daemon/startup_checks.h"
#include "node/daemon/warnings.h"

static uint64_t add_stamp(uint64_t stamp, const char *path)
{
    struct stat file;
    if (path == NULL)
        return stamp;
    if (stat(path, &file) != 0) {
        const int failure = errno;
        return hash64(stamp, &failure, sizeof failure) | 1;
    }
    /* Unlike the modification time, the change time cannot be set, and covers owner and mode. */
    const uint64_t facts[] = {file.st_ino, (uint64_t)file.st_size, (uint64_t)file.st_ctim.tv_sec,
                              (uint64_t)file.st_ctim.tv_nsec};
    return hash64(stamp, facts, sizeof facts) | 1;
}

static struct tls_files tls_files_of(const struct config *config, enum key_files_kind kind)
{
    return kind == KEY_FILES_LINK_TLS ? checks_tls_files(config) : checks_http_tls_files(config);
}

uint64_t key_files_stamp(const struct config *config, enum key_files_kind kind)
{
    if (kind == KEY_FILES_TOKENS)
        return config->auth.enabled ? add_stamp(0, config->auth.tokens_file) : 0;
    if (kind == KEY_FILES_SECRET_KEYS)
        return add_stamp(0, config->secrets.key_file);
    const struct tls_files files = tls_files_of(config, kind);
    if (files.cert_file == NULL || (kind == KEY_FILES_LINK_TLS && config->cluster_raft.address == NULL))
        return 0;
    return add_stamp(add_stamp(add_stamp(add_stamp(0, files.cert_file), files.key_file), files.ca_file),
                     files.crl_file);
}

static enum status read_secret_keys(const char *path, struct key_files *ret)
{
    ret->keys = keyring_new();
    if (ret->keys == NULL)
        return error_no_memory(&ret->err);
    enum status status = keyring_load(ret->keys, path, &ret->err);
    if (status == STATUS_OK)
        warn_of_open_secret_keys(path);
    return status;
}

static enum status read_tls(struct tls_files files, struct key_files *ret)
{
    enum status status = tls_context_new(&files, &ret->tls, &ret->err);
    if (status == STATUS_OK)
        (files.use == TLS_HTTP ? warn_of_open_http_key : warn_of_open_key)(files.key_file);
    return status;
}

void key_files_read(const struct config *config, enum key_files_kind kind, struct key_files *ret)
{
    *ret = (struct key_files){.status = STATUS_OK};
    if (kind == KEY_FILES_TOKENS)
        ret->status = checks_read_tokens(config, &ret->tokens, &ret->err);
    else if (kind == KEY_FILES_SECRET_KEYS)
        ret->status = read_secret_keys(config->secrets.key_file, ret);
    else
        ret->status = read_tls(tls_files_of(config, kind), ret);
}

/* Takes `tokens`. Even without any token, the API keeps asking for one. */
static void use_tokens(struct node *node, struct tokens *tokens)
{
    const struct error *flaw = tokens_flaw(tokens);
    if (tokens_count(tokens) == 0 && flaw == NULL) { /* auth.first_sign_in allows it */
        LOG_WARN("auth.tokens_file does not exist; the tokens stay as they are");
        tokens_free(tokens);
        return;
    }

    if (!tokens_are_trusted(tokens))
        tokens_keep_known(tokens, node->api->tokens);
    checks_warn_of_tokens(tokens);
    LOG_INFO("tokens reloaded", LOG_INT("count", tokens_count(tokens)));
    api_set_tokens(node->api, tokens);
}

void key_files_use(struct node *node, enum key_files_kind kind, struct key_files *read)
{
    if (kind == KEY_FILES_TOKENS) {
        use_tokens(node, read->tokens);
    } else if (kind == KEY_FILES_SECRET_KEYS) {
        trust_set_own_keys(node->trust, read->keys);
        LOG_INFO("keys of secret variables reloaded");
    } else if (kind == KEY_FILES_LINK_TLS) {
        cluster_set_tls(node->cluster, read->tls);
        LOG_INFO("certificate of the node links reloaded; links reconnect with it");
        warn_of_old_list(node);
    } else {
        http_server_set_tls(node->server, read->tls);
        LOG_INFO("certificate of the HTTP API reloaded; new connections use it");
    }
    read->tokens = NULL;
    read->tls = NULL;
}

const char *key_files_failure(enum key_files_kind kind)
{
    static const char *const messages[KEY_FILES_KINDS] = {
        [KEY_FILES_TOKENS] = "the tokens cannot be reloaded; the old ones stay valid until the file can be read",
        [KEY_FILES_SECRET_KEYS] = "secrets.key_file cannot be reloaded; the node keeps the old keys",
        [KEY_FILES_LINK_TLS] = "the certificate of the node links cannot be reloaded; the node keeps the old one",
        [KEY_FILES_HTTP_TLS] = "the certificate of the HTTP API cannot be reloaded; the node keeps the old one",
    };
    return messages[kind];
}

void key_files_deinit(struct key_files *read)
{
    tokens_free(read->tokens);
    keyring_free(read->keys);
    tls_context_free(read->tls);
    *read = (struct key_files){.status = STATUS_OK};
}
