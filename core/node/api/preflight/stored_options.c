/* The schema is checked on the loop. `validate` may be slow or in another process, so it runs on the thread pool. */
#include "node/api/preflight/stored_options.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "exec/attempt/job.h"
#include "exec/attempt/masker.h"
#include "exec/attempt/secret_forms.h"
#include "lib/shell/command_uses.h"

struct validation {
    uv_work_t work;
    const struct runner *runner;
    const struct plugin_component *executor;
    const struct job *job;
    struct plugin_params params;
    enum status status;
    struct error err;

    struct check_result otherwise;
    check_done done;
    void *arg;
};

bool stored_options_may_expire(const char *executor)
{
    return !command_is_among(executor, " shell http smtp backup ");
}

static void collect_secret(void *arg, struct bytes secret)
{
    secret_forms_add(arg, secret);
}

/* Viewers read the result, and a plugin may quote a secret in its message. */
static struct check_result describe_refusal(const struct validation *validation)
{
    struct text_set secrets = {.count = 0};
    struct masker *masker = NULL;
    struct error ignored; /* the next check tries again */
    plugin_schema_secrets(validation->executor->schema, validation->job->config, collect_secret, &secrets);
    if (masker_new(&secrets, &masker, &ignored) != STATUS_OK)
        return (struct check_result){.verdict = CHECK_UNANSWERED};

    struct error cause = validation->err;
    masker_clean(masker, cause.message, sizeof cause.message);
    masker_unref(masker);

    char text[2 * ERROR_MESSAGE_SIZE];
    const bool is_notifier = strncmp(validation->job->name, NOTIFIER_PREFIX, strlen(NOTIFIER_PREFIX)) == 0;
    if (is_notifier)
        (void)snprintf(
            text, sizeof text,
            "the executor %s refuses the notifier's config: %s; correct it with chronosctl notifier set %s --config JSON",
            validation->executor->id, cause.message, validation->job->name + strlen(NOTIFIER_PREFIX));
    else
        (void)snprintf(text, sizeof text, "the executor %s refuses the job's config: %s; edit the job",
                       validation->executor->id, cause.message);
    return check_result_make(CHECK_CANNOT_START, text);
}

static void finish(struct validation *validation)
{
    struct check_result result = validation->otherwise;
    if (validation->status == STATUS_INVALID)
        result = describe_refusal(validation);
    else if (validation->status != STATUS_OK && result.verdict != CHECK_CANNOT_START)
        result = (struct check_result){.verdict = CHECK_UNANSWERED};

    validation->done(validation->arg, &result);
    plugin_params_deinit(&validation->params);
    free(validation);
}

static void validate(uv_work_t *work)
{
    struct validation *validation = work->data;
    validation->status = runner_validate(validation->runner, validation->job->executor, validation->params.items,
                                         validation->params.count, validation->job->name, &validation->err);
}

static void on_validated(uv_work_t *work, int cancelled)
{
    (void)cancelled; /* nothing cancels it */
    finish(work->data);
}

void stored_options_check(struct api *api, const struct job *job, const struct check_result *otherwise, check_done done,
                          void *arg)
{
    const struct plugin_component *executor = plugin_find(api->config.registry, CHRONOS_KIND_EXECUTOR, job->executor);
    struct validation *validation = executor != NULL ? calloc(1, sizeof *validation) : NULL;
    if (validation == NULL) {
        done(arg, &(struct check_result){.verdict = CHECK_UNANSWERED});
        return;
    }

    *validation = (struct validation){.work = {.data = validation},
                                      .runner = api->config.runner,
                                      .executor = executor,
                                      .job = job,
                                      .otherwise = *otherwise,
                                      .done = done,
                                      .arg = arg};
    validation->status = plugin_schema_params(executor->schema, PLUGIN_SCOPE_JOB, job->config, NULL,
                                              &validation->params, &validation->err);
    if (validation->status != STATUS_OK) {
        finish(validation);
        return;
    }
    (void)uv_queue_work(api->config.loop, &validation->work, validate,
                        on_validated); /* fails only without a callback */
}
