#include "launch.h"

#include "../run_params.h"
#include "cleanup.h"
#include "follow.h"
#include "json_build.h"

enum { CREATION_AFTER_CANCEL_MS = 3000 };

static void create_job(void *arg);
static void create_secret(void *arg);
static void resume_job(void *arg);
static void read_job(void *arg);

static void end_unstarted(void *arg)
{
    struct attempt *attempt = arg;

    if (attempt->handle.uid[0] != '\0') {
        cleanup_delete(attempt->site, &attempt->handle, NULL);
    }
    attempt_set_interrupted(attempt, CHRONOS_OUTCOME_CANCELLED, "");
    attempt_complete(attempt);
}

/* Before RESUME nothing can run, so nothing has to be awaited. */
static void give_up(struct attempt *attempt)
{
    if (attempt->phase == PHASE_RESUME) {
        follow_stop(attempt);
    } else {
        attempt_complete(attempt);
    }
}

static void refuse(struct attempt *attempt, const char *what, const struct answer *answer)
{
    verdict_set(&attempt->verdict, CHRONOS_OUTCOME_FAILED, "refused", "Kubernetes refused to %s: %s", what,
                answer->message);
    give_up(attempt);
}

/* Only the time for which the API server refuses counts, so a server that is away fails no attempt. */
static void wait_for_quota(struct attempt *attempt, void (*step)(void *))
{
    if (attempt->blocked_since_ms == 0) {
        attempt->blocked_since_ms = client_now_ms();
    }
    if (client_now_ms() - attempt->blocked_since_ms < attempt->start_timeout_ms) {
        attempt_repeat(attempt, step);
        return;
    }
    attempt_set_start_timeout(attempt);
    give_up(attempt);
}

/* --- CREATE --- */

static void commit(struct attempt *attempt, const cJSON *job)
{
    struct handle *handle = &attempt->handle;
    const char *uid = json_text_at(job, "metadata.uid");

    if (uid[0] == '\0' || !handle_set(handle, handle->space, handle->name, uid)) {
        verdict_set(&attempt->verdict, CHRONOS_OUTCOME_FAILED, "refused", "the Kubernetes Job has no valid UID");
        attempt_complete(attempt);
        return;
    }
    if (attempt->is_cancelled) {
        end_unstarted(attempt);
        return;
    }
    handle->is_queued = has_gate(json_at(job, "spec.template")); /* another node may have created it */
    attempt->job = job_judge(job, uid);
    attempt_commit(attempt);
}

static void on_existing(struct attempt *attempt, const struct answer *answer)
{
    const char *run = cJSON_GetStringValue(json_member(json_at(answer->json, "metadata.labels"), LABEL_RUN));

    attempt_trouble(attempt, NULL);
    if (!answer_is_ok(answer) && answer->status != 404) {
        refuse(attempt, "show the Kubernetes Job", answer);
    } else if (run != NULL && strcmp(run, attempt->manifest.run_label) == 0 &&
               json_at(answer->json, "metadata.deletionTimestamp") == NULL) {
        commit(attempt, answer->json);
    } else {
        wait_for_quota(attempt, create_job);
    }
}

/* The API server checks the quota before the name, so that refusal can hide an earlier creation, too. */
static void on_created(struct attempt *attempt, const struct answer *answer)
{
    char path[API_PATH_SIZE];

    attempt_trouble(attempt, NULL);
    if (answer_is_ok(answer)) {
        commit(attempt, answer->json);
    } else if (answer->status == 409 || answer_is_about_quota(answer)) {
        attempt_waits(attempt, WAITS_FOR_POD, answer->message);
        handle_path(&attempt->handle, path);
        attempt_ask(attempt, REQUEST_GET, path, NULL, on_existing, create_job);
    } else {
        refuse(attempt, "create the Kubernetes Job", answer);
    }
}

/* Strict: otherwise the API server drops a misspelt field of the template. */
static void create_job(void *arg)
{
    struct attempt *attempt = arg;
    char path[API_PATH_SIZE];

    (void)snprintf(path, sizeof(path), "/apis/batch/v1/namespaces/%s/jobs?fieldValidation=Strict",
                   attempt->handle.space);
    attempt_ask(attempt, REQUEST_POST, path, attempt->manifest.job, on_created, create_job);
}

/* --- RESUME --- */

static void on_resumed(struct attempt *attempt, const struct answer *answer)
{
    const bool is_other_job = answer->status == 404 ||
                              (answer->status == 422 && strstr(answer->message, "metadata.uid") != NULL) ||
                              (answer->status == 409 && strstr(answer->message, "UID") != NULL);

    attempt_trouble(attempt, NULL);
    if (answer_is_ok(answer) || is_other_job) {
        follow_begin(attempt, 0, is_other_job || answer->was_repeated || attempt->handle.is_queued);
    } else if (answer->status == 409) {
        attempt_repeat(attempt, resume_job);
    } else {
        refuse(attempt, "resume the Kubernetes Job", answer);
    }
}

static void resume_job(void *arg)
{
    struct attempt *attempt = arg;
    const int64_t left_ms = attempt->deadline_ms - client_now_ms();
    char *patch = manifest_resume(&attempt->handle, attempt->deadline_ms == 0 ? 0 : left_ms > 0 ? left_ms : 1);
    char path[API_PATH_SIZE];

    handle_path(&attempt->handle, path);
    attempt_ask(attempt, REQUEST_MERGE_PATCH, path, patch, on_resumed, resume_job);
    free(patch);
}

