#include "node/api/request/users.h"

#include <string.h>
#include <strings.h>

#include "lib/base/json_get.h"
#include "node/api/request/context.h"

const struct config *users_config(const struct api *api)
{
    return api->users != NULL ? api->users : api->config.config;
}

const struct user *users_find(const struct api *api, const char *name)
{
    const struct config *config = users_config(api);
    for (uint32_t i = 0; i < config->auth.user_count; i++)
        if (strcmp(config->auth.users[i].name, name) == 0)
            return &config->auth.users[i];
    return NULL;
}

void users_mark(const struct user *user, char out[SESSION_MARK_SIZE])
{
    uint8_t digest[TOKEN_DIGEST_SIZE];
    char text[TOKEN_DIGEST_TEXT_SIZE];
    struct error ignored;
    out[0] = '\0';
    if (token_digest((struct bytes){user->password_hash, strlen(user->password_hash)}, digest, &ignored) != STATUS_OK)
        return;
    token_digest_format(digest, text);
    memcpy(out, text, SESSION_MARK_SIZE - 1);
    out[SESSION_MARK_SIZE - 1] = '\0';
}

enum role users_role_of_email(const struct api *api, const char *email)
{
    const struct config *config = users_config(api);
    enum role role = ROLE_NONE;
    for (uint32_t i = 0; i < config->oidc.people_count && email != NULL; i++)
        if (strcasecmp(config->oidc.people[i].group, email) == 0 && config->oidc.people[i].role > role)
            role = config->oidc.people[i].role;
    return role;
}

enum role users_role(const struct api *api, const cJSON *account)
{
    const struct config *config = users_config(api);
    const cJSON *groups = json_get(account, "groups"), *group;
    enum role role = users_role_of_email(api, json_get_string(account, "email"));
    cJSON_ArrayForEach(group, groups)
        for (uint32_t i = 0; i < config->oidc.role_count && cJSON_IsString(group); i++)
            if (strcmp(config->oidc.roles[i].group, group->valuestring) == 0 && config->oidc.roles[i].role > role)
                role = config->oidc.roles[i].role;
    return role;
}

bool users_caller(const struct api *api, const struct session *session, struct caller *ret)
{
    char mark[SESSION_MARK_SIZE];
    if (session->kind == SESSION_CODE || session->is_refused ||
        session_is_over(session, cluster_wall_ms(api->config.cluster)))
        return false;
    struct caller caller = {.is_session = true};
    memcpy(caller.name, session->name, sizeof caller.name);
    memcpy(caller.digest, session->digest, sizeof caller.digest);
    if (session->kind == SESSION_PASSWORD) {
        const struct user *user = users_find(api, session->name);
        if (user == NULL)
            return false;
        users_mark(user, mark);
        caller.role = mark[0] != '\0' && strcmp(mark, session->mark) == 0 ? user->role : ROLE_NONE;
        caller.scope = user->scope;
    } else if (session->kind == SESSION_FIRST) {
        const bool has_link = users_config(api)->auth.first_sign_in || config_trusts_only_owner(api->config.config);
        caller.role = has_link ? ROLE_ADMINISTRATOR : ROLE_NONE;
    } else if (users_config(api)->oidc.issuer != NULL) {
        caller.role = users_role(api, session->account);
    }
    if (caller.role == ROLE_NONE)
        return false;
    *ret = caller;
    return true;
}

void users_write_ways(const struct api *api, struct json_writer *w)
{
    const struct config *config = users_config(api);
    json_key(w, "sign_in");
    json_array_begin(w);
    const bool needs_nothing = api->caller.name[0] == '\0' && api->caller.role == ROLE_ADMINISTRATOR;
    if (api->tokens == NULL && !needs_nothing)
        json_string(w, "token");
    if (api->tokens != NULL) {
        json_string(w, "token");
        if (config->auth.user_count > 0)
            json_string(w, "password");
        if (config->oidc.issuer != NULL)
            json_string(w, "oidc");
    }
    json_array_end(w);
}
