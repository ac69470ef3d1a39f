#include "follow.h"

#include <stdio.h>
#include <stdlib.h>

#include "decision.h"
#include "gate.h"
#include "json_build.h"
#include "logs.h"

enum { DELETION_MARGIN_MS = 30000 }; /* a living kubelet confirms a deletion this soon after the grace period */

static void check(void *arg);

static bool has_pod(const struct attempt *attempt)
{
    return attempt->pod_uid[0] != '\0';
}

static void check_with_pods(void *arg)
{
    ((struct attempt *)arg)->wants_pods = true;
    check(arg);
}

/* --- limits --- */

static void set_limit(struct attempt *attempt, enum limit limit, int64_t after_ms)
{
    attempt->limit = limit;
    if (limit == LIMIT_NONE) {
        timer_stop(&attempt->limit_timer);
    } else {
        timer_start(attempt->site->client, &attempt->limit_timer, after_ms > 0 ? after_ms : 0, check_with_pods,
                    attempt);
    }
}

static void update_limit(struct attempt *attempt)
{
    const enum pod_state state = attempt->pod.state;

    if (state == POD_DELETING && attempt->limit != LIMIT_DELETION) {
        set_limit(attempt, LIMIT_DELETION, attempt->pod.grace_ms + DELETION_MARGIN_MS);
    } else if (state == POD_WAITING && attempt->limit != LIMIT_START) {
        set_limit(attempt, LIMIT_START, attempt->start_timeout_ms);
    } else if (state == POD_RUNNING || state == POD_ENDED) {
        set_limit(attempt, LIMIT_NONE, 0);
    }
}

static bool has_limit_passed(const struct attempt *attempt)
{
    return attempt->limit != LIMIT_NONE && attempt->limit_timer.link == NULL;
}

/* While the API server was away, the pod could neither start nor be confirmed as deleted. */
static void end_trouble(struct attempt *attempt)
{
    if (attempt->trouble[0] != '\0' && attempt->phase == PHASE_RUN && attempt->limit != LIMIT_NONE) {
        set_limit(
            attempt, attempt->limit,
            attempt->limit == LIMIT_START ? attempt->start_timeout_ms : attempt->pod.grace_ms + DELETION_MARGIN_MS);
    }
    attempt_trouble(attempt, NULL);
}

void follow_trouble(struct attempt *attempt, const char *why)
{
    if (attempt->phase >= PHASE_RUN && why != NULL) {
        attempt_trouble(attempt, why);
    } else if (attempt->phase >= PHASE_RUN) {
        end_trouble(attempt);
    }
}

/* --- STOP --- */

static void delete_job(void *arg);

static void on_deleted(struct attempt *attempt, const struct answer *answer)
{
    end_trouble(attempt);
    if (answer_is_ok(answer) || answer->status == 404 || answer->status == 409) { /* 409: another UID */
        attempt->is_delete_accepted = true;
        attempt_waits(attempt, WAITS_FOR_DELETION, "");
        check(attempt);
    } else {
        attempt_waits(attempt, "Kubernetes refuses to delete the Kubernetes Job", answer->message);
        attempt_repeat(attempt, delete_job);
    }
}

static void delete_job(void *arg)
{
    struct attempt *attempt = arg;
    char *options = manifest_delete(&attempt->handle, NULL);
    char path[API_PATH_SIZE];

    handle_path(&attempt->handle, path);
    attempt_ask(attempt, REQUEST_DELETE, path, options, on_deleted, delete_job);
    free(options);
}

void follow_decided(struct attempt *attempt)
{
    attempt_enter(attempt, PHASE_STOP);
    attempt->awaits_decision = false;
    logs_save(attempt, delete_job);
}

void follow_stop(struct attempt *attempt)
{
    attempt_enter(attempt, PHASE_STOP);
    set_limit(attempt, LIMIT_NONE, 0);
    attempt->awaits_decision = !attempt->is_cancelled && decision_commit(attempt);
    if (!attempt->awaits_decision) {
        follow_decided(attempt);
    }
}

