/* The HTTP executor's interface to the host. */
#include <stdio.h>
#include <string.h>

#include <chronos/plugin.h>
#include <chronos/plugin_error.h>

#include "../bundled.h"
#include "engine.h"
#include "form.h"
#include "http_job.h"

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

/* validate() only scans the parameters, so it promises to be quick. That matters when clients create thousands of
 * jobs. */
static const void *http_get_extension(void *self, const char *id)
{
    static const struct chronos_quick_validate quick = {.struct_size = sizeof(quick)};
    static const struct chronos_review review = {.struct_size = sizeof(review), .review = http_review};

    (void)self; /* all instances have the same ones */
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

#define PER_JOB CHRONOS_OPTION_PER_JOB
#define SECRET CHRONOS_OPTION_SECRET

static const struct chronos_option http_options[] = {
    {"url", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_REQUIRED | CHRONOS_OPTION_VALUES_URL, NULL, "1..8192",
     "URL with http:// or https://, without user and password."},
    {"method", CHRONOS_OPTION_ENUM, PER_JOB, "POST", "GET|POST|PUT|PATCH|DELETE|HEAD", "Request method."},
    {"headers", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_MAP | CHRONOS_OPTION_VALUES_HEADER, NULL, "0..64",
     "Request headers."},
    {"body", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_CONTENT | CHRONOS_OPTION_VALUES_BODY, NULL, NULL,
     "Request body, not with GET and HEAD. It may have placeholders such as {{.JobName}}, as url and headers may."},
    {"form", CHRONOS_OPTION_ENUM, PER_JOB | CHRONOS_OPTION_LEVEL_2, "none", FORM_CHOICES,
     "For notifiers: writes the body that this service expects. Without form and body, it is json."},
    {"routing_key", CHRONOS_OPTION_STRING, PER_JOB | SECRET | CHRONOS_OPTION_LEVEL_2, NULL, NULL,
     "Integration key for form pagerduty."},
    {"auth.type", CHRONOS_OPTION_ENUM, PER_JOB, "none", "none|basic|bearer|api_key", "How the request authenticates."},
    {"auth.username", CHRONOS_OPTION_STRING, PER_JOB, NULL, NULL, "User name for basic."},
    {"auth.password", CHRONOS_OPTION_STRING, PER_JOB | SECRET, NULL, NULL, "Password for basic."},
    {"auth.token", CHRONOS_OPTION_STRING, PER_JOB | SECRET | CHRONOS_OPTION_VALUES_HEADER, NULL, NULL,
     "Token for bearer."},
    {"auth.header", CHRONOS_OPTION_STRING, PER_JOB, "X-API-Key", "1..256", "Header that carries the key for api_key."},
    {"auth.key", CHRONOS_OPTION_STRING, PER_JOB | SECRET | CHRONOS_OPTION_VALUES_HEADER, NULL, NULL,
     "Key for api_key."},
    {"signing_secret", CHRONOS_OPTION_STRING, PER_JOB | SECRET | CHRONOS_OPTION_LEVEL_2, NULL, "1..1024",
     "Signs the request, so that the receiver can check who sent it. Two secrets, separated by a space, give two signatures."},
    {"success_codes", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_LIST, NULL, "0..32",
     "Status codes that mean success, such as \"200\", \"3xx\" or \"400-404\". Default: 2xx."},
    {"assert.contains", CHRONOS_OPTION_STRING, PER_JOB | CHRONOS_OPTION_LEVEL_2 | CHRONOS_OPTION_VALUES_TEXT, NULL,
     "1..1024", "Text that the first 1 MiB of the response must contain."},
    {"assert.json", CHRONOS_OPTION_JSON, PER_JOB | CHRONOS_OPTION_MAP | CHRONOS_OPTION_LEVEL_2, NULL, "0..16",
     "JSON pointers such as /result/status, and the values that the response must have there."},
    {"timeout", CHRONOS_OPTION_DURATION, PER_JOB, NULL, "10ms..24h",
     "Timeout of one attempt, if it is shorter than the timeout of the job."},
    {"connect_timeout", CHRONOS_OPTION_DURATION, PER_JOB | CHRONOS_OPTION_LEVEL_2, "30s", "10ms..24h",
     "Timeout for name lookup, TCP and TLS together."},
    {"follow_redirects", CHRONOS_OPTION_BOOL, PER_JOB, "false", NULL,
     "Follow up to 10 redirects. Another host gets none of the job's headers and credentials."},
    {"tls.ca_file", CHRONOS_OPTION_STRING, PER_JOB, NULL, "1..4095",
     "PEM file with the CA certificates to trust, an absolute path. Default: those of the system."},
    {"tls.skip_verify", CHRONOS_OPTION_BOOL, PER_JOB, "false", NULL, "Accept any certificate. For tests only."},
    {"tls.client_cert", CHRONOS_OPTION_STRING, PER_JOB, NULL, "1..4095",
     "PEM file with the client certificate, an absolute path."},
    {"tls.client_key", CHRONOS_OPTION_STRING, PER_JOB, NULL, "1..4095",
     "PEM file with its key, an absolute path. Default: the file of the certificate."},
    {"max_connections", CHRONOS_OPTION_INT, 0, "256", "1..10000",
     "Maximum number of open connections of this node. Further requests wait. Notifications get extra connections."},
    {"max_connections_per_host", CHRONOS_OPTION_INT, 0, "32", "1..10000",
     "Maximum number of open connections to one host and port, at most half of max_connections."},
    {"proxy", CHRONOS_OPTION_STRING, SECRET, NULL, "0..2048",
     "URL of a proxy for all requests. Proxy variables of the environment have no effect."},
    {"no_proxy", CHRONOS_OPTION_STRING, 0, NULL, "0..4096",
     "Hosts that are reached without the proxy, separated by commas."},
    {"breaker.failures", CHRONOS_OPTION_INT, 0, "10", "0..1000000",
     "Circuit breaker: after this many failed requests in a row to one host and port, attempts fail at once for a cooldown. 0: never."},
    {"breaker.pause", CHRONOS_OPTION_DURATION, 0, "30s", "100ms..10m",
     "Cooldown of the circuit breaker. Then one request probes the host; each failure doubles the cooldown, up to 10m."},
    {"deny_networks", CHRONOS_OPTION_STRING, CHRONOS_OPTION_LIST, NULL, "0..256",
     "Networks that webhooks may not reach, such as \"10.0.0.0/8\", besides link-local and metadata addresses."},
    {"allow_networks", CHRONOS_OPTION_STRING, CHRONOS_OPTION_LIST, NULL, "0..256",
     "Exceptions from denied networks. The longest matching prefix decides."},
};

static const struct chronos_component http_component = {
    .struct_size = sizeof(http_component),
    .kind = CHRONOS_KIND_EXECUTOR,
    .id = "http",
    .summary = "Sends an HTTP request",
    .shorthand = "webhook",
    .options = http_options,
    .n_options = sizeof(http_options) / sizeof(http_options[0]),
    .option_stride = sizeof(http_options[0]),
    .ops = &http_ops,
    .create = http_create,
    .destroy = http_destroy,
    .get_extension = http_get_extension,
    .check = http_check,
};

BUNDLED_PLUGIN("executor_http", &http_component, "compiler " __VERSION__)