static void on_claimed(struct attempt *attempt, const struct answer *answer)
{
    attempt_trouble(attempt, NULL);
    attempt->is_claimed = answer_is_ok(answer);
    wait_for_quota(attempt, create_secret);
}

/* The wait for a quota can be so long that the sweep of any node would take the Kubernetes Job for an orphan. */
static void claim_job(struct attempt *attempt)
{
    char path[API_PATH_SIZE], patch[UID_SIZE + 128];

    (void)snprintf(patch, sizeof(patch),
                   "{\"metadata\":{\"uid\":\"%s\",\"labels\":{\"" LABEL_SUSPENDED "\":\"waiting\"}}}",
                   attempt->handle.uid);
    handle_path(&attempt->handle, path);
    attempt_ask(attempt, REQUEST_MERGE_PATCH, path, patch, on_claimed, create_secret);
}

static void on_secret(struct attempt *attempt, const struct answer *answer)
{
    attempt_trouble(attempt, NULL);
    if (answer_is_ok(answer) || strcmp(answer->reason, "AlreadyExists") == 0) {
        resume_job(attempt);
    } else if (answer_is_about_quota(answer)) {
        attempt_waits(attempt, WAITS_FOR_POD, answer->message);
        if (attempt->is_claimed) {
            wait_for_quota(attempt, create_secret);
        } else {
            claim_job(attempt);
        }
    } else {
        refuse(attempt, "create the Secret", answer);
    }
}

static void create_secret(void *arg)
{
    struct attempt *attempt = arg;
    char *body = manifest_secret(&attempt->manifest, &attempt->handle);
    char path[API_PATH_SIZE];

    (void)snprintf(path, sizeof(path), "/api/v1/namespaces/%s/secrets", attempt->handle.space);
    attempt_ask(attempt, REQUEST_POST, path, body, on_secret, create_secret);
    text_free_secret(body);
}

static void proceed(struct attempt *attempt, int64_t waited_ms)
{
    if (attempt->job != JOB_SUSPENDED || attempt->is_cancelled) {
        follow_begin(attempt, waited_ms, true);
        return;
    }
    attempt_enter(attempt, PHASE_RESUME);
    (attempt->manifest.secret != NULL ? create_secret : resume_job)(attempt);
}

void launch_committed(struct attempt *attempt)
{
    if (attempt->phase == PHASE_COMMIT) {
        proceed(attempt, 0);
    } else if (attempt->awaits_decision) {
        follow_decided(attempt);
    }
}

/* --- ATTACH --- */

static void on_attached(struct attempt *attempt, const struct answer *answer)
{
    const struct chronos_host *host = attempt->site->host;
    const int64_t resumed_ms = timestamp_ms(json_text_at(answer->json, "status.startTime"));

    if (!answer_is_ok(answer) && answer->status != 404) {
        attempt_trouble(attempt, answer->message);
        attempt_repeat(attempt, read_job);
        return;
    }
    attempt_trouble(attempt, NULL);
    attempt->job = job_judge(answer->json, attempt->handle.uid);
    proceed(attempt, resumed_ms != 0 ? host->ops->now(host, CHRONOS_CLOCK_WALL) / 1000000 - resumed_ms : 0);
}

static void read_job(void *arg)
{
    struct attempt *attempt = arg;
    char path[API_PATH_SIZE];

    handle_path(&attempt->handle, path);
    attempt_ask(attempt, REQUEST_GET, path, NULL, on_attached, read_job);
}

void launch_begin(struct attempt *attempt)
{
    const bool has_job = attempt->handle.uid[0] != '\0';
    char why[CLIENT_WHY_SIZE];

    attempt_begin_quiet(attempt);
    if (attempt->verdict.outcome != 0) {
        follow_decided(attempt);
        return;
    }
    if (!has_job && client_is_misconfigured(attempt->site->client, why)) {
        verdict_set(&attempt->verdict, CHRONOS_OUTCOME_FAILED, "refused", "the node cannot log in to Kubernetes: %s",
                    why);
        attempt_complete(attempt);
        return;
    }
    memcpy(attempt->pod_uid, attempt->handle.pod, sizeof(attempt->pod_uid));
    attempt_enter(attempt, has_job ? PHASE_ATTACH : PHASE_CREATE);
    (has_job ? read_job : create_job)(attempt);
}

/* A creation goes on for a moment, because only its answer tells which Kubernetes Job to delete. */
void launch_cancel(struct attempt *attempt)
{
    if (attempt->is_cancelled) {
        return;
    }
    attempt->is_cancelled = true;
    if (attempt->phase == PHASE_CREATE && attempt->request != NULL) {
        timer_start(attempt->site->client, &attempt->limit_timer, CREATION_AFTER_CANCEL_MS, end_unstarted, attempt);
    } else if (attempt->phase == PHASE_CREATE || attempt->phase == PHASE_COMMIT) {
        end_unstarted(attempt);
    } else if (attempt->phase != PHASE_ATTACH) { /* that first looks whether the pod has a result */
        follow_cancel(attempt);
    }
}