static void stop_as_cancelled(struct attempt *attempt)
{
    attempt_set_interrupted(attempt, CHRONOS_OUTCOME_CANCELLED, "");
    follow_stop(attempt);
}

static void stop_for_second_pod(struct attempt *attempt, const cJSON *pod)
{
    verdict_set(&attempt->verdict, CHRONOS_OUTCOME_FAILED, "second_pod",
                "Kubernetes started the pod %s besides %s, so the work may have been done twice",
                json_text_at(pod, "metadata.name"), attempt->pod_name);
    follow_stop(attempt);
}

static void end_stop(struct attempt *attempt)
{
    attempt->verdict.exit_code = attempt->pod.verdict.exit_code;
    attempt->pod.failed_container[0] = '\0';
    if (!has_pod(attempt) && verdict_is(&attempt->verdict, "second_pod")) {
        logs_mark_lost(attempt, "the pod is gone");
    }
    logs_finish(attempt);
}

void follow_cancel(struct attempt *attempt)
{
    if (attempt->phase == PHASE_LOGS) {
        logs_limit(attempt);
    } else if (attempt->awaits_decision) {
        follow_decided(attempt);
    } else if (attempt->phase == PHASE_RESUME || (attempt->phase == PHASE_RUN && !attempt->wants_pods)) {
        stop_as_cancelled(attempt);
    } /* otherwise the check that is under way may find a result; if not, it stops the attempt */
}

/* --- results --- */

static bool is_job_over(const struct attempt *attempt)
{
    return attempt->job >= JOB_COMPLETE;
}

/* The queue may have resumed the Kubernetes Job again. But a pod that ends for any other reason ends that, too. */
static bool was_job_suspended(const struct attempt *attempt)
{
    return attempt->job == JOB_ACTIVE &&
           (attempt->is_job_suspended ||
            (attempt->handle.is_queued && (attempt->is_pod_gone || attempt->pod.is_untracked)));
}

/* Only the Kubernetes Job tells why a pod was deleted, or how a pod ended that this node has not seen. */
static void judge_by_job(struct attempt *attempt)
{
    struct verdict *verdict = &attempt->verdict;
    /* Kubernetes deletes the pod before it writes the reason, and up to a second early: its start time is rounded down.
     */
    const bool is_late = attempt->deadline_ms != 0 && client_now_ms() + 1000 >= attempt->deadline_ms;

    /* Kubernetes also counts a deleted pod as a success if its program answers SIGTERM with exit code 0. */
    if (attempt->job == JOB_COMPLETE && !verdict_is(verdict, "pod_deleted")) {
        verdict_set(
            verdict, CHRONOS_OUTCOME_LOST, "pod_deleted",
            "the pod ended with exit code 0, but was deleted before Chronos saw whether it had finished its work");
    } else if (attempt->job == JOB_EXPIRED || (is_late && attempt->job == JOB_ACTIVE)) {
        attempt_set_interrupted(attempt, CHRONOS_OUTCOME_TIMEOUT, "Kubernetes ended the pod at the job's timeout");
    } else if (attempt->job >= JOB_DELETING && attempt->is_cancelled) {
        attempt_set_interrupted(attempt, CHRONOS_OUTCOME_CANCELLED, "");
    } else if (attempt->job >= JOB_DELETING) {
        verdict_set(verdict, CHRONOS_OUTCOME_LOST, "job_missing", "the Kubernetes Job %s/%s was deleted",
                    attempt->handle.space, attempt->handle.name);
    } else if (was_job_suspended(attempt)) {
        verdict_set(verdict, CHRONOS_OUTCOME_FAILED, "evicted",
                    "the Kubernetes Job was suspended, which ended its pod; %s",
                    attempt->handle.is_queued ? "its queue has evicted it"
                                              : "if a queue did that, set executors.kubernetes.queue");
    } else {
        verdict_set(verdict, CHRONOS_OUTCOME_FAILED, "pod_deleted",
                    has_pod(attempt) ? "the pod was deleted before it ended"
                                     : "the Kubernetes Job failed, and its pod was deleted");
    }
}

