#include "node/api/request/users.h"

#include <string.h>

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

void users_mark(const char *secret, char out[SESSION_MARK_SIZE])
{
    uint8_t digest[TOKEN_DIGEST_SIZE];
    char text[TOKEN_DIGEST_TEXT_SIZE];
    struct error ignored;
    out[0] = '\0';
    if (token_digest((struct bytes){secret, strlen(secret)}, digest, &ignored) != STATUS_OK)
        return;
    token_digest_format(digest, text);
    memcpy(out, text, SESSION_MARK_SIZE - 1);
    out[SESSION_MARK_SIZE - 1] = '\0';
}

static bool has_mark_of(const struct session *session, const char *secret)
{
    char mark[SESSION_MARK_SIZE];
    users_mark(secret, mark);
    return mark[0] != '\0' && strcmp(mark, session->mark) == 0;
}

struct grant_table users_grant_table(const struct api *api, enum session_kind kind)
{
    const struct config *config = users_config(api);
    if (kind == SESSION_PROVIDER && config->oidc.issuer != NULL)
        return (struct grant_table){.groups = config->oidc.roles,
                                    .group_count = config->oidc.role_count,
                                    .people = config->oidc.people,
                                    .people_count = config->oidc.people_count,
                                    .has_emails = true};
    if (kind == SESSION_PROXY && config->proxy.secret != NULL)
        return (struct grant_table){.groups = config->proxy.roles,
                                    .group_count = config->proxy.role_count,
                                    .people = config->proxy.people,
                                    .people_count = config->proxy.people_count};
    return (struct grant_table){.group_count = 0};
}

void users_grants(const struct api *api, const struct session *session, struct grants *ret)
{
    const struct grant_table table = users_grant_table(api, session->kind);
    grants_find(&table, session->account, ret);
    if (ret->count > 0 && session->kind == SESSION_PROXY && !has_mark_of(session, users_config(api)->proxy.secret))
        ret->count = 0;
}

/* Gives the caller the role and the scope of one grant, if the person has any. */
static void take_grant(const struct api *api, const struct session *session, struct caller *caller)
{
    struct grants grants;
    users_grants(api, session, &grants);
    const struct group_role *grant = grants_choose(&grants, session->has_choice ? &session->choice : NULL);
    if (grant == NULL)
        return;
    caller->role = grant->role;
    caller->scope = grant->scope;
}

bool users_caller(const struct api *api, const struct session *session, struct caller *ret)
{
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
        caller.role = has_mark_of(session, user->password_hash) ? user->role : ROLE_NONE;
        caller.scope = user->scope;
    } else if (session->kind == SESSION_FIRST) {
        const bool has_link = users_config(api)->auth.first_sign_in || config_trusts_only_owner(api->config.config);
        caller.role = has_link ? ROLE_ADMINISTRATOR : ROLE_NONE;
    } else {
        take_grant(api, session, &caller);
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
        if (config->proxy.secret != NULL)
            json_string(w, "proxy");
    }
    json_array_end(w);
}
