/* Masks the secrets of a config, and describes a schema for users. */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/limits.h"
#include "lib/base/json_get.h"
#include "lib/options/forms.h"
#include "lib/options/schema_internal.h"
#include "lib/options/secret_name.h"
#include "lib/options/secret_text.h"

enum { SHOWN_MAX = 16 << 20 }; /* a secret of one byte becomes a mask of eight */

static bool is_secret(const struct schema_option *option)
{
    return (option->flags & CHRONOS_OPTION_SECRET) != 0;
}

/* -- mask ---------------------------------------------------------------------------------------------------------- */

/* The keys of such JSON say nothing about secrets: "secretName" or "key" in a pod template hold names. */
static bool is_code(const struct schema_option *option)
{
    return option->type == CHRONOS_OPTION_JSON && (option->flags & CHRONOS_OPTION_VALUES_MASK) != 0;
}

bool schema_option_is_url(const struct schema_option *option)
{
    const char *name = option->member;
    size_t size = strlen(name);
    if (option->type != CHRONOS_OPTION_STRING || schema_is_many(option) ||
        (option->flags & CHRONOS_OPTION_CONTENT) != 0)
        return false;
    return strcmp(name, "url") == 0 || strcmp(name, "proxy") == 0 || (size > 4 && strcmp(name + size - 4, "_url") == 0);
}

static bool is_chat_form(const char *text, size_t size)
{
    const struct notifier_form *form = notifier_form_find(text, size);
    return form != NULL && form->url == NULL;
}

bool schema_config_is_chat(const cJSON *config)
{
    const char *form = json_get_string(config, "form");
    return form != NULL && is_chat_form(form, strlen(form));
}

enum mask_rule mask_rule_in(const struct schema_option *option, const cJSON *config)
{
    if (is_secret(option))
        return MASK_SECRET;
    if ((option->flags & CHRONOS_OPTION_CONTENT) != 0)
        return MASK_CONTENT;
    if ((option->flags & CHRONOS_OPTION_MAP) != 0)
        return MASK_MEMBER;
    if (option->type == CHRONOS_OPTION_JSON)
        return is_code(option) ? MASK_CODE : MASK_MEMBER;
    if (!schema_option_is_url(option))
        return MASK_NOTHING;
    return schema_config_is_chat(config) ? MASK_CHAT : MASK_URL;
}

bool mask_rule_is_partial(enum mask_rule rule)
{
    return rule == MASK_URL || rule == MASK_CHAT || rule == MASK_CONTENT;
}

enum secret_form mask_rule_form(enum mask_rule rule)
{
    return rule == MASK_URL ? SECRET_IN_URL : rule == MASK_CHAT ? SECRET_IN_CHAT_URL : SECRET_IN_CONTENT;
}

const char *mask_entry_name(const cJSON *entry)
{
    return cJSON_IsObject(entry) ? json_get_string(entry, "name") : NULL;
}

/* Names that users choose decide about masking. Names of options do not, because the plugin marks its secrets:
 * "client_key" may be a path. */
enum mask_rule mask_rule_of_member(enum mask_rule rule, const cJSON *parent, const cJSON *member)
{
    const char *name = member->string;
    if (rule == MASK_CODE && name != NULL && strcmp(name, "value") == 0 && (name = mask_entry_name(parent)) != NULL)
        rule = MASK_MEMBER;
    return name != NULL && rule == MASK_MEMBER && secret_name(name, strlen(name)) ? MASK_NAMED : rule;
}

bool mask_hides_whole(const char *text, enum mask_rule rule)
{
    switch (rule) {
    case MASK_MEMBER:
        return secret_text_has_credentials(text);
    case MASK_NAMED:
        return text[0] != '\0' && !secret_value_is_open(text, strlen(text));
    case MASK_SECRET:
        return !secret_text_is_reference(text) &&
               (text[0] == '\0' ||
                (secret_value_reference_size(text) != strlen(text) && secret_other_store_size(text) != strlen(text)));
    default:
        return rule == MASK_ALL;
    }
}