/* The pod's own result, which needs no look at the Kubernetes Job. */
static bool has_own_result(const struct attempt *attempt)
{
    return (attempt->pod.state == POD_ENDED || attempt->is_pod_gone) && attempt->pod.verdict.outcome != 0 &&
           !verdict_is(&attempt->pod.verdict, "pod_deleted");
}

static void finish(struct attempt *attempt)
{
    attempt->verdict = attempt->pod.verdict;
    if (!has_own_result(attempt)) {
        judge_by_job(attempt);
    }
    if (attempt->pod_name[0] == '\0' && (attempt->has_past || attempt->job == JOB_COMPLETE)) {
        logs_mark_lost(attempt, "the pod is gone");
    }
    if (!has_own_result(attempt) && verdict_is(&attempt->verdict, "evicted")) {
        follow_stop(attempt); /* the Kubernetes Job would get another pod, and never end */
    } else {
        logs_finish(attempt);
    }
}

/* --- pods --- */

bool follow_owns(const struct attempt *attempt, const cJSON *pod)
{
    return (attempt->handle.uid[0] != '\0' &&
            json_find(json_at(pod, "metadata.ownerReferences"), "uid", attempt->handle.uid) != NULL) ||
           (has_pod(attempt) && strcmp(attempt->pod_uid, json_text_at(pod, "metadata.uid")) == 0);
}

static bool is_second(const struct attempt *attempt, const cJSON *pod)
{
    return has_pod(attempt) && strcmp(attempt->pod_uid, json_text_at(pod, "metadata.uid")) != 0;
}

/* It never runs: its gate stays. */
static bool is_spare(const struct attempt *attempt, const cJSON *pod)
{
    return has_gate(pod) &&
           (has_pod(attempt) ? is_second(attempt, pod) : json_at(pod, "metadata.deletionTimestamp") != NULL);
}

static void note_pod(struct attempt *attempt, const cJSON *pod)
{
    const cJSON *containers = attempt->manifest.containers;

    if (attempt->pod.state == POD_ENDED) {
        return;
    }
    (void)snprintf(attempt->pod_uid, sizeof(attempt->pod_uid), "%s", json_text_at(pod, "metadata.uid"));
    (void)snprintf(attempt->pod_name, sizeof(attempt->pod_name), "%s", json_text_at(pod, "metadata.name"));
    const struct pod_view before = attempt->pod;
    pod_judge(pod, containers, &attempt->pod);
    /* The order of the events holds even if the clock of the pod's node is behind. */
    if (before.state == POD_DELETING && attempt->pod.verdict.outcome == CHRONOS_OUTCOME_SUCCESS) {
        verdict_set(&attempt->pod.verdict, CHRONOS_OUTCOME_FAILED,
                    verdict_is(&before.verdict, "pod_deleted") ? "pod_deleted" : "evicted", "%s",
                    before.verdict.message);
    }
    if (attempt->pod.verdict.outcome != 0 && attempt->outputs.count > 0) {
        pod_read_outputs(pod, containers->child->valuestring, &attempt->outputs, &attempt->pod.verdict);
    }
    logs_update(attempt);
}

static void note_pod_gone(struct attempt *attempt)
{
    attempt->is_pod_gone = true;
    logs_update(attempt);
}

static bool is_pod_over(const struct attempt *attempt)
{
    return attempt->pod.state == POD_ENDED || attempt->is_pod_gone;
}

static void show_pod(struct attempt *attempt)
{
    const enum pod_state state = attempt->pod.state;

    if (state != POD_NONE) {
        attempt_waits(attempt,
                      state == POD_WAITING    ? attempt->pod.verdict.message
                      : state == POD_DELETING ? WAITS_FOR_DELETION
                                              : "",
                      "");
        update_limit(attempt);
    }
}

