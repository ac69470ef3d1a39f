#include "dry_run.h"

#include <stdio.h>
#include <stdlib.h>

#include "json_build.h"

enum { TROUBLES_MAX = 2 }; /* the first one may be a 401, which new credentials cure */

static const struct {
    const char *noun, *group, *collection;
} steps[DRY_STEPS] = {[DRY_JOB] = {"Kubernetes Job", "apis/batch/v1", "jobs"},
                      [DRY_SECRET] = {"Secret", "api/v1", "secrets"},
                      [DRY_POD] = {"pod", "api/v1", "pods"}};

/* Pod Security Admission and OpenShift judge only pods. */
static char *print_pod(const struct manifest *manifest)
{
    cJSON *job = cJSON_Parse(manifest->job), *pod = json_member(json_member(job, "spec"), "template");
    char *text = json_put_text(json_object_in(pod, "metadata"), "name", manifest->name) &&
                         json_put(json_member(pod, "metadata"), "namespace", cJSON_CreateNull())
                     ? cJSON_PrintUnformatted(pod)
                     : NULL;

    cJSON_Delete(job);
    return text;
}

bool dry_run_prepare(struct dry_run *dry, const struct manifest *manifest)
{
    dry->bodies[DRY_JOB] = strdup(manifest->job);
    dry->bodies[DRY_POD] = print_pod(manifest);
    return dry->bodies[DRY_JOB] != NULL && dry->bodies[DRY_POD] != NULL &&
           (manifest->secret == NULL || /* without its values */
            (dry->bodies[DRY_SECRET] = strdup("{\"metadata\":{\"generateName\":\"check-\"}}")) != NULL);
}

void dry_run_deinit(struct dry_run *dry)
{
    for (size_t i = 0; i < DRY_STEPS; i++) {
        free(dry->bodies[i]);
    }
}

static void end(struct dry_run *dry)
{
    request_stop(dry->request);
    timer_stop(&dry->timer);
    (void)sem_post(&dry->is_done);
}

static void ask(struct dry_run *dry);

/* A run waits for a full quota. It needs no right to create pods, so a Role may lack that. */
static void on_answer(void *arg, const struct answer *answer)
{
    struct dry_run *dry = arg;
    const bool is_unknown = dry->step == DRY_POD && strstr(answer->message, "cannot create resource") != NULL;

    dry->request = NULL;
    if (answer_is_ok(answer) || answer_is_about_quota(answer) || is_unknown) {
        dry->step++;
        ask(dry);
    } else {
        refusal_explain(steps[dry->step].noun, answer->message, dry->refusal);
        end(dry);
    }
}

static void on_trouble(void *arg, const char *why)
{
    struct dry_run *dry = arg;

    if (++dry->trouble_count == TROUBLES_MAX) {
        (void)snprintf(dry->refusal, sizeof(dry->refusal), "%s", why);
        end(dry);
    }
}

static void ask(struct dry_run *dry)
{
    char path[API_PATH_SIZE];

    while (dry->step < DRY_STEPS && dry->bodies[dry->step] == NULL) {
        dry->step++;
    }
    if (dry->step == DRY_STEPS) {
        end(dry);
        return;
    }
    (void)snprintf(path, sizeof(path), "/%s/namespaces/%s/%s?dryRun=All&fieldValidation=Strict", steps[dry->step].group,
                   dry->space, steps[dry->step].collection);
    dry->request = request_start(dry->site->client, &(struct request_options){.method = REQUEST_POST,
                                                                              .path = path,
                                                                              .body = dry->bodies[dry->step],
                                                                              .is_urgent = true,
                                                                              .on_answer = on_answer,
                                                                              .on_trouble = on_trouble,
                                                                              .arg = dry});
    if (dry->request == NULL) {
        (void)snprintf(dry->refusal, sizeof(dry->refusal), "no memory to ask the API server");
        end(dry);
    }
}

static void end_unanswered(struct dry_run *dry)
{
    (void)snprintf(dry->refusal, sizeof(dry->refusal),
                   WAITS_FOR_API " within %llds; check the network and the kubeconfig",
                   (long long)(dry->timeout_ms / 1000));
    end(dry);
}

/* The host checks one job after the other, also those that are saved, so the next ones do not wait again. */
static void on_timeout(void *arg)
{
    struct dry_run *dry = arg;

    dry->site->silent_until_ms = client_now_ms() + dry->timeout_ms;
    end_unanswered(dry);
}

void dry_run_begin(struct dry_run *dry, struct site *site)
{
    dry->site = site;
    if (client_now_ms() < site->silent_until_ms) {
        end_unanswered(dry);
        return;
    }
    timer_start(site->client, &dry->timer, dry->timeout_ms, on_timeout, dry);
    ask(dry);
}
