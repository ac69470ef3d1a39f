/* Users choose the path of the metrics: the configuration must refuse one that another route has. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "node/api/request/context.h"
#include "node/api/request/route.h"
#include "node/api/routes.h"

static enum status load_with(const char *path)
{
    char variable[256];
    const char *const environment[] = {variable, NULL};
    struct config_sources sources = {.environment = environment};
    struct config *config = NULL;
    struct error err;
    (void)snprintf(variable, sizeof variable, "CHRONOS_METRICS_PATH=%s", path);
    enum status status = config_load(&sources, NULL, NULL, &config, &err);
    config_free(config);
    return status;
}

static void test_taken_paths(void **state)
{
    (void)state;
    for (size_t i = 0; i < api_routes()->count; i++) {
        const char *path = api_routes()->items[i].pattern;
        enum status status = load_with(path);
        if ((status == STATUS_OK) != ((api_routes()->items[i].flags & ROUTE_METRICS) != 0))
            fail_msg("metrics.path: %s: %s", path, status_name(status));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_taken_paths)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