bool mask_show(const char *text, enum mask_rule rule, struct buffer *out)
{
    if (mask_rule_is_partial(rule))
        return secret_text_mask(text, mask_rule_form(rule), out);
    if (rule == MASK_PATH) {
        secret_url_show_server(text, out);
        return true;
    }
    bool hides = mask_hides_whole(text, rule);
    buffer_append_string(out, hides ? PLUGIN_SECRET_MASK : text);
    return hides;
}

/* False: out of memory. Masks inside lists and maps, whatever the option says, because a stored config may come from an
 * older version of the plugin. */
static bool mask_value(cJSON *value, enum mask_rule rule, struct buffer *scratch)
{
    if (rule == MASK_NOTHING)
        return true;
    if (cJSON_IsString(value)) {
        buffer_clear(scratch);
        bool hides = mask_show(value->valuestring, rule, scratch);
        return scratch->failed == STATUS_OK && (!hides || cJSON_SetValuestring(value, scratch->data) != NULL);
    }
    cJSON *element;
    cJSON_ArrayForEach(element, value)
        if (!mask_value(element, mask_rule_of_member(rule, value, element), scratch))
            return false;
    return true;
}

static enum mask_rule rule_for(const struct schema_option *option, const cJSON *config, enum plugin_reader reader)
{
    enum mask_rule rule = mask_rule_in(option, config);
    if (reader != PLUGIN_READER_ANYBODY || (rule == MASK_NOTHING && option->type != CHRONOS_OPTION_STRING))
        return rule;
    return rule == MASK_URL || rule == MASK_CHAT ? MASK_PATH : MASK_ALL;
}

bool schema_note_masked(struct plugin_schema *schema)
{
    for (int reader = 0; reader < PLUGIN_READER_COUNT; reader++) {
        const struct schema_option **masked = calloc(schema->count + 1, sizeof(struct schema_option *));
        if (masked == NULL)
            return false;
        schema->masked[reader] = masked;
        for (uint32_t i = 0; i < schema->count; i++) {
            const struct schema_option *option = &schema->options[i];
            if (schema_in_scope(option, PLUGIN_SCOPE_JOB) &&
                rule_for(option, NULL, (enum plugin_reader)reader) != MASK_NOTHING)
                masked[schema->masked_count[reader]++] = option;
        }
    }
    return true;
}

/* `at`: the position of a value in a text of JSON. A URL without these characters has no user and no parameters, so
 * MASK_URL hides nothing in it, unless it is that of a chat. */
static bool is_plain_url(const char *at, const char *end)
{
    if (at == end || *at != '"')
        return false;
    const char *url = ++at;
    while (at < end && strchr("\"\\@?&#;", *at) == NULL)
        at++;
    return at < end && *at == '"' && !secret_url_is_chat(url);
}

static bool is_chat_member(struct bytes key, const char *at, const char *end)
{
    return key.size == 4 && memcmp(key.data, "form", 4) == 0 && end - at > 5 && is_chat_form(at + 1, 5);
}

/* *at: where the search begins; then the value of the key that was found. A key inside a text counts, too. */
static bool next_key(const char **at, const char *end, struct bytes *ret)
{
    const char *begin = *at, *colon;
    while ((colon = memchr(*at, ':', (size_t)(end - *at))) != NULL) {
        *at = colon + 1;
        const char *quote =
            colon - begin >= 2 && colon[-1] == '"' ? memrchr(begin, '"', (size_t)(colon - 1 - begin)) : NULL;
        if (quote == NULL)
            continue;
        *ret = (struct bytes){quote + 1, (size_t)(colon - 2 - quote)};
        return true;
    }
    return false;
}

static bool is_called(const struct schema_option *option, struct bytes key)
{
    return key.size > 0 && option->member[0] == *(const char *)key.data &&
           strncmp(option->member, key.data, key.size) == 0 && option->member[key.size] == '\0';
}

