#include "support.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "lib/base/zoneinfo.h"
#include "state/level.h"

int support_setup(void **state)
{
    static const char *const files[] = {"executor_shell.so", "executor_http.so"};
    const struct scheduler_config zones = {.zones = {.load = zoneinfo_load, .nearest = zoneinfo_nearest}, .seed = 1};
    struct support *support = calloc(1, sizeof *support);
    struct error err;
    assert_non_null(support);
    support->config.scheduler.timezone = support->timezone;
    memcpy(support->timezone, "UTC", sizeof "UTC");
    support->config.scheduler.execution_timeout_ms = -1;
    support->config.scheduler.catchup_limit = 100;
    support->config.scheduler.retry = (struct retry_policy){.max_attempts = 1,
                                                            .initial_interval_ms = 1000,
                                                            .max_interval_ms = 60000,
                                                            .multiplier_thousandths = 2000,
                                                            .jitter_thousandths = 100};
    assert_int_equal(plugin_registry_new(&support->registry, &err), STATUS_OK);
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++)
        if (plugin_load(support->registry, PLUGIN_DIRECTORY, files[i], NULL, &err) != STATUS_OK)
            fail_msg("%s", err.message);
    assert_int_equal(scheduler_new(&zones, &support->scheduler, &err), STATUS_OK);
    support->defaults = (struct job_defaults){.settings = &support->config.scheduler,
                                              .registry = support->registry,
                                              .scheduler = support->scheduler,
                                              .feature_level = FEATURE_LEVEL,
                                              .now_ms = SUPPORT_NOW_MS};
    *state = support;
    return 0;
}

int support_teardown(void **state)
{
    struct support *support = *state;
    scheduler_free(support->scheduler);
    plugin_registry_free(support->registry);
    free(support);
    return 0;
}

void support_note_refusal(const char *job, const struct field_errors *errors)
{
    const char *path = getenv("CHRONOS_TEST_REFUSED");
    struct buffer line;
    if (path == NULL)
        return;
    buffer_init(&line, 64 << 20);
    struct json_writer w = json_writer_on(&line);
    json_object_begin(&w);
    json_member_string(&w, "request", "POST /api/v1/jobs");
    json_member_string(&w, "body", job);
    json_key(&w, "errors");
    json_array_begin(&w);
    for (uint32_t i = 0; i < errors->count && i < API_FIELD_ERRORS_MAX; i++) {
        json_object_begin(&w);
        json_member_string(&w, "field", errors->items[i].field);
        json_member_string(&w, "message", errors->items[i].message);
        json_object_end(&w);
    }
    json_array_end(&w);
    json_object_end(&w);
    FILE *file = fopen(path, "a");
    assert_non_null(file);
    assert_true(fprintf(file, "%s\n", line.data) > 0 && fclose(file) == 0);
    buffer_deinit(&line);
}
