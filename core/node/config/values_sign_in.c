/* The people who may sign in: auth.users, and the `roles` and `people` of auth.oidc and auth.proxy. */
#include <stddef.h>
#include <stdlib.h>

#include "lib/auth/proxy_account.h"
#include "lib/auth/token.h"
#include "node/config/values.h"

/* The text at `path`.`member`; "" after a report or if it is missing. */
struct user_reader {
    struct loader *loader;
    struct key_path path; /* "auth.users.ana" */
    const struct tree *value;
};

static struct key_path path_of(const struct user_reader *reader, const char *member)
{
    struct key_path path = reader->path;
    (void)key_path_push(&path, member);
    return path;
}

static bool report_member(const struct user_reader *reader, const char *member, uint32_t line, const char *what)
{
    struct key_path path = path_of(reader, member);
    return loader_refuse(reader->loader, path.text, line, "%s", what);
}

/* `hint` ends the message about an unknown key that resembles no known one. */
static bool check_members(const struct user_reader *reader, const char *const *known, const char *hint)
{
    bool good = true;
    for (const struct tree *member = reader->value->first; member != NULL; member = member->next) {
        bool is_known = false;
        for (size_t i = 0; known[i] != NULL; i++)
            is_known = is_known || strcmp(known[i], member->key) == 0;
        struct key_path path = path_of(reader, member->key);
        struct suggestion nearest = suggest(member->key, known);
        if (!is_known)
            (void)loader_refuse(reader->loader, path.text, member->line, "unknown key%s",
                                nearest.text[0] != '\0' ? nearest.text : hint);
        good = good && is_known && !member->refused;
    }
    return good;
}

static bool take_role(struct loader *loader, const char *path, const struct tree *value, enum role *ret)
{
    const char *text = value_text(loader, path, value);
    return text != NULL &&
           (role_parse(text, ret) ||
            loader_refuse(loader, path, value->line, "\"%s\" is not one of viewer, operator, editor, administrator",
                          text_shown(text, strlen(text)).text));
}

static bool take_role_member(const struct user_reader *reader, enum role *ret)
{
    const struct tree *value = tree_member(reader->value, "role");
    struct key_path path = path_of(reader, "role");
    if (value == NULL)
        return report_member(reader, "role", reader->value->line,
                             "is missing; write viewer, operator, editor or administrator");
    return take_role(reader->loader, path.text, value, ret);
}

static bool take_hash(const struct user_reader *reader, struct user *ret)
{
    static const char how[] = "; `chronosctl token password NAME` makes one";
    const struct tree *value = tree_member(reader->value, "password_hash");
    struct key_path path = path_of(reader, "password_hash");
    if (value == NULL)
        return loader_refuse(reader->loader, path.text, reader->value->line, "is missing%s", how);
    const char *text = value_text(reader->loader, path.text, value);
    const char *wrong = text != NULL ? password_hash_check(text) : NULL;
    if (wrong != NULL)
        return loader_refuse(reader->loader, path.text, value->line, "%s%s", wrong, how);
    if (text != NULL)
        memcpy(ret->password_hash, text, strlen(text) + 1); /* password_hash_check has its longest size */
    return text != NULL;
}

static bool take_prefix(const struct user_reader *reader, struct scope *ret)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
    const struct tree *value = tree_member(reader->value, "name_prefix");
    struct key_path path = path_of(reader, "name_prefix");
    const char *text = value != NULL ? value_text(reader->loader, path.text, value) : "";
    if (text == NULL)
        return false;
    if (strlen(text) > JOB_NAME_MAX || text[strspn(text, allowed)] != '\0')
        return report_member(reader, "name_prefix", value->line,
                             "has 1 to 128 letters, digits, \".\", \"_\" and \"-\", as names of jobs do");
    memcpy(ret->name_prefix, text, strlen(text) + 1);
    return true;
}

static bool take_tags(const struct user_reader *reader, struct scope *ret)
{
    const struct tree *value = tree_member(reader->value, "tags");
    struct key_path path = path_of(reader, "tags");
    if (value == NULL || tree_is_null(value))
        return true;
    if (value->kind != TREE_MAPPING)
        return report_member(reader, "tags", value->line, "must be a map, such as {team: backend}");
    for (const struct tree *tag = value->first; tag != NULL; tag = tag->next) {
        const char *text = value_text(reader->loader, path.text, tag);
        if (text == NULL)
            return false;
        if (!scope_add_tag(ret, tag->key, text))
            return report_member(reader, "tags", tag->line, "has more than 512 bytes");
    }
    return true;
}

/* Reads role, name_prefix and tags, and reports every problem. */
static bool take_rights(const struct user_reader *reader, enum role *ret_role, struct scope *ret_scope)
{
    bool good = take_role_member(reader, ret_role);
    good = take_prefix(reader, ret_scope) && good;
    good = take_tags(reader, ret_scope) && good;
    if (good && *ret_role == ROLE_ADMINISTRATOR && !scope_is_all(ret_scope))
        return report_member(reader, "role", reader->value->line,
                             "an administrator has no scope; leave out tags and name_prefix");
    return good;
}