/* Looks only at the names of options and at URLs, so that most configs need no tree. */
bool plugin_schema_may_mask(const struct plugin_schema *schema, struct bytes config, enum plugin_reader reader)
{
    const char *at = config.data, *end = at + config.size;
    struct bytes key;
    if (schema_text_has_unknown(schema, config))
        return true;
    while (next_key(&at, end, &key)) {
        if (is_chat_member(key, at, end))
            return true;
        for (uint32_t i = 0; i < schema->masked_count[reader]; i++) {
            const struct schema_option *option = schema->masked[reader][i];
            if (is_called(option, key) && (rule_for(option, NULL, reader) != MASK_URL || !is_plain_url(at, end)))
                return true;
        }
    }
    return false;
}

struct unknown_masking {
    enum plugin_reader reader;
    struct buffer *scratch;
};

/* A text that is only a reference stays, as for a secret option. A list is masked as a whole, because a node that knows
 * the option restores a list only from that form. */
static bool mask_unknown(void *arg, cJSON *value)
{
    const struct unknown_masking *masking = arg;
    const bool shows_reference = cJSON_IsString(value) && masking->reader != PLUGIN_READER_ANYBODY;
    return mask_value(value, shows_reference ? MASK_SECRET : MASK_ALL, masking->scratch);
}

cJSON *plugin_schema_mask(const struct plugin_schema *schema, const cJSON *config, enum plugin_reader reader)
{
    struct buffer scratch;
    buffer_init(&scratch, SHOWN_MAX);
    cJSON *masked = config ? cJSON_Duplicate(config, true) : cJSON_CreateObject();
    for (uint32_t i = 0; masked && i < schema->count; i++) {
        cJSON *value = schema_lookup(masked, schema->options[i].name);
        if (value && !mask_value(value, rule_for(&schema->options[i], config, reader), &scratch)) {
            cJSON_Delete(masked); /* out of memory: return nothing rather than a secret */
            masked = NULL;
        }
    }

    struct unknown_masking masking = {reader, &scratch};
    if (masked != NULL && !schema_visit_unknown(schema, masked, mask_unknown, &masking)) {
        cJSON_Delete(masked);
        masked = NULL;
    }
    buffer_deinit(&scratch);
    return masked;
}

/* -- describe ------------------------------------------------------------------------------------------------------ */

static void describe_default(const struct schema_option *option, struct json_writer *out)
{
    if (!option->default_value || is_secret(option)) { /* the default of a secret would be a secret too */
        json_member_null(out, "default");
        return;
    }
    struct buffer text;
    buffer_init(&text, 64 * 1024);
    json_print(&text, option->default_value);
    json_key(out, "default");
    if (text.failed)
        json_null(out);
    else
        json_raw(out, text.data, text.size);
    buffer_deinit(&text);
}

/* Plugins declare no labels, so "tls.ca_file" becomes "TLS CA file". */
static void describe_label(const char *name, struct json_writer *out)
{
    static const char *const spellings[][2] = {{"url", "URL"},
                                               {"tls", "TLS"},
                                               {"ca", "CA"},
                                               {"cpu", "CPU"},
                                               {"http", "HTTP"},
                                               {"sql", "SQL"},
                                               {"id", "ID"},
                                               {"qos", "QoS"},
                                               {"cwd", "working directory"},
                                               {"env", "environment"},
                                               {"argv", "program and arguments"},
                                               {"args", "arguments"},
                                               {"stdin", "standard input"}};
    auto_buffer struct buffer label = {.limit = 8 * PLUGIN_OPTION_NAME_MAX};

    while (*name != '\0') {
        const size_t size = strcspn(name, "._");
        struct bytes word = {name, size};
        for (size_t i = 0; i < sizeof spellings / sizeof *spellings; i++)
            if (strlen(spellings[i][0]) == size && memcmp(spellings[i][0], name, size) == 0)
                word = (struct bytes){spellings[i][1], strlen(spellings[i][1])};

        buffer_append_string(&label, label.size > 0 ? " " : "");
        buffer_append(&label, word.data, word.size);
        name += size + (name[size] != '\0');
    }

    if (label.size > 0)
        label.data[0] = (char)toupper((unsigned char)label.data[0]);
    json_member_string(out, "label", label.size > 0 ? label.data : "");
}

