#include "cleanup.h"

#include <stdlib.h>

#include <chronos/plugin_log.h>

#include "json_build.h"

enum { SWEEP_FIRST_MS = 5000, SWEEP_EVERY_MS = 10 * 60 * 1000, SWEEP_SECOND_LOOK_MS = 60000, SWEEP_PAGE_SIZE = 250 };

static void on_deleted(void *arg, const struct answer *answer)
{
    const struct site *site = arg;

    if (!answer_is_ok(answer) && answer->status != 404 && answer->status != 409) {
        plugin_log(site->host, CHRONOS_LOG_WARN, "cannot delete a Kubernetes Job: %s", answer->message);
    }
}

void cleanup_delete(struct site *site, const struct handle *handle, const char *resource_version)
{
    char path[API_PATH_SIZE], *body = manifest_delete(handle, resource_version);
    const struct request_options options = {
        .method = REQUEST_DELETE, .path = path, .body = body, .on_answer = on_deleted, .arg = site};

    handle_path(handle, path);
    if (body == NULL || request_start(site->client, &options) == NULL) {
        plugin_log(site->host, CHRONOS_LOG_WARN, "no memory to delete the Kubernetes Job %s", handle->name);
    }
    free(body);
}

/* The version keeps the deletion from a Kubernetes Job that a node resumes at this moment. */
static void delete_if_orphan(struct sweep *sweep, const cJSON *job)
{
    const struct chronos_host *host = sweep->site->host;
    const int64_t created_ms = timestamp_ms(json_text_at(job, "metadata.creationTimestamp"));
    struct handle handle;

    if (created_ms == 0 || sweep->first_look_ms - created_ms < ORPHAN_AGE_MS ||
        !(cJSON_IsTrue(json_at(job, "spec.suspend")) || has_gate(json_at(job, "spec.template")))) {
        return;
    }
    sweep->has_found = true;
    if (sweep->is_second_look && handle_set(&handle, sweep->current->valuestring, json_text_at(job, "metadata.name"),
                                            json_text_at(job, "metadata.uid"))) {
        plugin_log(host, CHRONOS_LOG_INFO, "deleting the Kubernetes Job %s/%s, which no node has resumed", handle.space,
                   handle.name);
        cleanup_delete(sweep->site, &handle, json_text_at(job, "metadata.resourceVersion"));
    }
}

static void sweep_next(void *arg);

static void on_listed(void *arg, const struct answer *answer)
{
    struct sweep *sweep = arg;
    const cJSON *job;

    sweep->request = NULL;
    if (!answer_is_ok(answer)) {
        plugin_log(sweep->site->host, CHRONOS_LOG_WARN, "cannot list the Kubernetes Jobs of the namespace %s: %s",
                   sweep->current->valuestring, answer->message);
    }
    cJSON_ArrayForEach(job, json_member(answer->json, "items")) {
        delete_if_orphan(sweep, job);
    }
    sweep_next(sweep);
}

/* Reads one page; the following sweeps get the rest. */
static void sweep_next(void *arg)
{
    struct sweep *sweep = arg;
    char path[API_PATH_SIZE];
    const struct request_options options = {.method = REQUEST_GET, .path = path, .on_answer = on_listed, .arg = sweep};

    if (sweep->current == NULL && !sweep->is_second_look) {
        sweep->first_look_ms = sweep->site->host->ops->now(sweep->site->host, CHRONOS_CLOCK_WALL) / 1000000;
    }
    sweep->current = sweep->current != NULL ? sweep->current->next : sweep->namespaces->child;
    if (sweep->current != NULL) {
        (void)snprintf(path, sizeof(path),
                       "/apis/batch/v1/namespaces/%s/jobs?limit=%d&labelSelector=" LABEL_SUSPENDED "%%3Dtrue",
                       sweep->current->valuestring, SWEEP_PAGE_SIZE);
        sweep->request = request_start(sweep->site->client, &options);
    }
    if (sweep->request == NULL) {
        sweep->is_second_look = !sweep->is_second_look && sweep->has_found;
        sweep->has_found = false;
        timer_start(sweep->site->client, &sweep->timer, sweep->is_second_look ? SWEEP_SECOND_LOOK_MS : SWEEP_EVERY_MS,
                    sweep_next, sweep);
    }
}

void sweep_start(struct sweep *sweep, struct site *site, const cJSON *namespaces)
{
    *sweep = (struct sweep){.site = site, .namespaces = namespaces};
    timer_start(site->client, &sweep->timer, SWEEP_FIRST_MS, sweep_next, sweep);
}

void sweep_stop(struct sweep *sweep)
{
    request_stop(sweep->request);
    timer_stop(&sweep->timer);
}
