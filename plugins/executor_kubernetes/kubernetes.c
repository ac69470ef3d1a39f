/* The Kubernetes executor's interface to the host. */
#include <chronos/plugin_log.h>
#include <chronos/secret_reference.h>

#include "../bundled.h"
#include "../run_params.h"
#include "config.h"
#include "decision.h"
#include "engine.h"
#include "options.h"

struct kubernetes {
    struct rules rules;
    struct manifest_options manifests;
    const char *default_user; /* borrowed from the host */
    int64_t start_timeout_ms;
    struct engine *engine;
    struct credentials_source source; /* borrowed from the host */
};

/* --- attempts --- */

static bool has_credentials(const struct kubernetes *kubernetes, char why[CLIENT_WHY_SIZE])
{
    struct credentials credentials;

    if (!credentials_load(&kubernetes->source, &credentials, why, NULL)) {
        return false;
    }
    credentials_deinit(&credentials);
    return true;
}

/* Returns the namespace. NULL: see `err`. */
static const char *admit(const struct kubernetes *kubernetes, const struct chronos_run *run, const cJSON *template,
                         struct chronos_error *err)
{
    const char *team = CHRONOS_HAS(run, struct chronos_run, team) ? run->team : NULL;

    return labels_admit(&kubernetes->manifests.labels, run, err)
               ? rules_admit(&kubernetes->rules, team, run_param_text(run, "namespace"), template_account(template),
                             err)
               : NULL;
}

static bool is_accepted_by_server(const struct kubernetes *kubernetes, const struct chronos_run *run, cJSON *template,
                                  const char *space, struct chronos_error *err)
{
    struct manifest manifest;
    struct dry_run dry = {.space = space, .timeout_ms = (int64_t)(run->timeout_ns / 1000000)};
    const bool fits =
        manifest_init(&manifest, run, template, &kubernetes->manifests) && dry_run_prepare(&dry, &manifest);

    if (fits) {
        engine_dry_run(kubernetes->engine, &dry);
    }
    dry_run_deinit(&dry);
    manifest_deinit(&manifest);
    if (!fits) {
        return plugin_error(err, CHRONOS_NOMEM, 0, "no memory for the Kubernetes Job") == CHRONOS_OK;
    }
    return dry.refusal[0] == '\0' || plugin_error(err, CHRONOS_INVALID, 0, "%s", dry.refusal) == CHRONOS_OK;
}

/* Values of references are not known yet. */
static bool runs_here(const struct kubernetes *kubernetes, const struct chronos_run *run, cJSON *template,
                      struct chronos_error *err)
{
    const char *wanted = run_param_text(run, "namespace"), *space = NULL;
    const bool is_known = (wanted == NULL || !text_has_secret(wanted)) && !text_has_secret(template_account(template));
    char why[CLIENT_WHY_SIZE];

    return (!is_known || (space = admit(kubernetes, run, template, err)) != NULL) &&
           (has_credentials(kubernetes, why) || plugin_error(err, CHRONOS_INVALID, 0, "%s", why) == CHRONOS_OK) &&
           (run->timeout_ns == 0 || space == NULL || !config_is_resolved(run) ||
            is_accepted_by_server(kubernetes, run, template, space, err));
}

/* The lists of this node do not decide for the others, so they count only in a check, whose refusal is a warning. */
static int32_t kubernetes_validate(void *self, const struct chronos_run *run, struct chronos_error *err)
{
    const struct kubernetes *kubernetes = self;
    cJSON *template = config_template(run, kubernetes->default_user, err);
    const bool is_check = run->trigger != NULL && strcmp(run->trigger, "check") == 0;
    const int32_t status =
        template != NULL && (!is_check || runs_here(kubernetes, run, template, err)) ? CHRONOS_OK : err->code;

    cJSON_Delete(template);
    return status;
}

