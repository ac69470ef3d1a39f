/* The cluster's key for secrets. The leader generates it for the first secret, and notices carry it to all members. A
 * node uses and reports a key only after it is on its disk, and a new key encrypts nothing until all members have
 * reported it. With pinned keys, the keys of secrets.key_file travel the same way. */
#include <inttypes.h>
#include <stdio.h>

#include "exec/agent_protocol/keys.h"
#include "lib/base/cleanup.h"
#include "lib/base/encoding.h"
#include "lib/base/logging.h"
#include "lib/base/system_clock.h"
#include "lib/secrets/variable.h"
#include "node/trust/trust_internal.h"
#include "state/resources/rows.h"
#include "state/tables.h"

enum { KEY_FILE_MAX = 64 * 1024 };
static const char version_prefix[] = "# version ";

/* --- the secrets in the state --- */

struct walk {
    void (*take)(void *arg, const char *name, const char *key);
    void *arg;
};

static enum status take_row(void *arg, struct bytes key, struct bytes row, struct error *err)
{
    const struct walk *walk = arg;
    char name[JOB_NAME_MAX + 1];
    enum resource_kind kind;
    if (!resource_key_read(key, &kind, name))
        return STATUS_OK;

    struct resource_row resource;
    struct variable variable;
    TRY(row_decode(&resources_table, row, &resource, err));
    TRY(variable_look(name, resource.document, &variable, err));
    if (variable.is_secret)
        walk->take(walk->arg, name, variable.key);
    return STATUS_OK;
}

enum status secrets_walk(struct state_view *view, void (*take)(void *arg, const char *name, const char *key), void *arg,
                         struct error *err)
{
    return resource_rows_load(view, RESOURCE_VARIABLE, take_row, &(struct walk){take, arg}, err);
}

struct census {
    const struct keyring *keys;
    char current[SECRET_KEY_NAME_SIZE];
    uint32_t of_current, of_older, unreadable;
};

static void count_secret(void *arg, const char *name, const char *key)
{
    struct census *census = arg;
    (void)name;
    if (strcmp(key, census->current) == 0)
        census->of_current++;
    else if (keyring_has(census->keys, key))
        census->of_older++;
    else
        census->unreadable++;
}

static enum status count_secrets(const struct trust *trust, struct state_view *view, struct census *ret,
                                 struct error *err)
{
    *ret = (struct census){.keys = trust->config.keys};
    (void)keyring_current(ret->keys, ret->current);
    return secrets_walk(view, count_secret, ret, err);
}

void secrets_key_warn(const struct trust *trust)
{
    struct state_view view;
    struct census census;
    struct error ignored; /* a run that needs the variable reports it */
    if (state_view_begin(cluster_state(trust->cluster), &view, &ignored) != STATUS_OK)
        return;

    const enum status status = count_secrets(trust, &view, &census, &ignored);
    state_view_end(&view);
    if (status == STATUS_OK && census.unreadable > 0)
        LOG_WARN("this node lacks the key of some secrets; no snapshot has that key",
                 LOG_U64("secrets", census.unreadable),
                 LOG_HINT("copy the saved key to " SECRETS_KEY_FILE " in the data directory, or set secrets.key_file"));
}

/* --- the file --- */

static enum status fill_keyring(struct trust *trust, struct error *err)
{
    struct key_list all = trust->own_keys;
    key_list_extend(&all, &trust->keys.list);
    TRY(keyring_import(trust->config.keys, &all, trust->own_keys.count == 0, err));

    trust->is_key_everywhere = false;
    sharing_changed(trust);
    trust_tell(trust, TRUST_KEYS);
    return STATUS_OK;
}

static enum status write_keys(const struct trust *trust, const struct shared_keys *keys, struct error *err)
{
    auto_buffer struct buffer text = {.limit = KEY_FILE_MAX};
    buffer_appendf(&text, "%s%" PRId64 "\n", version_prefix, keys->version);
    for (uint32_t i = 0; i < keys->list.count; i++) {
        char digits[2 * SECRET_KEY_SIZE + 1];
        hex_format(keys->list.keys[i], SECRET_KEY_SIZE, digits);
        buffer_appendf(&text, "%s\n", digits);
    }
    return keys_directory_write(trust->config.config->cluster.data_dir, SECRETS_KEY_FILE, &text, err);
}