void follow_pod(struct attempt *attempt, const cJSON *pod, bool is_deleted)
{
    if (attempt->phase < PHASE_RUN) { /* the event has overtaken the answer to the request */
        attempt->has_missed_event = true;
        return;
    }
    if (is_spare(attempt, pod)) {
        return;
    }
    if (is_second(attempt, pod)) {
        if (attempt->phase != PHASE_STOP && !attempt->is_delete_accepted) {
            stop_for_second_pod(attempt, pod);
        }
        return;
    }
    attempt->is_pod_listed = attempt->has_newer_event = true;
    note_pod(attempt, pod);
    if (is_deleted) {
        note_pod_gone(attempt);
    }
    if (attempt->phase == PHASE_STOP && is_deleted && attempt->is_delete_accepted) {
        attempt->repeats = 0;
        check(attempt);
    } else if (attempt->phase == PHASE_RUN && has_own_result(attempt) && !attempt->has_past) {
        finish(attempt);
    } else if (attempt->phase == PHASE_RUN && (is_pod_over(attempt) || attempt->pod.has_gate)) {
        check_with_pods(attempt);
    } else if (attempt->phase == PHASE_RUN) {
        show_pod(attempt);
    }
}

void follow_pod_unlisted(struct attempt *attempt)
{
    if (attempt->phase == PHASE_RUN && has_pod(attempt)) {
        check_with_pods(attempt);
    }
}

/* --- checks --- */

static bool is_readable(struct attempt *attempt, const struct answer *answer)
{
    if (answer_is_ok(answer) || answer->status == 404) {
        end_trouble(attempt);
        return true;
    }
    attempt_trouble(attempt, answer->message);
    if (attempt->phase == PHASE_RUN && attempt->is_cancelled) {
        stop_as_cancelled(attempt);
    } else {
        attempt_repeat(attempt, check);
    }
    return false;
}

static void wait_for_pod(struct attempt *attempt, const char *what, const char *message)
{
    char refusal[SENTENCE_SIZE];

    attempt_waits(attempt, what, message);
    if (refusal_is_final(message)) {
        refusal_explain("pod", message, refusal);
        verdict_set(&attempt->verdict, CHRONOS_OUTCOME_FAILED, "refused", "%s", refusal);
        follow_stop(attempt);
    } else if (has_limit_passed(attempt)) {
        attempt_set_start_timeout(attempt);
        follow_stop(attempt);
    } else {
        attempt_repeat(attempt, check);
    }
}

/* Without the right to list events, the attempt only lacks the reason. */
static void on_events(struct attempt *attempt, const struct answer *answer)
{
    end_trouble(attempt);
    if (!has_pod(attempt)) {
        wait_for_pod(attempt, WAITS_FOR_POD, events_newest(answer->json));
    }
}

static void read_events(struct attempt *attempt)
{
    char path[API_PATH_SIZE];

    if (attempt->is_job_suspended) {
        wait_for_pod(attempt, WAITS_FOR_QUEUE, "");
        return;
    }
    (void)snprintf(path, sizeof(path),
                   "/api/v1/namespaces/%s/events?fieldSelector=reason%%3DFailedCreate,involvedObject.uid%%3D%s",
                   attempt->handle.space, attempt->handle.uid);
    attempt_ask(attempt, REQUEST_GET, path, NULL, on_events, check);
}

/* In RUN, with a fresh view of the Kubernetes Job and its pods. */
static void conclude(struct attempt *attempt)
{
    attempt->wants_pods = false;
    if (is_pod_over(attempt) || (!has_pod(attempt) && is_job_over(attempt))) {
        finish(attempt);
        return;
    }
    if (attempt->has_past && attempt->pod.has_init_ended) { /* this wait began later than the Kubernetes Job */
        set_limit(attempt, LIMIT_NONE, 0);
    }
    attempt->has_past = false;
    if (attempt->pod.has_gate && !attempt->is_cancelled) {
        gate_pass(attempt);
        return;
    }
    show_pod(attempt);
    if (attempt->is_cancelled) {
        stop_as_cancelled(attempt);
    } else if (!has_pod(attempt)) {
        read_events(attempt);
    } else if (has_limit_passed(attempt) && attempt->limit == LIMIT_START) {
        attempt_set_start_timeout(attempt);
        follow_stop(attempt);
    } else if (has_limit_passed(attempt)) {
        verdict_set(&attempt->verdict, CHRONOS_OUTCOME_LOST, "node_lost",
                    "the pod %s was deleted or evicted, and its node does not answer", attempt->pod_name);
        logs_finish(attempt);
    }
}

