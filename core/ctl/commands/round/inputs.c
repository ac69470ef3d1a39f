#include "ctl/commands/round/inputs.h"

#include "lib/base/json_get.h"

const cJSON *run_inputs(const cJSON *run)
{
    return json_get(json_get(run, "approval"), "inputs");
}

static void append_value(const cJSON *value, const char *without, struct buffer *out)
{
    if (value == NULL || cJSON_IsString(value))
        buffer_append_string(out, value != NULL ? value->valuestring : without);
    else
        json_print(out, value);
}

void run_changes_append(const cJSON *run, struct buffer *out)
{
    const cJSON *changed = json_get(run, "changed_options"), *name;
    cJSON_ArrayForEach(name, changed) {
        const char *option = cJSON_IsString(name) ? name->valuestring : "";
        buffer_appendf(out, "%s%s=", name == changed->child ? "(the job has changed; this run keeps " : ", ", option);
        append_value(json_get(json_get(run, "config"), option), "null", out);
        buffer_append_string(out, name->next == NULL ? ")" : "");
    }
}

void run_input_append(const cJSON *run, const cJSON *input, struct buffer *out)
{
    const char *name = json_get_text(input, "name"), *by = json_get_string(input, "given_by");
    const cJSON *config = json_get(run, "config");
    if (json_has_string(input, "kind", "config")) {
        buffer_appendf(out, "--config %s=", name);
        append_value(json_get(config, name), config != NULL ? "null" : "...", out);
    } else if (json_has_string(input, "kind", "variable")) {
        buffer_appendf(out, "${var:%s}=", name);
        append_value(json_get(json_get(run, "variables"), name), "...", out);
    } else {
        if (json_has_string(input, "kind", "output"))
            buffer_appendf(out, "%s.", json_get_text(input, "job"));
        buffer_appendf(out, "%s=", name);
        append_value(json_get(input, "value"), "...", out);
    }
    if (by != NULL)
        buffer_appendf(out, " (given by %s)", by);
}
