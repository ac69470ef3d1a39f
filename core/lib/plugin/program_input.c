/* Writes the standard input of a program: {"options": {...}, "parameters": {...}, "message": {...}}.
 * Options keep their names with dots, and have the JSON type that fits their own. */
#include <chronos/plugin_context.h>
#include <chronos/plugin_values.h>

#include "lib/base/jobs/user_option.h"
#include "lib/plugin/program.h"

/* --- options --- */

static void write_value(struct json_writer *w, const struct chronos_param *param)
{
    if (param->type == CHRONOS_OPTION_STRING || param->type == CHRONOS_OPTION_ENUM)
        json_string_bytes(w, param->value.data, param->value.size);
    else
        json_raw(w, param->value.data, param->value.size); /* a decimal number, true, false, or JSON */
}

/* A list or map without elements is empty, and any other option without a value is null. */
static void write_option(struct json_writer *w, const struct chronos_option *option, const struct chronos_param *params,
                         uint32_t count)
{
    const bool is_list = (option->flags & CHRONOS_OPTION_LIST) != 0;
    const bool is_map = (option->flags & CHRONOS_OPTION_MAP) != 0;
    json_key(w, option->name);
    if (is_list)
        json_array_begin(w);
    if (is_map)
        json_object_begin(w);

    bool has_value = false;
    for (uint32_t i = 0; i < count; i++) {
        if (strcmp(params[i].name, option->name) != 0)
            continue;
        if (is_map)
            json_key(w, params[i].key);
        write_value(w, &params[i]);
        has_value = true;
    }

    if (is_list)
        json_array_end(w);
    else if (is_map)
        json_object_end(w);
    else if (!has_value)
        json_null(w);
}

static void write_options(struct json_writer *w, const struct program *program, const struct plugin_params *of_node,
                          const struct chronos_run *run)
{
    json_object_begin(w);
    struct chronos_option option;
    for (uint32_t i = 0; plugin_schema_option(program->component.schema, i, &option); i++) {
        const bool is_limit = strncmp(option.name, PROGRAM_LIMITS_PREFIX, strlen(PROGRAM_LIMITS_PREFIX)) == 0;
        if (is_limit || strcmp(option.name, RUN_AS_OPTION) == 0)
            continue;
        if ((option.flags & CHRONOS_OPTION_PER_JOB) != 0)
            write_option(w, &option, run->params, run->n_params);
        else
            write_option(w, &option, of_node->items, of_node->count);
    }
    json_object_end(w);
}

/* --- parameters and the message --- */

static void write_pair(struct json_writer *w, const struct chronos_kv *pair)
{
    json_key(w, pair->key.data);
    json_string_bytes(w, pair->value.data, pair->value.size);
}

static bool has_key(const struct chronos_kv *pair, const char *key)
{
    return strcmp(pair->key.data, key) == 0;
}

/* The context has the keys of the whole message first. Then each event begins with the key "event". */
static void write_message(struct json_writer *w, const struct chronos_kv *context, uint64_t count)
{
    uint64_t at = 0;
    json_object_begin(w);
    for (; at < count && !has_key(&context[at], "event"); at++)
        if (!has_key(&context[at], "json")) /* it repeats the others */
            write_pair(w, &context[at]);

    json_key(w, "events");
    json_array_begin(w);
    while (at < count) {
        json_object_begin(w);
        write_pair(w, &context[at++]);
        for (; at < count && !has_key(&context[at], "event"); at++)
            write_pair(w, &context[at]);
        json_object_end(w);
    }
    json_array_end(w);
    json_object_end(w);
}

void program_input_write(const struct program *program, const struct plugin_params *of_node,
                         const struct chronos_run *run, struct buffer *out)
{
    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    json_key(&w, "options");
    write_options(&w, program, of_node, run);

    json_key(&w, "parameters");
    json_object_begin(&w);
    for (uint64_t i = 0; i < plugin_parameter_count(run); i++)
        write_pair(&w, &run->parameters[i]);
    json_object_end(&w);

    json_key(&w, "message");
    if (plugin_context_count(run) > 0)
        write_message(&w, run->context, run->n_context);
    else
        json_null(&w);
    json_object_end(&w);
    buffer_append_char(out, '\n');
}
