/* The list of a step with `each`: its items are valid and distinct, and within the limit. The input is an output. */
#include <stdlib.h>

#include "check.h"
#include "lib/base/limits.h"
#include "state/sets/items.h"
#include "state/values/list.h"

static const char *const documents[] = {
    "{\"params\":{\"who\":{}}}",
    "{\"params\":{\"n\":{\"type\":\"number\"},\"j\":{\"type\":\"json\",\"default\":[1]},\"t\":{\"default\":\"a\"}}}"};

static void check_items(struct bytes sets)
{
    struct value_set first;
    uint32_t count = 0;
    for (struct value_set set = {.key = 0}; sets_next(sets, &set); count++) {
        CHECK(set.values.size > 0 && values_are_valid_params(set.values));
        CHECK(sets_find(sets, set.key, &first) && first.values.data == set.values.data);
    }
    CHECK(count <= ITEMS_MAX);
}

static void check_list(const char *document, const struct value *output)
{
    struct params *params = NULL;
    struct buffer sets;
    struct error err;
    CHECK(params_of_document((struct bytes){document, strlen(document)}, &params, &err) == STATUS_OK);
    buffer_init(&sets, JOB_DOCUMENT_MAX);

    const enum status status = list_read_output(params, output, &sets, &err);
    CHECK(status == STATUS_OK || status == STATUS_INVALID || status == STATUS_TOO_LARGE);
    if (status == STATUS_OK)
        check_items(buffer_bytes(&sets));
    buffer_deinit(&sets);
    params_free(params);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct buffer values;
    struct value output = {.name = NULL};
    char *text = strndup(size > 0 ? (const char *)data : "", size);
    CHECK(text != NULL);
    buffer_init(&values, RUN_OUTPUTS_BYTES_MAX);
    values_add(&values, "list", VALUE_TEXT, text);

    const bool is_output = !values.failed && values_are_valid(buffer_bytes(&values));
    if (is_output && values_next(buffer_bytes(&values), &output))
        for (size_t i = 0; i < sizeof documents / sizeof *documents; i++)
            check_list(documents[i], &output);
    buffer_deinit(&values);
    free(text);
    return 0;
}
