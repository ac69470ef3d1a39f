/* Replaces the masks in a config from a user by the stored values. */
#include <stdlib.h>
#include <string.h>

#include "lib/base/map.h"
#include "lib/options/schema_internal.h"
#include "lib/options/secret_text.h"

enum { RESTORED_MAX = 4 << 20 };

struct unmasking {
    struct buffer text;
    struct schema_pointer at;
    char first_kept[sizeof((struct schema_pointer *)0)->text]; /* "": no secret was kept */
    struct error *err;
};

static bool has_mask(const char *text)
{
    return strstr(text, PLUGIN_SECRET_MASK) != NULL;
}

static enum status fail_nothing_stored(struct unmasking *u)
{
    return error_set_field(u->err, STATUS_INVALID, u->at.text,
                           "\"" PLUGIN_SECRET_MASK
                           "\" keeps a stored value, but none is stored here; write the value of the secret again");
}

static enum status replace(struct unmasking *u, cJSON *value, const char *text)
{
    if (u->first_kept[0] == '\0')
        memcpy(u->first_kept, u->at.text, u->at.size + 1);
    return cJSON_SetValuestring(value, text) != NULL ? STATUS_OK : error_no_memory(u->err);
}

static bool is_as_shown(struct unmasking *u, const char *text, const char *stored, enum mask_rule rule)
{
    buffer_clear(&u->text);
    return mask_show(stored, rule, &u->text) && u->text.failed == STATUS_OK && strcmp(u->text.data, text) == 0;
}

/* A file from an older version has the path of a chat's URL, and masks in its parameters. */
static bool is_as_shown_before(struct unmasking *u, const char *text, const char *stored)
{
    buffer_clear(&u->text);
    return secret_text_mask(stored, SECRET_IN_PLAIN_URL, &u->text) && u->text.failed == STATUS_OK &&
           strcmp(u->text.data, text) == 0;
}

static enum status restore_inside(struct unmasking *u, cJSON *value, const char *stored, enum mask_rule rule)
{
    buffer_clear(&u->text);
    enum status status = secret_text_restore(value->valuestring, stored, mask_rule_form(rule), &u->text, u->err);
    if (status == STATUS_INVALID && stored == NULL)
        return fail_nothing_stored(u);
    if (status == STATUS_INVALID) {
        struct error cause = *u->err;
        return error_set_field(u->err, status, u->at.text, "%s", cause.message);
    }
    if (status != STATUS_OK || strcmp(value->valuestring, u->text.data) == 0)
        return status;
    return replace(u, value, u->text.data);
}

/* Every rule allows a mask for the whole value: readers without a token see no text at all, and no reader does if the
 * plugin is not loaded. */
static enum status restore_text(struct unmasking *u, cJSON *value, const cJSON *stored, enum mask_rule rule)
{
    const char *text = value->valuestring, *before = cJSON_IsString(stored) ? stored->valuestring : NULL;
    if (!has_mask(text))
        return STATUS_OK;
    if (strcmp(text, PLUGIN_SECRET_MASK) == 0)
        return before != NULL ? replace(u, value, before) : fail_nothing_stored(u);
    if (rule == MASK_NAMED) /* such as "Bearer ********" */
        return fail_nothing_stored(u);
    if (!mask_rule_is_partial(rule)) /* the stars belong to a new value */
        return STATUS_OK;
    if (before != NULL &&
        (is_as_shown(u, text, before, rule) ||
         (rule != MASK_CONTENT && (is_as_shown(u, text, before, MASK_PATH) || is_as_shown_before(u, text, before)))))
        return replace(u, value, before);
    TRY(restore_inside(u, value, before, rule));
    const bool is_stored = before != NULL && strcmp(before, value->valuestring) == 0;
    if (rule != MASK_CONTENT && !is_stored && secret_url_has_masked_path(value->valuestring))
        return fail_nothing_stored(u);
    return STATUS_OK;
}

/* Skips the search in a value without masks. */
static bool any_mask(const cJSON *value)
{
    const cJSON *element;
    if (cJSON_IsString(value))
        return has_mask(value->valuestring);
    cJSON_ArrayForEach(element, value)
        if (any_mask(element))
            return true;
    return false;
}