static bool take_user(struct loader *loader, const struct config_key *key, const struct tree *value, struct user *ret)
{
    static const char *const known[] = {"password_hash", "role", "tags", "name_prefix", NULL};
    struct user_reader reader = {.loader = loader, .path = {.size = 0}, .value = value};
    (void)key_path_push(&reader.path, key->path);
    (void)key_path_push(&reader.path, value->key);
    if (value->refused)
        return false;
    if (!token_name_is_valid((struct bytes){value->key, strlen(value->key)}))
        return loader_refuse(loader, reader.path.text, value->line,
                             "is not a name; use letters, digits and \"-_.@+\", a letter or digit first and "
                             "last, at most %d bytes",
                             TOKEN_NAME_MAX);
    if (value->kind != TREE_MAPPING)
        return loader_refuse(loader, reader.path.text, value->line,
                             "must be a group with password_hash and role, not %s", tree_kind_name(value));
    memcpy(ret->name, value->key, strlen(value->key) + 1);
    bool good = check_members(&reader, known, "; a user has password_hash, role, tags and name_prefix");
    good = take_hash(&reader, ret) && good;
    return take_rights(&reader, &ret->role, &ret->scope) && good;
}

static void clear_users(struct config *config, const struct config_key *key)
{
    (void)key; /* there is only one such key */
    free(config->auth.users);
    config->auth.users = NULL;
    config->auth.user_count = 0;
}

/* False after a report. */
static bool check_map(struct loader *loader, const struct config_key *key, const struct tree *value,
                      const char *example)
{
    if (value->kind != TREE_MAPPING && !tree_is_null(value))
        return loader_refuse(loader, key->path, value->line, "must be a map in the file, such as %s", example);
    if (value->kind == TREE_MAPPING && value->count > key->maximum)
        return loader_refuse(loader, key->path, value->line, "has %u members; at most %d are allowed", value->count,
                             (int)key->maximum);
    return true;
}

static bool set_users(struct loader *loader, const struct config_key *key, const struct tree *value)
{
    bool good = true;
    uint32_t count = 0;
    if (!check_map(loader, key, value, "{ana: {password_hash: ..., role: viewer}}"))
        return false;
    struct user *users = calloc((size_t)value->count + 1, sizeof *users);
    if (users == NULL)
        return loader_out_of_memory(loader);
    for (const struct tree *user = value->first; user != NULL; user = user->next, count++)
        good = take_user(loader, key, user, &users[count]) && good; /* reports every problem */
    if (!good) {
        free(users);
        return false;
    }
    clear_users(loader->config, key);
    loader->config->auth.users = users;
    loader->config->auth.user_count = count;
    return true;
}
const struct config_type config_type_users = {"map of users", set_users, clear_users};

/* --- groups --- */

static void roles_free(struct group_role *roles, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        free(roles[i].group);
    free(roles);
}

/* Frees the old ones. */
static void replace_roles(struct config *config, const struct config_key *key, struct group_role *roles, uint32_t count)
{
    struct group_role **member = value_member(config, key);
    uint32_t *member_count = (uint32_t *)(void *)((char *)config + key->count_offset);
    roles_free(*member, *member_count);
    *member = roles;
    *member_count = count;
}

static void clear_roles(struct config *config, const struct config_key *key)
{
    replace_roles(config, key, NULL, 0);
}

static bool has_emails(const struct config_key *key)
{
    return key->offset == offsetof(struct config, oidc.people);
}

/* Refuses "@example.org" and "*@example.org", which look as if they meant a whole domain. */
static bool is_email(const char *text)
{
    const char *sign = strrchr(text, '@');
    return sign != NULL && sign > text && sign[1] != '\0' && strpbrk(text, " *,<>") == NULL &&
           strlen(text) <= GROUP_NAME_MAX;
}

/* Reads "editor" or {role: editor, tags: {team: web}}. */
static bool take_grant(const struct user_reader *reader, struct group_role *ret)
{
    static const char *const known[] = {"role", "tags", "name_prefix", NULL};
    if (reader->value->kind != TREE_MAPPING)
        return take_role(reader->loader, reader->path.text, reader->value, &ret->role);

    const bool good = check_members(reader, known, "; a grant has role, tags and name_prefix");
    return take_rights(reader, &ret->role, &ret->scope) && good;
}

static bool take_group(struct loader *loader, const struct config_key *key, const struct tree *value,
                       struct group_role *ret)
{
    struct key_path path = {.size = 0};
    (void)key_path_push(&path, key->path);
    (void)key_path_push(&path, value->key);
    if (value->refused || !take_grant(&(struct user_reader){loader, path, value}, ret))
        return false;
    if (has_emails(key) && !is_email(value->key))
        return loader_refuse(loader, path.text, value->line,
                             "write the e-mail address of one person, such as ana@example.org");
    const char *flaw = proxy_name_check((struct bytes){value->key, strlen(value->key)});
    if (key->offset == offsetof(struct config, proxy.people) && flaw != NULL)
        return loader_refuse(loader, path.text, value->line, "the name %s", flaw);
    if (value->key[0] == '\0' || strlen(value->key) > GROUP_NAME_MAX)
        return loader_refuse(loader, path.text, value->line, "the name of a group has 1 to %d bytes", GROUP_NAME_MAX);
    ret->group = strdup(value->key);
    return ret->group != NULL || loader_out_of_memory(loader);
}

static bool set_roles(struct loader *loader, const struct config_key *key, const struct tree *value)
{
    bool good = true;
    uint32_t count = 0;
    if (!check_map(loader, key, value,
                   has_emails(key) ? "{ana@example.org: editor}" : "{ops: administrator, staff: viewer}"))
        return false;
    struct group_role *roles = calloc((size_t)value->count + 1, sizeof *roles);
    if (roles == NULL)
        return loader_out_of_memory(loader);
    for (const struct tree *group = value->first; group != NULL; group = group->next, count++)
        good = take_group(loader, key, group, &roles[count]) && good; /* reports every problem */
    if (!good) {
        roles_free(roles, count);
        return false;
    }
    replace_roles(loader->config, key, roles, count);
    return true;
}
const struct config_type config_type_group_roles = {"map of roles", set_roles, clear_roles};
