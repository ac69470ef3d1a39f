/* JSON from anyone as a calendar, lock, pause or notifier: nothing crashes, every refusal says why, and what is
 * accepted gives the same text when it is read again. The first byte selects the kind. */
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/zoneinfo.h"
#include "model/notifier_document.h"
#include "model/resource_document.h"
#include "node/config/config.h"
#include "state/level.h"
#include "check.h"

int LLVMFuzzerInitialize(int *argc, char ***argv);
static struct config config;
static struct plugin_registry *registry;
static struct job_defaults defaults;

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
    static const char *const files[] = {"executor_shell.so", "executor_http.so"};
    const struct scheduler_config zones = {.zones = {.load = zoneinfo_load}, .seed = 1};
    static char utc[] = "UTC";
    struct error err;
    (void)argc;
    (void)argv;
    config.scheduler.timezone = utc;
    config.scheduler.execution_timeout_ms = 3600 * 1000;
    config.scheduler.catchup_limit = 100;
    CHECK(plugin_registry_new(&registry, &err) == STATUS_OK);
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++)
        CHECK(plugin_load(registry, PLUGIN_DIRECTORY, files[i], NULL, &err) == STATUS_OK);
    defaults = (struct job_defaults){.settings = &config.scheduler,
                                     .registry = registry,
                                     .feature_level = FEATURE_LEVEL,
                                     .now_ms = INT64_C(1781049600000)};
    CHECK(scheduler_new(&zones, &defaults.scheduler, &err) == STATUS_OK);
    return 0;
}

static bool read_notifier(cJSON *json, struct buffer *out, struct field_errors *errors)
{
    struct notifier_document document;
    enum status code;
    cJSON *stored = NULL;
    struct error err;
    if (!notifier_document_parse(json, "n", NULL, &defaults, &document, &code, errors))
        return false;
    CHECK(document.job.spec.rules.tells != 0 && document.job.spec.executor[0] != '\0');
    CHECK(json_parse(document.text.data, document.text.size, &stored, &err) == STATUS_OK);
    CHECK(notifier_document_show(stored, out));
    cJSON_Delete(stored);
    notifier_document_deinit(&document);
    return true;
}

static bool read_document(int kind, cJSON *json, struct buffer *out, struct field_errors *errors)
{
    errors->count = 0;
    switch (kind) {
    case 0:
        return calendar_document(json, "n", defaults.scheduler, out, errors);
    case 1:
        return lock_document(json, "n", out, errors);
    case 2:
        return pause_document(json, "n", defaults.now_ms, out, errors);
    default:
        return read_notifier(json, out, errors);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct buffer first, second;
    struct field_errors errors;
    struct error err;
    cJSON *json = NULL;
    if (size == 0 || json_parse((const char *)data + 1, size - 1, &json, &err) != STATUS_OK || !cJSON_IsObject(json)) {
        cJSON_Delete(json);
        return 0;
    }
    buffer_init(&first, 1 << 20);
    buffer_init(&second, 1 << 20);
    bool is_accepted = read_document(data[0] % 4, json, &first, &errors);
    cJSON_Delete(json);
    if (is_accepted) {
        CHECK(json_parse(first.data, first.size, &json, &err) == STATUS_OK);
        CHECK(read_document(data[0] % 4, json, &second, &errors));
        CHECK(first.size == second.size && memcmp(first.data, second.data, first.size) == 0);
        cJSON_Delete(json);
    } else {
        CHECK(errors.count > 0);
        for (uint32_t i = 0; i < errors.count && i < API_FIELD_ERRORS_MAX; i++)
            CHECK(errors.items[i].message[0] != '\0');
    }
    buffer_deinit(&first);
    buffer_deinit(&second);
    return 0;
}
