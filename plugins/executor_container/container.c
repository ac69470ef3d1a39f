/* The container executor's interface to the host. */
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include <curl/curl.h>

#include <chronos/ext/check.h>
#include <chronos/ext/draft/reattach.h>
#include <chronos/plugin_error.h>
#include <chronos/secret_reference.h>

#include "../bundled.h"
#include "container_job.h"
#include "engine.h"
#include "leftovers.h"
#include "owner.h"
#include "options.h"

static const struct run_kind kind = {
    .name = "container", .copy = container_job_new, .work = container_run, .release = container_job_free};

/* The threads of the runs, and those that look for leftovers of earlier processes. */
struct containers {
    void *threads; /* see run_threads.h */
    const struct chronos_host *host;
    struct leftovers *leftovers;
};

static int32_t container_validate(void *self, const struct chronos_run *run, struct chronos_error *err)
{
    (void)self; /* the check needs no instance */
    return container_job_check(run, err);
}

static int32_t container_start(void *self, const struct chronos_run *run, struct chronos_error *err)
{
    return run_threads_start(((struct containers *)self)->threads, run, err);
}

static void container_cancel(void *self, uint64_t run_token, int32_t reason, uint64_t grace_ms)
{
    run_threads_cancel(((struct containers *)self)->threads, run_token, reason, grace_ms);
}

static pthread_once_t curl_once = PTHREAD_ONCE_INIT;

/* Never undone, because other code in the process may use libcurl, and the plugin's code stays mapped. */
static void init_curl(void)
{
    (void)curl_global_init(CURL_GLOBAL_DEFAULT); /* a failure shows when an engine is asked */
}

static void container_check_settings(const struct chronos_host *host, chronos_refuse refuse, void *arg)
{
    const char *socket = engine_socket(host);

    if (!text_has_secret(socket) && !engine_socket_is_valid(socket)) {
        refuse(arg, "socket", ENGINE_ADDRESS_FORM);
    }
}

static int32_t container_create(const struct chronos_host *host, void **self, struct chronos_error *err)
{
    if (!engine_socket_is_valid(engine_socket(host))) {
        return plugin_error(err, CHRONOS_INVALID, 0, "socket: " ENGINE_ADDRESS_FORM);
    }

    (void)pthread_once(&curl_once, init_curl);
    struct containers *containers = calloc(1, sizeof(*containers));

    if (containers == NULL) {
        return plugin_error(err, CHRONOS_NOMEM, 0, "no memory for the container executor");
    }
    containers->host = host;
    int32_t status = run_threads_new(&kind, host, &containers->threads, err);
    if (status == CHRONOS_OK && !leftovers_start(&containers->leftovers, host, "")) {
        run_threads_free(containers->threads);
        status = plugin_error(err, CHRONOS_NOMEM, 0, "no thread for the container executor");
    }
    if (status != CHRONOS_OK) {
        free(containers);
        return status;
    }
    *self = containers;
    return CHRONOS_OK;
}

static void container_destroy(void *self)
{
    struct containers *containers = self;

    leftovers_free(containers->leftovers);
    run_threads_free(containers->threads);
    free(containers);
}

/* The host has kept the owner of a run that an earlier process of this node did not end. */
static void container_discard(void *self, uint32_t version, const struct chronos_bytes *data)
{
    struct containers *containers = self;
    char owner[OWNER_SIZE] = "";

    if (version == OWNER_FORMAT && data->size > 0 && data->size < sizeof(owner)) {
        memcpy(owner, data->data, (size_t)data->size);
        (void)leftovers_start(&containers->leftovers, containers->host, owner);
    }
}

/* A run is not resumed, because its output in the meantime is lost. */
static int32_t container_reattach(void *self, const struct chronos_run *run, uint32_t version,
                                  const struct chronos_bytes *data, struct chronos_error *err)
{
    (void)run; /* the label of the owner finds its container */
    container_discard(self, version, data);
    return plugin_error(err, CHRONOS_NOTFOUND, 0, "the container is removed");
}

/* validate() only scans the parameters. */
static const void *container_get_extension(void *self, const char *id)
{
    static const struct chronos_reattach reattach = {
        .struct_size = sizeof(reattach), .reattach = container_reattach, .discard = container_discard};
    static const struct chronos_quick_validate quick = {.struct_size = sizeof(quick)};

    (void)self; /* all instances have the same ones */
    if (strcmp(id, CHRONOS_REATTACH) == 0) {
        return &reattach;
    }
    if (strcmp(id, CHRONOS_CHECK) == 0) {
        return CHRONOS_CHECK; /* it needs no table */
    }
    return strcmp(id, CHRONOS_QUICK_VALIDATE) == 0 ? &quick : NULL;
}

static const struct chronos_executor_ops container_ops = {
    .struct_size = sizeof(container_ops),
    .validate = container_validate,
    .start = container_start,
    .cancel = container_cancel,
};

static const struct chronos_component container_component = {
    .struct_size = sizeof(container_component),
    .kind = CHRONOS_KIND_EXECUTOR,
    CONTAINER_DESCRIPTION,
    .ops = &container_ops,
    .create = container_create,
    .destroy = container_destroy,
    .get_extension = container_get_extension,
    .check = container_check_settings,
};

BUNDLED_PLUGIN("executor_container", &container_component, "compiler " __VERSION__)
