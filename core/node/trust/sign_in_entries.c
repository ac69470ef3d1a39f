#include "node/trust/sign_in_entries.h"

#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "node/config/member.h"

#define USERS "auth.users."
#define PROVIDER "auth.oidc"
#define PROXY "auth.proxy"
#define NEWER "level_10" /* the key of what version 0.9.0 must not read */

/* A source of accounts: its key below "auth", the key that turns it on, and the names of its entries. */
struct source {
    const char *key, *required, *entry, *groups, *people;
};
static const struct source sources[] = {
    {"oidc", "issuer", PROVIDER, PROVIDER ".roles.", PROVIDER ".people."},
    {"proxy", "secret", PROXY, PROXY ".roles.", PROXY ".people."},
};
enum { SOURCE_COUNT = sizeof sources / sizeof *sources };

static bool begins_with(const char *name, const char *prefix)
{
    return name != NULL && strncmp(name, prefix, strlen(prefix)) == 0;
}

static bool is_scoped_grant(const char *name, const cJSON *value)
{
    return begins_with(name, PROVIDER ".") && cJSON_IsObject(value);
}

static bool is_of_level_10(const char *name, const cJSON *value)
{
    return is_scoped_grant(name, value) || begins_with(name, PROXY);
}

/* Puts a copy of `value` into the object; NULL removes the member. */
static enum status put(cJSON *object, const char *name, const cJSON *value, struct error *err)
{
    cJSON_DeleteItemFromObjectCaseSensitive(object, name);
    if (value == NULL)
        return STATUS_OK;

    cJSON *copy = cJSON_Duplicate(value, true);
    if (cJSON_AddItemToObject(object, name, copy))
        return STATUS_OK;
    cJSON_Delete(copy);
    return error_no_memory(err);
}

/* --- entries --- */

static enum status put_each(cJSON *entries, const char *prefix, const cJSON *values, struct error *err)
{
    auto_buffer struct buffer name = {.limit = SIGN_IN_SIZE_MAX};
    const cJSON *value, *members = cJSON_IsObject(values) ? values : NULL;
    cJSON_ArrayForEach(value, members) {
        buffer_clear(&name);
        buffer_appendf(&name, "%s%s", prefix, value->string);
        if (name.failed)
            return error_no_memory(err);
        TRY(put(entries, name.data, value, err));
    }
    return STATUS_OK;
}

/* Removes the roles and the people from `settings`. */
static enum status put_source(cJSON *entries, const struct source *source, cJSON *settings, struct error *err)
{
    if (json_get(settings, source->required) == NULL)
        return STATUS_OK;

    TRY(put_each(entries, source->groups, json_get(settings, "roles"), err));
    TRY(put_each(entries, source->people, json_get(settings, "people"), err));
    cJSON_DeleteItemFromObjectCaseSensitive(settings, "roles");
    cJSON_DeleteItemFromObjectCaseSensitive(settings, "people");
    return put(entries, source->entry, settings, err);
}

enum status sign_in_entries_read(struct bytes text, cJSON **ret, struct error *err)
{
    *ret = cJSON_CreateObject();
    if (*ret == NULL)
        return error_no_memory(err);
    if (text.size == 0)
        return STATUS_OK;

    auto_json cJSON *settings = NULL;
    TRY(json_parse(text.data, text.size, &settings, err));
    const cJSON *auth = json_get(settings, "auth");
    TRY(put_each(*ret, USERS, json_get(auth, "users"), err));
    for (size_t i = 0; i < SOURCE_COUNT; i++)
        TRY(put_source(*ret, &sources[i], json_get(auth, sources[i].key), err));
    return put_each(*ret, "", json_get(settings, NEWER), err);
}

