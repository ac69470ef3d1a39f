/* Any text as a command, a schedule, a variable and a body: the checks end, and give nothing but advice. */
#include "check.h"
#include "lib/base/cleanup.h"
#include "lib/shell/ssh.h"
#include "model/mistakes/mistakes.h"

static enum mistakes_answer has_parameter(void *arg, const char *name)
{
    (void)arg;
    return name[0] < 'm' ? MISTAKES_YES : MISTAKES_NO;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct job_spec specs[] = {{.executor = "shell", .timeout_ms = 1000, .retry = {.max_attempts = 2}},
                                            {.executor = "http"},
                                            {.executor = "container"}};
    auto_free char *text = strndup((const char *)data, size);
    auto_json cJSON *job = cJSON_CreateObject();
    cJSON *config = cJSON_AddObjectToObject(job, "config");
    CHECK(cJSON_AddStringToObject(job, "schedule", text) != NULL);
    CHECK(cJSON_AddStringToObject(config, "command", text) != NULL);
    CHECK(cJSON_AddStringToObject(config, "body", text) != NULL);
    CHECK(cJSON_AddStringToObject(cJSON_AddObjectToObject(config, "env"), "A", text) != NULL);
    CHECK(cJSON_AddItemToObject(config, "args", cJSON_CreateStringArray((const char *[]){"sh", "-c", text}, 3)));

    struct warnings warnings = {.count = 0};
    for (size_t i = 0; i < sizeof specs / sizeof *specs; i++)
        mistakes_warn(&(struct mistakes_job){.input = job, .spec = &specs[i], .has_parameter = has_parameter},
                      &warnings);
    CHECK(warnings.count == warnings.advice_count);
    warnings_deinit(&warnings);

    CHECK(!ssh_script_leaves_command(text) || strstr(text, "ssh") != NULL);
    return 0;
}