static enum status read_keys(const char *path, struct shared_keys *ret, struct error *err)
{
    auto_buffer struct buffer text = {.limit = KEY_FILE_MAX};
    TRY(file_read(path, &text, err));
    struct keyring *keyring = keyring_new();
    if (keyring == NULL)
        return error_no_memory(err);

    const enum status status = keyring_parse(keyring, path, buffer_bytes(&text), err);
    keyring_export(keyring, &ret->list);
    keyring_free(keyring);
    TRY(status);

    if (strncmp(text.data, version_prefix, strlen(version_prefix)) == 0)
        ret->version = strtoll(text.data + strlen(version_prefix), NULL, 10) % (INT64_MAX / 2);
    return STATUS_OK;
}

static bool are_equal(const struct shared_keys *a, const struct shared_keys *b)
{
    return a->version == b->version && memcmp(&a->list, &b->list, sizeof a->list) == 0;
}

/* Reads the file each time, because an administrator may have put a saved key there. */
static enum status add_keys(struct trust *trust, const struct shared_keys *more, struct error *err)
{
    struct shared_keys stored = {.version = 0}, all = trust->keys;
    TRY(or_absent(read_keys(trust->keys_path, &stored, err)));
    shared_keys_merge(&all, &stored);
    shared_keys_merge(&all, more);
    if (all.list.count > 0 && !are_equal(&all, &stored))
        TRY(write_keys(trust, &all, err));
    if (are_equal(&all, &trust->keys))
        return STATUS_OK;

    trust->keys = all;
    return fill_keyring(trust, err);
}

enum status secrets_key_load(struct trust *trust, struct error *err)
{
    return add_keys(trust, &trust->keys, err);
}

/* A key from before the join must not become the key of the cluster. */
enum status secrets_key_set_aside(struct trust *trust, struct error *err)
{
    if (trust->keys.list.count == 0)
        return STATUS_OK;

    char aside[FILE_PATH_SIZE + 64];
    (void)snprintf(aside, sizeof aside, "%s.before-join-%" PRId64, trust->keys_path, clock_wall_ms() / 1000);
    TRY(file_move(trust->keys_path, aside, err));
    trust->keys = (struct shared_keys){.version = 0};
    return fill_keyring(trust, err);
}

const char *trust_secrets_key_path(const struct trust *trust)
{
    if (trust->own_keys.count > 0)
        return trust->config.config->secrets.key_file;
    return trust->keys.list.count > 0 ? trust->keys_path : NULL;
}

/* --- secrets.key_file --- */

void secrets_key_publish(struct trust *trust)
{
    if (!trust->is_pinned || trust->own_keys.count == 0)
        return;
    uint8_t digest[ROSTER_DIGEST_SIZE];
    protocol_digest(trust->own_keys.keys, sizeof trust->own_keys.keys, digest);
    if (memcmp(digest, trust->file.own_keys, sizeof digest) == 0)
        return;

    struct error err;
    const struct shared_keys own = {trust_next_version(trust, trust->keys.version), trust->own_keys};
    if (add_keys(trust, &own, &err) != STATUS_OK) {
        LOG_ERROR("cannot share secrets.key_file with the other nodes; still trying", LOG_ERROR_FIELD(&err));
        return;
    }
    memcpy(trust->file.own_keys, digest, sizeof digest);
    trust_save(trust);
}

void trust_set_own_keys(struct trust *trust, const struct keyring *keys)
{
    struct error err;
    keyring_export(keys, &trust->own_keys);
    if (fill_keyring(trust, &err) != STATUS_OK)
        LOG_ERROR("cannot use secrets.key_file; the node keeps the old keys", LOG_ERROR_FIELD(&err));
    secrets_key_publish(trust);
}

/* --- a new key --- */

/* OK: each other member has reported the same first key as this node has, or no key if this node has none. */
static enum status check_agreement(const struct trust *trust, bool is_for_new_key, struct error *err)
{
    TRY(trust_check_members(trust, err));