enum status sign_in_entries_of(const struct config *config, cJSON **ret, struct error *err)
{
    auto_buffer struct buffer text = {.limit = SIGN_IN_SIZE_MAX};
    config_write_sign_in(config, &text);
    if (text.failed)
        return error_set(err, STATUS_TOO_LARGE, "the sign-in settings are too large for the other nodes");
    return sign_in_entries_read(buffer_bytes(&text), ret, err);
}

enum status sign_in_entries_add(cJSON *entries, const cJSON *other, struct error *err)
{
    return put_each(entries, "", other, err);
}

static bool has_any(const cJSON *entries, const char *prefix)
{
    const cJSON *entry;
    cJSON_ArrayForEach(entry, entries)
        if (begins_with(entry->string, prefix))
            return true;
    return false;
}

static void write_members(struct json_writer *w, const cJSON *entries, const char *prefix)
{
    const cJSON *entry;
    cJSON_ArrayForEach(entry, entries) {
        if (!begins_with(entry->string, prefix))
            continue;
        json_key(w, entry->string + strlen(prefix));
        json_tree(w, entry);
    }
}

static void write_group(struct json_writer *w, const char *key, const cJSON *entries, const char *prefix)
{
    json_key(w, key);
    json_object_begin(w);
    write_members(w, entries, prefix);
    json_object_end(w);
}

/* Returns the settings of the source, or NULL if it lets nobody sign in. */
static const cJSON *find_source(const cJSON *entries, const struct source *source)
{
    const bool has_roles = has_any(entries, source->groups) || has_any(entries, source->people);
    return has_roles ? json_get(entries, source->entry) : NULL;
}

static bool has_people(const cJSON *entries)
{
    bool has_some = has_any(entries, USERS);
    for (size_t i = 0; i < SOURCE_COUNT; i++)
        has_some |= find_source(entries, &sources[i]) != NULL;
    return has_some;
}

/* Writes the member "auth" with the people of `entries`, and with the sources that have people in `all`. */
static void write_auth(struct json_writer *w, const cJSON *entries, const cJSON *all)
{
    json_key(w, "auth");
    json_object_begin(w);
    write_group(w, "users", entries, USERS);
    for (const struct source *source = sources; source < sources + SOURCE_COUNT; source++) {
        const cJSON *settings = json_get(entries, source->entry);
        if (settings == NULL || find_source(all, source) == NULL)
            continue;

        json_key(w, source->key);
        json_object_begin(w);
        write_members(w, settings, "");
        write_group(w, "roles", entries, source->groups);
        write_group(w, "people", entries, source->people);
        json_object_end(w);
    }
    json_object_end(w);
}

void sign_in_entries_write(const cJSON *entries, struct buffer *out)
{
    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    write_auth(&w, entries, entries);
    json_object_end(&w);
}

enum status sign_in_entries_share(const cJSON *entries, struct buffer *out, struct error *err)
{
    if (!has_people(entries))
        return STATUS_OK;

    auto_json cJSON *older = cJSON_CreateObject();
    auto_json cJSON *newer = cJSON_CreateObject();
    const cJSON *entry;
    cJSON_ArrayForEach(entry, entries)
        TRY(put(is_of_level_10(entry->string, entry) ? newer : older, entry->string, entry, err));

    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    write_auth(&w, older, entries);
    if (cJSON_GetArraySize(newer) > 0)
        write_group(&w, NEWER, newer, "");
    json_object_end(&w);
    return STATUS_OK;
}

/* Returns the new value of a change; NULL: it is a removal. */
static const cJSON *value_of(const cJSON *change)
{
    const cJSON *value = json_get(change, "value");
    return value != NULL ? value : json_get(change, NEWER);
}

enum status sign_in_entries_change(cJSON *entries, const cJSON *changes, struct error *err)
{
    const cJSON *change;
    cJSON_ArrayForEach(change, changes)
        TRY(put(entries, change->string, value_of(change), err));
    return STATUS_OK;
}

/* --- changes --- */

