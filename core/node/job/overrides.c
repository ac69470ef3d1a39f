#include "node/job/overrides.h"

#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "node/job/masks.h"
#include "exec/attempt/params.h"

static void add_problem(void *arg, const char *field, const char *message)
{
    char pointer[ERROR_FIELD_SIZE + sizeof "/config"];
    (void)snprintf(pointer, sizeof pointer, "/config%s", field);
    field_errors_add(arg, pointer, "%s", message);
}

enum status job_overrides_check(const struct plugin_component *executor, const cJSON *config, cJSON *overrides,
                                struct plugin_params *ret, struct field_errors *errors)
{
    const struct plugin_schema *schema = executor->schema;
    struct error err;
    *ret = (struct plugin_params){.count = 0};
    const bool is_adapted = plugin_schema_adapt(schema, PLUGIN_SCOPE_JOB, overrides);
    cJSON *given = cJSON_Duplicate(overrides, true);
    cJSON *merged = config_merge(config, overrides);
    enum status status = !is_adapted || given == NULL || merged == NULL
                             ? error_no_memory(&err)
                             : plugin_schema_unmask(schema, given, NULL, &err); /* a mask is no valid value here */
    if (status == STATUS_OK)
        status = masks_check_overrides(executor, config, overrides, &err);
    if (status == STATUS_OK && plugin_schema_check(schema, PLUGIN_SCOPE_JOB, merged, add_problem, errors) == 0)
        status = plugin_schema_params(schema, PLUGIN_SCOPE_JOB, merged, NULL, ret, &err);
    cJSON_Delete(given);
    cJSON_Delete(merged);
    if (status != STATUS_OK)
        add_problem(errors, err.field, err.message);
    if (errors->count == 0)
        return STATUS_OK;
    plugin_params_deinit(ret);
    return status == STATUS_NO_MEMORY ? status : STATUS_INVALID;
}

enum status job_overrides_check_visible(const struct plugin_component *executor, const cJSON *overrides,
                                        struct field_errors *errors)
{
    cJSON *masked = plugin_schema_mask(executor->schema, overrides, PLUGIN_READER_KNOWN);
    const cJSON *option;
    if (masked == NULL) {
        add_problem(errors, "", "out of memory");
        return STATUS_NO_MEMORY;
    }
    cJSON_ArrayForEach(option, overrides) {
        char field[ERROR_FIELD_SIZE];
        (void)snprintf(field, sizeof field, "/%s", option->string);
        if (!cJSON_Compare(option, json_get(masked, option->string), true))
            add_problem(errors, field,
                        "has a value that counts as a secret, so the approver could not read it; put it into a "
                        "variable, secret if need be, and give ${var:NAME}");
    }
    cJSON_Delete(masked);
    return errors->count > 0 ? STATUS_INVALID : STATUS_OK;
}

void job_overrides_print_masked(const struct plugin_registry *registry, const char *executor, struct bytes overrides,
                                struct buffer *out)
{
    struct error ignored;
    cJSON *config = NULL;
    if (overrides.size == 0 || json_parse(overrides.data, overrides.size, &config, &ignored) != STATUS_OK)
        return;

    auto_json cJSON *document = cJSON_CreateObject();
    if (!cJSON_AddItemToObject(document, "config", config)) {
        cJSON_Delete(config);
        return;
    }
    if (cJSON_AddStringToObject(document, "executor", executor) == NULL)
        return;

    if (masks_apply(registry, document, PLUGIN_READER_VIEWER))
        json_print(out, json_get(document, "config"));
}

void job_overrides_add_masked(const struct plugin_registry *registry, const char *executor, struct bytes overrides,
                              struct buffer *command)
{
    enum { MASKED_BYTES_MAX = 64 * 1024 };
    auto_buffer struct buffer text = {.limit = MASKED_BYTES_MAX};
    job_overrides_print_masked(registry, executor, overrides, &text);
    if (text.size > 0 && text.failed == STATUS_OK)
        command_add_field(command, COMMAND_FIELD_MASKED, buffer_bytes(&text));
}
