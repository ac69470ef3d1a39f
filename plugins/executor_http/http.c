/* The HTTP executor's interface to the host. */
#include <stdio.h>
#include <string.h>

#include <chronos/ext/check.h>
#include <chronos/plugin.h>
#include <chronos/plugin_error.h>

#include "../bundled.h"
#include "engine.h"
#include "form.h"
#include "http_job.h"
#include "options.h"

static int32_t http_validate(void *self, const struct chronos_run *run, struct chronos_error *err)
{
    (void)self; /* the check needs no instance */
    return http_job_check(run, err);
}

static int32_t http_start(void *self, const struct chronos_run *run, struct chronos_error *err)
{
    struct http_job job = {0};
    int32_t status = http_job_init(&job, run, err);

    if (status != CHRONOS_OK) {
        return status;
    }
    status = engine_start(self, run, &job, err);
    http_job_deinit(&job);
    return status;
}

static void http_cancel(void *self, uint64_t run_token, int32_t reason, uint64_t grace_ms)
{
    (void)grace_ms; /* a request is cancelled at once, because it cannot be asked to end */
    engine_cancel(self, run_token, reason);
}

static int32_t http_review(void *self, const struct chronos_run *run, struct chronos_error *err)
{
    return engine_review(self, run, err);
}

/* ---- The node's options ---- */

/* `option` is "deny_networks" or "allow_networks". */
static int32_t read_networks(const struct chronos_host *host, const char *option, struct networks *networks,
                             struct chronos_error *err)
{
    char key[32];
    const char *prefix;
    int32_t status = CHRONOS_OK;

    for (int i = 0; status == CHRONOS_OK; i++) {
        (void)snprintf(key, sizeof(key), "%s/%d", option, i);
        if (host->ops->config_string(host, key, &prefix) != CHRONOS_OK) {
            return CHRONOS_OK;
        }
        status = networks_add(networks, prefix, option[0] == 'a', err);
    }
    return status;
}

static void http_check(const struct chronos_host *host, chronos_refuse refuse, void *arg)
{
    static const char *const options[] = {"deny_networks", "allow_networks"};

    for (size_t i = 0; i < sizeof(options) / sizeof(options[0]); i++) {
        struct networks networks = {0};
        struct chronos_error err = {.struct_size = sizeof(err)};
        if (read_networks(host, options[i], &networks, &err) != CHRONOS_OK) {
            refuse(arg, options[i], err.msg);
        }
        networks_deinit(&networks);
    }
}

static int32_t make_networks(const struct chronos_host *host, struct networks *networks, struct chronos_error *err)
{
    if (!networks_init(networks)) {
        return plugin_error(err, CHRONOS_NOMEM, 0, "no memory for the HTTP executor");
    }

    const char *engine;
    if (host->ops->config_string(host, "deny_engine", &engine) == CHRONOS_OK) {
        (void)engine_address_parse(engine, &networks->engine); /* No webhook reaches the path of a socket. */
    }

    int32_t status = read_networks(host, "deny_networks", networks, err);
    return status != CHRONOS_OK ? status : read_networks(host, "allow_networks", networks, err);
}

static void say_proxy(const struct chronos_host *host)
{
    static const char text[] = "executors.http.proxy is set: deny_networks applies to the address of the proxy and to "
                               "addresses in URLs, but not to names, because the proxy looks them up";

    host->ops->log(host, CHRONOS_LOG_INFO, text, sizeof(text) - 1);
}

static int32_t http_create(const struct chronos_host *host, void **self, struct chronos_error *err)
{
    struct engine_options options = {.max_connections = 256, .max_connections_per_host = 32};
    struct engine *engine = NULL;

    (void)host->ops->config_int(host, "max_connections", &options.max_connections); /* on failure the default stays */
    (void)host->ops->config_int(host, "max_connections_per_host", &options.max_connections_per_host);
    (void)host->ops->config_string(host, "proxy", &options.proxy);
    (void)host->ops->config_string(host, "no_proxy", &options.no_proxy);
    (void)host->ops->config_int(host, "breaker.failures", &options.breaker_failures);
    (void)host->ops->config_int(host, "breaker.pause", &options.breaker_pause_ms);
    int32_t status = make_networks(host, &options.networks, err);
    if (status == CHRONOS_OK) {
        status = engine_new(host, &options, &engine, err);
    }
    if (status != CHRONOS_OK) {
        networks_deinit(&options.networks);
        return status;
    }
    if (options.proxy != NULL && options.proxy[0] != '\0') {
        say_proxy(host);
    }
    *self = engine;
    return CHRONOS_OK;
}

static void http_destroy(void *self)
{
    engine_free(self);
}

static void http_granted(void *self)
{
    engine_resume_claims(self);
}

/* validate() only scans the parameters, so it promises to be quick. That matters when clients create thousands of
 * jobs. */
static const void *http_get_extension(void *self, const char *id)
{
    static const struct chronos_quick_validate quick = {.struct_size = sizeof(quick)};
    static const struct chronos_review review = {.struct_size = sizeof(review), .review = http_review};
    static const struct chronos_claim claim = {.struct_size = sizeof(claim), .granted = http_granted};

    (void)self;                           /* all instances have the same ones */
    if (strcmp(id, CHRONOS_CHECK) == 0) { /* it needs no table */
        return &quick;
    }
    if (strcmp(id, CHRONOS_CLAIM) == 0) {
        return &claim;
    }
    return strcmp(id, CHRONOS_QUICK_VALIDATE) == 0 ? &quick
           : strcmp(id, CHRONOS_REVIEW) == 0       ? (const void *)&review
                                                   : NULL;
}

static const struct chronos_executor_ops http_ops = {
    .struct_size = sizeof(http_ops),
    .validate = http_validate,
    .start = http_start,
    .cancel = http_cancel,
};

static const struct chronos_component http_component = {
    .struct_size = sizeof(http_component),
    .kind = CHRONOS_KIND_EXECUTOR,
    HTTP_DESCRIPTION,
    .ops = &http_ops,
    .create = http_create,
    .destroy = http_destroy,
    .get_extension = http_get_extension,
    .check = http_check,
};

BUNDLED_PLUGIN("executor_http", &http_component, "compiler " __VERSION__)