/* `handle->name` "": the attempt is new. `decided` may be NULL. */
static int32_t add_attempt(const struct kubernetes *kubernetes, const struct chronos_run *run, cJSON *template,
                           const struct handle *handle, const struct verdict *decided, struct chronos_error *err)
{
    const char *timeout = run_param_text(run, "start_timeout");
    struct site *site = engine_site(kubernetes->engine);

    if (site->detach == NULL) {
        return plugin_error(err, CHRONOS_INVALID, 0, "this host cannot keep attempts that outlive their node");
    }
    struct attempt *attempt = attempt_new(site, run, template, &kubernetes->manifests,
                                          timeout != NULL ? strtoll(timeout, NULL, 10) : kubernetes->start_timeout_ms);
    if (attempt == NULL) {
        return plugin_error_retryable(err, CHRONOS_NOMEM, 0, "no memory for the Kubernetes Job");
    }
    attempt->handle = *handle;
    if (decided != NULL) {
        attempt->verdict = *decided;
    }
    if (handle->name[0] == '\0') {
        memcpy(attempt->handle.name, attempt->manifest.name, sizeof(attempt->handle.name));
    }
    engine_add(kubernetes->engine, attempt);
    return CHRONOS_OK;
}

static int32_t kubernetes_start(void *self, const struct chronos_run *run, struct chronos_error *err)
{
    const struct kubernetes *kubernetes = self;
    cJSON *template =
        config_check_secrets(run, err) == CHRONOS_OK ? config_template(run, kubernetes->default_user, err) : NULL;
    const char *space = template != NULL ? admit(kubernetes, run, template, err) : NULL;
    int32_t status = CHRONOS_OK;

    if (space != NULL) {
        struct handle handle = {0};
        (void)snprintf(handle.space, sizeof(handle.space), "%s", space);
        status = add_attempt(kubernetes, run, template, &handle, NULL, err);
    } else if (err->code == CHRONOS_INVALID) { /* only a result has a cause */
        struct verdict verdict = {.exit_code = -1};
        verdict_set(&verdict, CHRONOS_OUTCOME_FAILED, "refused", "%s", err->msg);
        site_complete(engine_site(kubernetes->engine), run->run_token, &verdict);
    } else {
        status = err->code;
    }
    cJSON_Delete(template);
    return status;
}

/* The lists of the first node have admitted the attempt. A refusal here would leave its pod running unseen. */
static int32_t kubernetes_attach(void *self, const struct chronos_run *run, uint32_t version,
                                 const struct chronos_bytes *bytes, struct chronos_error *err)
{
    const struct kubernetes *kubernetes = self;
    struct handle handle;
    struct verdict decided;

    if (!decision_read(&handle, &decided, version, bytes)) {
        return plugin_error(err, CHRONOS_INVALID, 0, "this version cannot read the handle of the Kubernetes Job");
    }
    cJSON *template = config_template(run, kubernetes->default_user, err);
    const int32_t status =
        template != NULL ? add_attempt(kubernetes, run, template, &handle, &decided, err) : err->code;
    cJSON_Delete(template);
    return status;
}

static void kubernetes_cancel(void *self, uint64_t run_token, int32_t reason, uint64_t grace_ms)
{
    (void)reason;   /* the host reports it */
    (void)grace_ms; /* the pod has its own grace period */
    engine_post(((struct kubernetes *)self)->engine, run_token, MAIL_CANCEL);
}

static void kubernetes_committed(void *self, uint64_t run_token)
{
    engine_post(((struct kubernetes *)self)->engine, run_token, MAIL_COMMITTED);
}

static void kubernetes_detach(void *self, uint64_t run_token)
{
    engine_post(((struct kubernetes *)self)->engine, run_token, MAIL_DETACH);
}

static void kubernetes_release(void *self, uint32_t version, const struct chronos_bytes *bytes)
{
    struct handle handle;
    struct verdict decided;

    if (decision_read(&handle, &decided, version, bytes)) {
        engine_release(((struct kubernetes *)self)->engine, &handle);
    }
}

/* --- the instance --- */

static struct credentials_source source_of(const struct chronos_host *host)
{
    struct credentials_source source = {0};

    (void)host->ops->config_string(host, "kubeconfig", &source.kubeconfig);
    (void)host->ops->config_string(host, "context", &source.context);
    (void)host->ops->config_int(host, "exec_timeout", &source.exec_timeout_ms);
    return source;
}

/* Call unload_options in every case. */
static bool load_options(struct kubernetes *kubernetes, const struct chronos_host *host, chronos_refuse refuse,
                         void *arg)
{
    char *own = credentials_own_namespace(NULL);
    bool is_valid = rules_load(&kubernetes->rules, host, own, refuse, arg);
    int32_t has_queue = 0;

    free(own);
    is_valid = node_labels_load(&kubernetes->manifests.labels, host, refuse, arg) && is_valid;
    kubernetes->source = source_of(host);
    (void)host->ops->config_bool(host, "queue", &has_queue);
    kubernetes->manifests.has_queue = has_queue != 0;
    (void)host->ops->config_int(host, "default_start_timeout", &kubernetes->start_timeout_ms);
    if (host->ops->config_string(host, "default_user", &kubernetes->default_user) != CHRONOS_OK ||
        !is_user(kubernetes->default_user)) {
        refuse(arg, "default_user", USER_FORM);
        is_valid = false;
    }
    if (kubernetes->source.context != NULL && kubernetes->source.kubeconfig == NULL) {
        refuse(arg, "context", "names a context of kubeconfig, which is not set");
        return false;
    }
    return is_valid;
}