static void describe_choices(const char *words, struct json_writer *out)
{
    json_key(out, "choices");
    json_array_begin(out);
    while (*words != '\0') {
        const size_t size = strcspn(words, "|");
        json_string_bytes(out, words, size);
        words += size + (words[size] == '|');
    }
    json_array_end(out);
}

static void describe_option(const struct schema_option *option, struct json_writer *out)
{
    json_object_begin(out);
    json_member_string(out, "name", option->name);
    json_member_string(out, "type", schema_type_name(option->type));
    json_member_bool(out, "required", (option->flags & CHRONOS_OPTION_REQUIRED) != 0);
    json_member_bool(out, "secret", is_secret(option));
    json_member_bool(out, "deprecated", (option->flags & CHRONOS_OPTION_DEPRECATED) != 0);
    json_member_bool(out, "list", (option->flags & CHRONOS_OPTION_LIST) != 0);
    json_member_bool(out, "map", (option->flags & CHRONOS_OPTION_MAP) != 0);
    json_member_bool(out, "content", (option->flags & CHRONOS_OPTION_CONTENT) != 0);
    describe_default(option, out);
    json_member_string(out, "limits", option->limits);
    json_member_string(out, "help", option->help);
    describe_label(option->name, out);
    if (option->type == CHRONOS_OPTION_ENUM)
        describe_choices(option->limits, out);
    json_object_end(out);
}

bool plugin_schema_has_job_key(const struct plugin_schema *schema, const char *key)
{
    for (uint32_t i = 0; i < schema->count; i++)
        if (strcmp(schema->options[i].key, key) == 0 && schema_in_scope(&schema->options[i], PLUGIN_SCOPE_JOB))
            return true;
    return false;
}

bool plugin_schema_needs_level_2(const struct plugin_schema *schema, const char *key)
{
    for (uint32_t i = 0; i < schema->count; i++)
        if (strcmp(schema->options[i].key, key) == 0 && (schema->options[i].flags & CHRONOS_OPTION_LEVEL_2) != 0)
            return true;
    return false;
}

/* Before plugin_schema_adapt, a number may be a text. */
static bool is_negative(const cJSON *value)
{
    const char *text = cJSON_GetStringValue(value);
    return text != NULL ? text[0] == '-' : cJSON_IsNumber(value) && value->valuedouble < 0;
}

const char *plugin_schema_find_restricted(const struct plugin_schema *schema, const cJSON *config)
{
    for (uint32_t i = 0; i < schema->count; i++) {
        const struct schema_option *option = &schema->options[i];
        const uint32_t flags =
            option->flags & (CHRONOS_OPTION_ADMINISTRATOR | CHRONOS_OPTION_ADMINISTRATOR_IF_NEGATIVE);
        const cJSON *value = flags != 0 ? schema_lookup(config, option->name) : NULL;
        if ((flags & CHRONOS_OPTION_ADMINISTRATOR) != 0 ? value != NULL && !cJSON_IsNull(value) : is_negative(value))
            return option->name;
    }
    return NULL;
}

bool plugin_schema_has_job_group(const struct plugin_schema *schema, const char *key)
{
    for (uint32_t i = 0; i < schema->count; i++)
        if (strcmp(schema->options[i].key, key) == 0 && strcmp(schema->options[i].name, key) != 0 &&
            schema_in_scope(&schema->options[i], PLUGIN_SCOPE_JOB))
            return true;
    return false;
}

size_t plugin_schema_job_keys(const struct plugin_schema *schema, const char **ret_keys)
{
    size_t count = 0;
    for (uint32_t i = 0; i < schema->count; i++)
        if (schema_in_scope(&schema->options[i], PLUGIN_SCOPE_JOB))
            ret_keys[count++] = schema->options[i].key;
    return count;
}

void plugin_schema_describe(const struct plugin_schema *schema, enum plugin_scope scope, struct json_writer *out)
{
    json_object_begin(out);
    json_key(out, "options");
    json_array_begin(out);
    for (uint32_t i = 0; i < schema->count; i++)
        if (schema_in_scope(&schema->options[i], scope))
            describe_option(&schema->options[i], out);
    json_array_end(out);
    json_object_end(out);
}