static enum status restore(struct unmasking *u, cJSON *value, const cJSON *stored, enum mask_rule rule);

static enum status restore_element(struct unmasking *u, cJSON *element, size_t outer, const cJSON *stored,
                                   enum mask_rule rule)
{
    enum status status = restore(u, element, stored, rule);
    if (status == STATUS_OK)
        schema_pointer_pop(&u->at, outer);
    return status;
}

static bool is_mask(const cJSON *value)
{
    return cJSON_IsString(value) && strcmp(value->valuestring, PLUGIN_SECRET_MASK) == 0;
}

/* True if each element equals the masked form of the stored element at the same index, for a reader with or without a
 * token. */
static bool is_list_as_shown(struct unmasking *u, const cJSON *list, const cJSON *stored, enum mask_rule rule)
{
    const cJSON *element = list->child, *before = cJSON_IsArray(stored) ? stored->child : NULL;
    bool known = true, anybody = true;
    for (; element != NULL && before != NULL && (known || anybody); element = element->next, before = before->next) {
        bool is_text = cJSON_IsString(element) && cJSON_IsString(before);
        bool same = cJSON_Compare(element, before, true);
        known = known && (same || (is_text && is_as_shown(u, element->valuestring, before->valuestring, rule)));
        anybody = anybody && (is_mask(element) ? is_text : same && !is_text);
    }
    return element == NULL && before == NULL && (known || anybody);
}

static bool is_withheld(const cJSON *list)
{
    const cJSON *element;
    cJSON_ArrayForEach(element, list)
        if (!is_mask(element))
            return false;
    return true;
}

/* Elements have no names, so the masks stand for the stored list as a whole or for nothing. In a list that is never
 * masked, such as argv, stars are normal text. */
static enum status restore_list(struct unmasking *u, cJSON *value, const cJSON *stored, enum mask_rule rule)
{
    const bool keeps = is_list_as_shown(u, value, stored, rule);
    const cJSON *next = keeps ? stored->child : NULL;
    enum status status = STATUS_OK;
    int index = 0;
    cJSON *element;
    if ((rule == MASK_NOTHING || rule == MASK_CODE) && !is_withheld(value))
        return STATUS_OK;
    cJSON_ArrayForEach(element, value) {
        status = restore_element(u, element, schema_pointer_push_index(&u->at, index++), next, rule);
        if (status != STATUS_OK)
            break;
        next = next != NULL ? next->next : NULL;
    }
    return status;
}

/* Matches members by key. */
static enum status restore_map(struct unmasking *u, cJSON *value, const cJSON *stored, enum mask_rule rule)
{
    struct map names;
    enum status status = STATUS_OK;
    const cJSON *old = cJSON_IsObject(stored) ? stored : NULL;
    cJSON *element;
    map_init(&names);
    cJSON_ArrayForEach(element, old)
        if (status == STATUS_OK)
            status = map_put(&names, element->string, strlen(element->string), element, NULL);
    if (status != STATUS_OK)
        status = error_no_memory(u->err);
    cJSON_ArrayForEach(element, value) {
        if (status != STATUS_OK)
            break;
        size_t size = strlen(element->string);
        status = restore_element(u, element, schema_pointer_push(&u->at, element->string, size),
                                 map_get(&names, element->string, size), mask_rule_of_member(rule, value, element));
    }
    map_deinit(&names);
    return status;
}

/* `beside`: the stored entry at the same index, or NULL. Readers without a token see no names. */
static const cJSON *stored_entry(const struct map *names, const cJSON *entry, const cJSON *beside)
{
    const char *name = mask_entry_name(entry), *before = mask_entry_name(beside);
    if (name == NULL)
        return before == NULL ? beside : NULL;
    if (strcmp(name, PLUGIN_SECRET_MASK) == 0 || (before != NULL && strcmp(name, before) == 0))
        return beside;
    return map_get(names, name, strlen(name));
}