    struct cluster_status status;
    cluster_status_get(trust->cluster, &status);
    for (uint32_t i = 0; i < status.member_count; i++) {
        const char *name = status.members[i].name;
        const struct fellow *fellow = sharing_find(trust, name);
        if (strcmp(name, cluster_node_id(trust->cluster)) == 0)
            continue;
        if (fellow == NULL || memcmp(fellow->first_key, trust->keys.list.keys[0], SECRET_KEY_SIZE) != 0)
            return error_set(err, STATUS_BUSY, "node \"%s\" has not stored the key for secrets yet; see its log", name);
        if (is_for_new_key && fellow->has_key_file)
            return error_set(err, STATUS_CONFLICT,
                             "node \"%s\" has a secrets.key_file, so the cluster generates no key; use that file",
                             name);
    }
    return STATUS_OK;
}

static enum status generate(struct trust *trust, struct error *err)
{
    TRY(check_agreement(trust, true, err));

    struct shared_keys made = {.version = trust_next_version(trust, trust->keys.version), .list = {.count = 1}};
    random_bytes_secure(made.list.keys[0], SECRET_KEY_SIZE);
    TRY(add_keys(trust, &made, err));
    LOG_INFO("generated a key for secrets", LOG_STRING("file", trust->keys_path),
             LOG_HINT("save a copy of this file apart from the backups; a restore needs it"));
    return STATUS_OK;
}

static bool leads(const struct trust *trust)
{
    struct cluster_status status;
    cluster_status_get(trust->cluster, &status);
    return status.is_leader;
}

void secrets_key_noticed(struct trust *trust, const struct notice *notice)
{
    struct error err;
    enum status status = STATUS_OK;
    struct shared_keys all = trust->keys;
    shared_keys_merge(&all, &notice->keys);
    const bool has_no_key = all.list.count == 0 && trust->own_keys.count == 0;
    const bool must_generate = notice->wants_key && has_no_key && leads(trust);
    if (must_generate)
        status = generate(trust, &err);
    else if (!are_equal(&all, &trust->keys))
        status = add_keys(trust, &notice->keys, &err);

    if (status != STATUS_OK && status != STATUS_BUSY)
        LOG_ERROR("cannot store the key for secrets", LOG_ERROR_FIELD(&err));
}

static enum status ask_for_key(struct trust *trust, struct error *err)
{
    if (leads(trust))
        return generate(trust, err);

    TRY(check_agreement(trust, true, err));
    trust->wants_key_until_look = trust->looks + LOOKS_A_SECOND;
    sharing_changed(trust);
    return error_set(err, STATUS_BUSY, "the leader has not generated the key for secrets yet; see its log");
}

enum status trust_need_secrets_key(struct trust *trust, struct state_view *view, bool is_dry_run, struct error *err)
{
    if (trust->own_keys.count > 0 || trust->is_key_everywhere)
        return STATUS_OK;
    if (trust->keys.list.count == 0 && is_dry_run)
        return check_agreement(trust, true, err);
    if (trust->keys.list.count == 0)
        TRY(secrets_key_load(trust, err));
    if (trust->keys.list.count == 0)
        TRY(ask_for_key(trust, err));

    /* A secret with this key shows that all members once had it, so a node that is down blocks no later secret. */
    const enum status agreed = check_agreement(trust, false, err);
    if (agreed != STATUS_OK) {
        struct census census;
        TRY(count_secrets(trust, view, &census, err));
        if (census.of_current == 0)
            return agreed;
    }
    trust->is_key_everywhere = true;
    return STATUS_OK;
}

enum status trust_rotate_secrets_key(struct trust *trust, struct state_view *view, struct error *err)
{
    if (trust->own_keys.count > 0)
        return error_set(err, STATUS_CONFLICT, "this node has a secrets.key_file; put the new key into that file");

    struct census census;
    TRY(count_secrets(trust, view, &census, err));
    if (census.of_older > 0)
        return error_set(err, STATUS_CONFLICT,
                         "the last rotation is unfinished; run `chronosctl variable rotate` first");
    return generate(trust, err);
}