static enum status record(cJSON *changes, const char *name, const cJSON *value, int64_t now_ms, struct error *err)
{
    const int64_t known = json_get_int(json_get(changes, name), "version", 0);
    auto_json cJSON *change = cJSON_CreateObject();
    if (cJSON_AddNumberToObject(change, "version", now_ms > known ? (double)now_ms : (double)known + 1) == NULL)
        return error_no_memory(err);

    TRY(put(change, is_of_level_10(name, value) ? NEWER : "value", value, err));
    return put(changes, name, change, err);
}

enum status sign_in_changes_record(cJSON *changes, const cJSON *before, const cJSON *after, int64_t now_ms,
                                   bool only_known, struct error *err)
{
    const cJSON *entry;
    cJSON_ArrayForEach(entry, before) {
        const bool is_wanted = !only_known || json_get(changes, entry->string) != NULL;
        if (is_wanted && json_get(after, entry->string) == NULL)
            TRY(record(changes, entry->string, NULL, now_ms, err));
    }

    cJSON_ArrayForEach(entry, after) {
        const bool is_wanted = !only_known || json_get(changes, entry->string) != NULL;
        if (is_wanted && !cJSON_Compare(json_get(before, entry->string), entry, true))
            TRY(record(changes, entry->string, entry, now_ms, err));
    }
    return STATUS_OK;
}

enum status sign_in_changes_keep_provider(cJSON *changes, const cJSON *entries, struct error *err)
{
    if (json_get(changes, PROVIDER) != NULL)
        return STATUS_OK;

    const cJSON *entry;
    cJSON_ArrayForEach(entry, entries)
        if (is_scoped_grant(entry->string, entry)) /* with the oldest version, so that each real change wins */
            return record(changes, PROVIDER, json_get(entries, PROVIDER), 1, err);
    return STATUS_OK;
}

/* Of two changes in one millisecond, a removal wins. Other ties stay, and become a problem. */
static bool is_newer(const cJSON *change, const cJSON *known)
{
    const int64_t version = json_get_int(change, "version", 0), known_version = json_get_int(known, "version", 0);
    if (version != known_version)
        return version > known_version;
    return value_of(change) == NULL && value_of(known) != NULL;
}

enum status sign_in_changes_merge(cJSON *changes, const cJSON *other, bool *ret_has_news, struct error *err)
{
    const cJSON *change;
    cJSON_ArrayForEach(change, other) {
        if (change->string == NULL || !is_newer(change, json_get(changes, change->string)))
            continue;
        TRY(put(changes, change->string, change, err));
        *ret_has_news = true;
    }
    return STATUS_OK;
}

/* --- rights --- */

static void describe_right(const cJSON *entry, struct buffer *out)
{
    if (cJSON_IsString(entry)) {
        buffer_append_string(out, entry->valuestring);
        return;
    }

    /* Each entry has one of these three. */
    buffer_append_string(out, json_get_text(entry, "role"));
    buffer_append_string(out, json_get_text(entry, "issuer"));
    buffer_append_string(out, json_get_text(entry, "user_header"));
    if (json_get_string(entry, "name_prefix") != NULL)
        buffer_appendf(out, " for %s*", json_get_string(entry, "name_prefix"));

    const cJSON *tag;
    cJSON_ArrayForEach(tag, json_get(entry, "tags"))
        buffer_appendf(out, " for %s=%s", tag->string, tag->valuestring);
}

enum status sign_in_list_rights(const struct config *config, cJSON *rights, struct error *err)
{
    auto_json cJSON *entries = NULL;
    TRY(sign_in_entries_of(config, &entries, err));

    auto_buffer struct buffer right = {.limit = SIGN_IN_SIZE_MAX};
    const cJSON *entry;
    cJSON_ArrayForEach(entry, entries) {
        buffer_clear(&right);
        describe_right(entry, &right);
        if (right.failed || cJSON_AddStringToObject(rights, entry->string, right.data) == NULL)
            return error_no_memory(err);
    }
    return STATUS_OK;
}