static void unload_options(struct kubernetes *kubernetes)
{
    rules_deinit(&kubernetes->rules);
    node_labels_deinit(&kubernetes->manifests.labels);
}

static void kubernetes_check(const struct chronos_host *host, chronos_refuse refuse, void *arg)
{
    struct kubernetes kubernetes = {.engine = NULL};

    (void)load_options(&kubernetes, host, refuse, arg);
    unload_options(&kubernetes);
}

static void keep_refusal(void *err, const char *option, const char *sentence)
{
    (void)plugin_error(err, CHRONOS_INVALID, 0, "%s: %s", option, sentence);
}

/* The files may come later, so the node starts without them. */
static void warn_of_credentials(const struct chronos_host *host, const struct kubernetes *kubernetes)
{
    char why[CLIENT_WHY_SIZE];

    if (!has_credentials(kubernetes, why)) {
        plugin_log(host, CHRONOS_LOG_WARN, "no run starts until the node can log in to Kubernetes: %s", why);
    }
}

static void warn_of_gap(const void *host, const char *key)
{
    plugin_log(host, CHRONOS_LOG_WARN, "executors.kubernetes.%s is empty, so it allows no job", key);
}

static void kubernetes_destroy(void *self)
{
    struct kubernetes *kubernetes = self;

    if (kubernetes->engine != NULL) {
        engine_stop(kubernetes->engine);
    }
    unload_options(kubernetes);
    free(kubernetes);
}

static int32_t kubernetes_create(const struct chronos_host *host, void **self, struct chronos_error *err)
{
    struct kubernetes *kubernetes = calloc(1, sizeof(*kubernetes));

    if (kubernetes == NULL) {
        return plugin_error(err, CHRONOS_NOMEM, 0, "no memory for the Kubernetes executor");
    }
    if (!load_options(kubernetes, host, keep_refusal, err)) {
        kubernetes_destroy(kubernetes);
        return CHRONOS_INVALID;
    }
    int64_t followed_logs = 0;
    (void)host->ops->config_int(host, "max_followed_logs", &followed_logs);
    warn_of_credentials(host, kubernetes);
    rules_find_gaps(&kubernetes->rules, warn_of_gap, host);
    kubernetes->engine =
        engine_start(host, &kubernetes->source, (unsigned)followed_logs, kubernetes->rules.all_namespaces);
    if (kubernetes->engine == NULL) {
        kubernetes_destroy(kubernetes);
        return plugin_error(err, CHRONOS_NOMEM, 0, "no thread for the Kubernetes executor");
    }
    *self = kubernetes;
    return CHRONOS_OK;
}

static const void *kubernetes_get_extension(void *self, const char *id)
{
    static const struct chronos_detach detach = {.struct_size = sizeof(detach),
                                                 .committed = kubernetes_committed,
                                                 .attach = kubernetes_attach,
                                                 .detach = kubernetes_detach,
                                                 .release = kubernetes_release};

    (void)self; /* all instances have the same ones */
    return strcmp(id, CHRONOS_DETACH) == 0 ? &detach : NULL;
}

static const struct chronos_executor_ops kubernetes_ops = {
    .struct_size = sizeof(kubernetes_ops),
    .validate = kubernetes_validate,
    .start = kubernetes_start,
    .cancel = kubernetes_cancel,
};

static const struct chronos_component kubernetes_component = {
    .struct_size = sizeof(kubernetes_component),
    .kind = CHRONOS_KIND_EXECUTOR,
    KUBERNETES_DESCRIPTION,
    .ops = &kubernetes_ops,
    .create = kubernetes_create,
    .destroy = kubernetes_destroy,
    .get_extension = kubernetes_get_extension,
    .check = kubernetes_check,
};

BUNDLED_PLUGIN("executor_kubernetes", &kubernetes_component, "compiler " __VERSION__)