/* Returns how many pods of the attempt can still run. `*ret_second` stays as it is without a second one. */
static size_t note_pods(struct attempt *attempt, const cJSON *list, const cJSON **ret_second)
{
    const cJSON *pod;
    size_t count = 0;
    bool is_listed = false;

    cJSON_ArrayForEach(pod, json_member(list, "items")) {
        if (!follow_owns(attempt, pod) || is_spare(attempt, pod)) {
            continue;
        }
        const char *phase = json_text_at(pod, "status.phase");
        count += strcmp(phase, "Succeeded") != 0 && strcmp(phase, "Failed") != 0;
        if (is_second(attempt, pod)) {
            *ret_second = pod;
        } else {
            is_listed = true;
            if (!attempt->has_newer_event) {
                note_pod(attempt, pod);
            }
        }
    }
    if (has_pod(attempt) && !is_listed && attempt->had_pod_at_check) {
        note_pod_gone(attempt);
    }
    return count;
}

static void on_pods(struct attempt *attempt, const struct answer *answer)
{
    const cJSON *second = NULL;

    if (!is_readable(attempt, answer)) {
        return;
    }
    const size_t count = note_pods(attempt, answer->json, &second);
    if (attempt->phase == PHASE_STOP && count > 0) {
        attempt_repeat(attempt, check);
    } else if (attempt->phase == PHASE_STOP) {
        end_stop(attempt);
    } else if (second != NULL) {
        stop_for_second_pod(attempt, second);
    } else {
        conclude(attempt);
    }
}

static void read_pods(struct attempt *attempt)
{
    char path[API_PATH_SIZE];

    (void)snprintf(path, sizeof(path), "/api/v1/namespaces/%s/pods?labelSelector=" LABEL_RUN "%%3D%s",
                   attempt->handle.space, attempt->manifest.run_label);
    attempt->has_newer_event = false;
    attempt->had_pod_at_check = has_pod(attempt);
    attempt_ask(attempt, REQUEST_GET, path, NULL, on_pods, check);
}

/* The pods are read second: a Kubernetes Job that is over or gone gets no further pod. */
static void on_job(struct attempt *attempt, const struct answer *answer)
{
    if (!is_readable(attempt, answer)) {
        return;
    }
    attempt->job = job_judge(answer->json, attempt->handle.uid);
    attempt->is_job_suspended = cJSON_IsTrue(json_at(answer->json, "spec.suspend"));
    if (attempt->phase == PHASE_STOP && attempt->job != JOB_MISSING) {
        attempt_repeat(attempt, check);
    } else if (attempt->wants_pods || is_job_over(attempt)) {
        read_pods(attempt);
    } else if (!has_pod(attempt)) {
        read_events(attempt);
    }
}

static void check(void *arg)
{
    struct attempt *attempt = arg;
    char path[API_PATH_SIZE];

    if (attempt->phase == PHASE_STOP || attempt->wants_pods || !has_pod(attempt)) {
        handle_path(&attempt->handle, path);
        attempt_ask(attempt, REQUEST_GET, path, NULL, on_job, check);
    }
}

void follow_begin(struct attempt *attempt, int64_t waited_ms, bool has_past)
{
    attempt_enter(attempt, PHASE_RUN);
    attempt->has_past = has_past;
    attempt_waits(attempt, WAITS_FOR_POD, "");
    set_limit(attempt, LIMIT_START, attempt->start_timeout_ms - waited_ms);
    if (has_past || attempt->has_missed_event) {
        check_with_pods(attempt);
    } else {
        attempt_repeat(attempt, check);
    }
}
