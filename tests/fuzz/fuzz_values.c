/* Declarations, patterns, values and references: the normal form of declarations is stable, a value that a request may
 * give is accepted at the start, and references lie within their text. The input is [declarations, values]. */
#include "check.h"
#include "lib/base/limits.h"
#include "lib/base/value_reference.h"
#include "state/rounds/values.h"
#include "state/values/params.h"

static void write_normal(const struct params *params, struct buffer *out)
{
    buffer_init(out, 2 * JOB_DOCUMENT_MAX);
    struct json_writer w = json_writer_on(out);
    json_object_begin(&w);
    json_key(&w, "params");
    params_write(params, &w);
    json_object_end(&w);
}

static void check_normal_form(const struct params *params)
{
    struct buffer first, second;
    struct params *again = NULL;
    struct error err;
    write_normal(params, &first);
    CHECK(params_of_document(buffer_bytes(&first), &again, &err) == STATUS_OK);
    write_normal(again, &second);
    CHECK(strcmp(first.data, second.data) == 0 && values_are_valid(params_defaults(params)));
    params_free(again);
    buffer_deinit(&first);
    buffer_deinit(&second);
}

static void check_values(const struct params *params, const cJSON *given)
{
    struct buffer values, accepted;
    struct error err;
    buffer_init(&values, RUN_PARAMS_BYTES_MAX);
    buffer_init(&accepted, RUN_PARAMS_BYTES_MAX);
    if (params_read(params, given, true, &values, &err) == STATUS_OK) {
        CHECK(values_are_valid(buffer_bytes(&values)));
        CHECK(params_accept(params, buffer_bytes(&values), &accepted, &err) == STATUS_OK);
        CHECK(values_include(buffer_bytes(&accepted), buffer_bytes(&values)));
    }
    buffer_deinit(&values);
    buffer_deinit(&accepted);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct value_reference reference;
    struct params *params = NULL;
    struct error err;
    cJSON *json = NULL;
    for (struct bytes rest = {data, size}; value_reference_next(&rest, &reference);)
        CHECK(rest.size < size && ((const char *)rest.data)[-1] == '}' && value_reference_is_name(reference.name));
    if (json_parse((const char *)data, size, &json, &err) == STATUS_OK &&
        params_compile(cJSON_GetArrayItem(json, 0), &params, &err) == STATUS_OK) {
        check_normal_form(params);
        check_values(params, cJSON_GetArrayItem(json, 1));
    }
    params_free(params);
    cJSON_Delete(json);
    return 0;
}
