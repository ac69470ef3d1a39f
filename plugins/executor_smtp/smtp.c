/* The SMTP executor's interface to the host. */
#include <string.h>

#include <chronos/plugin.h>
#include <chronos/plugin_error.h>

#include "../bundled.h"
#include "helo.h"
#include "sender.h"
#include "options.h"

static int32_t smtp_validate(void *self, const struct chronos_run *run, struct chronos_error *err)
{
    (void)self; /* the check needs no instance */
    return smtp_job_check(run, err);
}

/* NULL: not set. */
static const char *helo_name_of(const struct chronos_host *host)
{
    const char *name;

    return host->ops->config_string(host, "helo_name", &name) == CHRONOS_OK ? name : NULL;
}

static int32_t smtp_start(void *self, const struct chronos_run *run, struct chronos_error *err)
{
    const struct chronos_host *host = sender_host(self);
    struct smtp_job job = {.from = NULL};
    int32_t status =
        smtp_job_init(&job, run, helo_name_of(host), host->ops->now(host, CHRONOS_CLOCK_WALL) / 1000000000, err);

    if (status == CHRONOS_OK) {
        status = sender_start(self, run->run_token, &job, err);
        smtp_job_deinit(&job);
    }
    return status;
}

static void smtp_cancel(void *self, uint64_t run_token, int32_t reason, uint64_t grace_ms)
{
    (void)reason;
    (void)grace_ms; /* a mail is cancelled at once, because the server cannot be asked to end */
    sender_cancel(self, run_token);
}

static int32_t smtp_create(const struct chronos_host *host, void **self, struct chronos_error *err)
{
    struct sender *sender = NULL;
    const char *helo_name = helo_name_of(host);

    if (helo_name != NULL && !helo_is_valid(helo_name)) {
        return plugin_error(err, CHRONOS_INVALID, 0,
                            "helo_name: write a full host name such as cron.example.com, or an address such as "
                            "[192.0.2.1]");
    }
    int32_t status = sender_new(host, &sender, err);

    if (status == CHRONOS_OK) {
        *self = sender;
    }
    return status;
}

static void smtp_destroy(void *self)
{
    sender_free(self);
}

/* validate() only scans the parameters. */
static const void *smtp_get_extension(void *self, const char *id)
{
    static const struct chronos_quick_validate quick = {.struct_size = sizeof(quick)};

    (void)self; /* all instances have the same one */
    return strcmp(id, CHRONOS_QUICK_VALIDATE) == 0 ? &quick : NULL;
}

static const struct chronos_executor_ops smtp_ops = {
    .struct_size = sizeof(smtp_ops),
    .validate = smtp_validate,
    .start = smtp_start,
    .cancel = smtp_cancel,
};

static const struct chronos_component smtp_component = {
    .struct_size = sizeof(smtp_component),
    .kind = CHRONOS_KIND_EXECUTOR,
    SMTP_DESCRIPTION,
    .ops = &smtp_ops,
    .create = smtp_create,
    .destroy = smtp_destroy,
    .get_extension = smtp_get_extension,
};

BUNDLED_PLUGIN("executor_smtp", &smtp_component, "compiler " __VERSION__)
