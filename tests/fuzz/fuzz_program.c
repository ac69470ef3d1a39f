/* The description of a program: each refusal names the file, and the defaults of an accepted one make valid input. */
#include <string.h>

#include "check.h"
#include "lib/base/cleanup.h"
#include "lib/program/description.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct program *program = NULL;
    struct error err;
    if (program_parse("/opt/a.yaml", (struct bytes){data, size}, &program, &err) != STATUS_OK) {
        CHECK(strncmp(err.message, "/opt/a.yaml:", strlen("/opt/a.yaml:")) == 0);
        return 0;
    }

    struct plugin_params params = {.count = 0};
    if (plugin_schema_params(program->component.schema, PLUGIN_SCOPE_JOB, NULL, NULL, &params, &err) == STATUS_OK) {
        const struct chronos_run run = {.struct_size = sizeof run, .params = params.items, .n_params = params.count};
        auto_buffer struct buffer input = {.limit = PROGRAM_INPUT_MAX};
        program_input_write(program, &(struct plugin_params){.count = 0}, &run, &input);

        auto_json cJSON *json = cJSON_ParseWithLength(input.data, input.size);
        CHECK(json != NULL);
    }
    plugin_params_deinit(&params);
    program_free(program);
    return 0;
}
