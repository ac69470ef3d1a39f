/* Prints the document of GET /api/v1/openapi.json, with which tests/support/openapi.py compares the answers of
 * nodes. */
#include <stdio.h>

#include "ctl/validate/executors.h"
#include "node/api/openapi/openapi.h"
#include "node/api/request/answer.h"
#include "node/api/routes.h"

static void report(void *arg, const char *problem)
{
    bool *is_wrong = arg;
    *is_wrong = true;
    (void)fprintf(stderr, "core/node/api/openapi/openapi.yaml: %s\n", problem);
}

int main(void)
{
    struct plugin_registry *registry = NULL;
    struct buffer text;
    struct error err;
    bool is_wrong = false;
    buffer_init(&text, API_ANSWER_MAX);
    if (bundled_registry_new(&registry, &err) != STATUS_OK ||
        openapi_write(&(struct openapi_node){api_routes()->items, api_routes()->count, registry}, report, &is_wrong,
                      &text, &err) != STATUS_OK) {
        (void)fprintf(stderr, "%s\n", err.message);
        return 1;
    }
    bool is_written = fwrite(text.data, 1, text.size, stdout) == text.size && fflush(stdout) == 0;
    buffer_deinit(&text);
    plugin_registry_free(registry);
    return is_wrong || !is_written;
}
