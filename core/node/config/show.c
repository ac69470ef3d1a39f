#include "lib/base/clock.h"
#include "lib/base/json.h"
#include "node/config/keys.h"

static const char hidden[] = "(not shown)";

/* Booleans cannot be secrets; texts and numbers of a plugin can, such as a PIN in an environment. */
static void show_options(struct json_writer *w, const cJSON *value)
{
    const cJSON *member;
    if (cJSON_IsObject(value)) {
        json_object_begin(w);
        cJSON_ArrayForEach(member, value) {
            json_key(w, member->string);
            if (w->depth < JSON_WRITER_DEPTH - 1)
                show_options(w, member);
            else
                json_string(w, hidden);
        }
        json_object_end(w);
    } else if (cJSON_IsBool(value)) {
        json_bool(w, cJSON_IsTrue(value));
    } else {
        json_string(w, hidden);
    }
}

static void show_texts(struct json_writer *w, char *const *texts, uint32_t count)
{
    json_array_begin(w);
    for (uint32_t i = 0; i < count; i++)
        json_string(w, texts[i]);
    json_array_end(w);
}

static void show_plugins(struct json_writer *w, const struct config_plugin *plugins, uint32_t count)
{
    json_array_begin(w);
    for (uint32_t i = 0; i < count; i++)
        json_string(w, plugins[i].path);
    json_array_end(w);
}

static bool is_text(const struct config_type *type)
{
    return type == &config_type_name || type == &config_type_path || type == &config_type_address ||
           type == &config_type_url_path || type == &config_type_output || type == &config_type_zone ||
           type == &config_type_schedule || type == &config_type_url || type == &config_type_text ||
           type == &config_type_provider_url;
}

static void show_duration(struct json_writer *w, int64_t ms)
{
    char text[DURATION_TEXT_SIZE];
    duration_format(ms, text);
    json_string(w, text);
}

static void show_size(struct json_writer *w, int64_t bytes)
{
    char text[DURATION_TEXT_SIZE];
    size_format(bytes, text);
    json_string(w, text);
}

/* A type that is not in this list shows nothing, so a new one cannot give a secret away. */
static void show_value(struct json_writer *w, const struct config *config, const struct config_key *key)
{
    const void *member = (const char *)config + key->offset;
    const uint32_t *count = (const void *)((const char *)config + key->count_offset);
    const struct config_type *type = key->type;
    if (is_text(type))
        json_string(w, *(char *const *)member);
    else if ((key->flags & KEY_AUTO) && *(const int64_t *)member < 0)
        json_string(w, "auto");
    else if (type == &config_type_duration)
        show_duration(w, *(const int64_t *)member);
    else if (type == &config_type_size)
        show_size(w, *(const int64_t *)member);
    else if (type == &config_type_size32)
        show_size(w, *(const uint32_t *)member);
    else if (type == &config_type_integer)
        json_int(w, *(const uint32_t *)member);
    else if (type == &config_type_thousandths)
        json_thousandths(w, *(const uint32_t *)member);
    else if (type == &config_type_bool)
        json_bool(w, *(const bool *)member);
    else if (type == &config_type_choice)
        json_string(w, key->choices[*(const int *)member]);
    else if (type == &config_type_addresses || type == &config_type_some_addresses || type == &config_type_references ||
             type == &config_type_tags || type == &config_type_proxies)
        show_texts(w, *(char **const *)member, *count);
    else if (type == &config_type_plugins)
        show_plugins(w, *(struct config_plugin *const *)member, *count);
    else if (type == &config_type_backend_options || type == &config_type_executor_options)
        show_options(w, *(cJSON *const *)member);
    else
        json_string(w, hidden);
}

void config_show(const struct config *config, struct json_writer *w)
{
    json_object_begin(w);
    for (uint32_t i = 0; i < config_key_count; i++) {
        json_key(w, config_keys[i].path);
        show_value(w, config, &config_keys[i]);
    }
    json_object_end(w);
}