/* Matches objects, such as containers and their variables, by "name". Of two with one name, the last counts. */
static enum status restore_entries(struct unmasking *u, cJSON *value, const cJSON *stored)
{
    struct map names;
    enum status status = STATUS_OK;
    cJSON *beside = cJSON_IsArray(stored) ? stored->child : NULL;
    int index = 0;
    map_init(&names);
    for (cJSON *old = beside; old != NULL && status == STATUS_OK; old = old->next) {
        const char *name = mask_entry_name(old);
        if (name != NULL && map_put(&names, name, strlen(name), old, NULL) != STATUS_OK)
            status = error_no_memory(u->err);
    }
    for (cJSON *entry = value->child; entry != NULL && status == STATUS_OK; entry = entry->next) {
        status = restore_element(u, entry, schema_pointer_push_index(&u->at, index++),
                                 stored_entry(&names, entry, beside), MASK_CODE);
        beside = beside != NULL ? beside->next : NULL;
    }
    map_deinit(&names);
    return status;
}

static enum status restore(struct unmasking *u, cJSON *value, const cJSON *stored, enum mask_rule rule)
{
    if (cJSON_IsString(value))
        return restore_text(u, value, stored, rule);
    if (!any_mask(value))
        return STATUS_OK;
    if (rule == MASK_CODE && cJSON_IsArray(value) && cJSON_IsObject(value->child))
        return restore_entries(u, value, stored);
    return cJSON_IsArray(value) ? restore_list(u, value, stored, rule) : restore_map(u, value, stored, rule);
}

/* A value that the user never saw must not be sent to another server. */
static enum status check_servers(const struct plugin_schema *schema, const cJSON *config, const cJSON *stored,
                                 const struct unmasking *u)
{
    for (uint32_t i = 0; i < schema->count; i++) {
        const struct schema_option *option = &schema->options[i];
        const cJSON *after = schema_lookup(config, option->name), *before = schema_lookup(stored, option->name);
        if (!schema_option_is_url(option) || !cJSON_IsString(after) ||
            (cJSON_IsString(before) && secret_url_same_server(after->valuestring, before->valuestring)))
            continue;
        return error_set_field(u->err, STATUS_INVALID, u->first_kept,
                               "the stored value was written for another scheme, host or port than that of %s; write "
                               "it again",
                               option->name);
    }
    return STATUS_OK;
}

/* True if the path of the URL is masked only in the config of a chat. */
static bool has_chat_path(struct unmasking *u, const char *url)
{
    buffer_clear(&u->text);
    (void)mask_show(url, MASK_URL, &u->text); /* the text counts */
    char *shown = buffer_steal(&u->text, NULL);
    buffer_init(&u->text, RESTORED_MAX);
    bool hides = mask_show(url, MASK_CHAT, &u->text);
    bool differs = shown == NULL || u->text.failed != STATUS_OK || (hides && strcmp(shown, u->text.data) != 0);
    free(shown);
    return differs;
}

/* Another form would show everybody the path that a mask has kept. */
static enum status check_stays_masked(struct unmasking *u, const cJSON *value)
{
    if (!cJSON_IsString(value) || !has_chat_path(u, value->valuestring))
        return STATUS_OK;
    return error_set_field(u->err, STATUS_INVALID, u->at.text,
                           "the path is masked only for Slack and Teams; with another form, write the URL again");
}

enum status plugin_schema_unmask(const struct plugin_schema *schema, cJSON *config, const cJSON *stored,
                                 struct error *err)
{
    struct unmasking u = {.err = err};
    enum status status = STATUS_OK;
    if (!any_mask(config))
        return STATUS_OK;
    buffer_init(&u.text, RESTORED_MAX);
    for (uint32_t i = 0; i < schema->count && status == STATUS_OK; i++) {
        const struct schema_option *option = &schema->options[i];
        cJSON *value = schema_lookup(config, option->name);
        u.at = schema_pointer_of(option->name);
        if (value == NULL || !schema_in_scope(option, PLUGIN_SCOPE_JOB) || !any_mask(value))
            continue;
        const enum mask_rule rule = mask_rule_in(option, stored);
        status = restore(&u, value, schema_lookup(stored, option->name), rule);
        if (status == STATUS_OK && rule == MASK_CHAT && !schema_config_is_chat(config))
            status = check_stays_masked(&u, value);
    }
    if (status == STATUS_OK && u.first_kept[0] != '\0')
        status = check_servers(schema, config, stored, &u);
    buffer_deinit(&u.text);
    return status;
}
