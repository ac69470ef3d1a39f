#include "model/jobs_file/review.h"

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/options/line_user.h"
#include "model/mistakes/mistakes.h"

static const char *inherit_nothing(const char *name)
{
    (void)name;
    return NULL;
}

void jobs_review_line(const cJSON *job, enum cron_dialect dialect, const char *(*inherited)(const char *name),
                      struct warnings *warnings)
{
    auto_json cJSON *input = cJSON_Duplicate(job, true);
    cJSON *config = cJSON_Duplicate(job, true);
    if (!cJSON_AddItemToObject(input, "config", config)) {
        cJSON_Delete(config);
        return;
    }

    const bool inherits = json_get(job, "user") == NULL || line_user_keeps_environment(json_get(job, "tags"));
    const struct job_spec spec = {.executor = "shell", .on_node_loss = NODE_LOSS_FAIL};
    const struct mistakes_job line = {
        .source = dialect == CRON_DIALECT_CRON ? MISTAKES_IN_ESCAPED_CRONTAB : MISTAKES_IN_CRONTAB,
        .input = input,
        .spec = &spec,
        .inherited = inherits ? inherited : inherit_nothing};
    mistakes_warn(&line, warnings);
}
