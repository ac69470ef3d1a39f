#include "node/config/member.h"

#include <errno.h>
#include <stdio.h>

#include "lib/auth/grants.h"
#include "lib/base/cleanup.h"
#include "lib/base/file.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "node/config/loader.h"

/* --- the settings of a join --- */

static enum status read_member_file(const char *data_dir, cJSON **ret, struct error *err)
{
    char path[FILE_PATH_SIZE];
    if (path_join(path, sizeof path, data_dir, MEMBER_FILE, err) != STATUS_OK)
        return STATUS_OK; /* the node refuses such a data_dir */

    auto_buffer struct buffer text = {.limit = MEMBER_FILE_MAX};
    const enum status status = file_read(path, &text, err);
    if (status == STATUS_OK)
        return json_parse(text.size > 0 ? text.data : "", text.size, ret, err);

    /* Any user may validate a configuration. The node itself reads the file again, and reports each error. */
    const bool is_out_of_reach =
        err->sys_errno == EACCES || err->sys_errno == ENOTDIR || err->sys_errno == ENAMETOOLONG;
    return is_out_of_reach ? STATUS_OK : or_absent(status);
}

static void apply_setting(struct loader *loader, const char *path, const char *text)
{
    if (text[0] != '\0')
        apply_text(loader, config_key_of_path(path), text);
}

static void apply_addresses(struct loader *loader, const cJSON *file)
{
    struct config *config = loader->config;
    const char *address = config->cluster_raft.address;
    config->cluster_raft.is_address_stored = address == NULL;
    const bool has_moved = address != NULL && !json_has_string(file, "address", address);
    if (config->cluster_raft.advertise == NULL && !has_moved)
        apply_setting(loader, "cluster.raft.advertise", json_get_text(file, "advertise"));
    if (address == NULL)
        apply_setting(loader, "cluster.raft.address", json_get_text(file, "address"));

    const struct origin *agents = &loader->origins[config_key_of_path("agents.address") - config_keys];
    if (agents->place.label == NULL)
        apply_setting(loader, "agents.address", json_get_text(file, "agents_address"));
    apply_setting(loader, "cluster.raft.peers", json_get_text(file, "peers"));
}

bool apply_member_file(struct loader *loader)
{
    struct config *config = loader->config;
    if (config->cluster.data_dir == NULL)
        return false;

    auto_json cJSON *file = NULL;
    struct error err;
    loader->label = MEMBER_FILE " in cluster.data_dir";
    loader->is_text = true;
    if (read_member_file(config->cluster.data_dir, &file, &err) != STATUS_OK)
        return loader_refuse(loader, "", 0, "cannot be read: %s", err.message);
    if (json_get_text(file, "name")[0] == '\0')
        return false;

    /* The name overrides chronos.yaml, because each package and image has the same name there. */
    apply_setting(loader, "cluster.node_id", json_get_text(file, "name"));
    apply_addresses(loader, file);

    /* Only --bootstrap lets a member without data begin another cluster. */
    const struct origin *bootstrap = &loader->origins[config_key_of_path("cluster.raft.bootstrap") - config_keys];
    if (!bootstrap->is_text || config->cluster_raft.peer_count > 0)
        apply_setting(loader, "cluster.raft.bootstrap", "false");
    config->cluster_raft.bootstrap_expect = 0;
    config->cluster_raft.is_pinned = config->cluster_raft.tls_cert_file == NULL;
    if (json_has_true(file, "local_socket"))
        inherit_local_socket(loader);
    return json_has_true(file, "needs_tokens");
}

/* --- sign-in --- */

static void write_text(struct json_writer *w, const char *key, const char *text)
{
    if (text != NULL && text[0] != '\0')
        json_member_string(w, key, text);
}

static void write_rights(struct json_writer *w, enum role role, const struct scope *scope)
{
    write_text(w, "role", role_name(role));
    write_text(w, "name_prefix", scope->name_prefix);
    grant_write_tags(scope, w);
}

static void write_user(struct json_writer *w, const struct user *user)
{
    json_key(w, user->name);
    json_object_begin(w);
    write_text(w, "password_hash", user->password_hash);
    write_rights(w, user->role, &user->scope);
    json_object_end(w);
}

static void write_roles(struct json_writer *w, const char *key, const struct group_role *roles, uint32_t count)
{
    json_key(w, key);
    json_object_begin(w);
    for (uint32_t i = 0; i < count; i++) {
        json_key(w, roles[i].group);
        if (scope_is_all(&roles[i].scope)) {
            json_string(w, role_name(roles[i].role));
            continue;
        }
        json_object_begin(w);
        write_rights(w, roles[i].role, &roles[i].scope);
        json_object_end(w);
    }
    json_object_end(w);
}

static void write_provider(struct json_writer *w, const struct config *config)
{
    json_key(w, "oidc");
    json_object_begin(w);
    write_text(w, "issuer", config->oidc.issuer);
    write_text(w, "client_id", config->oidc.client_id);
    write_text(w, "client_secret", config->oidc.client_secret);
    write_text(w, "groups_claim", config->oidc.groups_claim);
    write_text(w, "scopes", config->oidc.scopes);
    write_text(w, "redirect_uri", config->oidc.redirect_uri);
    write_roles(w, "roles", config->oidc.roles, config->oidc.role_count);
    write_roles(w, "people", config->oidc.people, config->oidc.people_count);
    json_object_end(w);
}

static void write_proxy(struct json_writer *w, const struct config *config)
{
    json_key(w, "proxy");
    json_object_begin(w);
    write_text(w, "secret", config->proxy.secret);
    write_text(w, "user_header", config->proxy.user_header);
    write_text(w, "groups_header", config->proxy.groups_header);
    write_text(w, "groups_separator", config->proxy.groups_separator);
    write_roles(w, "roles", config->proxy.roles, config->proxy.role_count);
    write_roles(w, "people", config->proxy.people, config->proxy.people_count);
    json_object_end(w);
}

void config_write_sign_in(const struct config *config, struct buffer *out)
{
    if (!config_has_people(config))
        return;

    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    json_key(&w, "auth");
    json_object_begin(&w);
    json_key(&w, "users");
    json_object_begin(&w);
    for (uint32_t i = 0; i < config->auth.user_count; i++)
        write_user(&w, &config->auth.users[i]);
    json_object_end(&w);

    write_provider(&w, config);
    if (config->proxy.secret != NULL)
        write_proxy(&w, config);
    json_object_end(&w);
    json_object_end(&w);
}

static void ignore_report(void *arg, const char *message)
{
    (void)arg;
    (void)message; /* the caller gets the first problem */
}

enum status config_read_sign_in(struct bytes text, struct config **ret, struct error *err)
{
    /* auth.proxy is valid only with a trusted proxy. Each node has its own list, and ignores this one. */
    static const struct config_override proxies = {"server.http.trusted_proxies", "unix", "the node"};
    const struct config_sources sources = {
        .file = "the sign-in settings of the cluster", .overrides = &proxies, .override_count = 1};
    return config_load_text(&sources, text.data, text.size, ignore_report, NULL, ret, err);
}
