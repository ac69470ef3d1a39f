#include "verdict.h"

#include <stdarg.h>
#include <stdio.h>
#include <time.h>

#include "client/request.h"
#include "json_build.h"
#include "manifest.h"

void verdict_set(struct verdict *verdict, int32_t outcome, const char *cause, const char *format, ...)
{
    va_list arguments;

    verdict->outcome = outcome;
    verdict->cause = cause;
    va_start(arguments, format);
    (void)vsnprintf(verdict->message, sizeof(verdict->message), format, arguments);
    va_end(arguments);
}

bool verdict_is(const struct verdict *verdict, const char *cause)
{
    return verdict->cause != NULL && strcmp(verdict->cause, cause) == 0;
}

int64_t timestamp_ms(const char *text)
{
    struct tm parts = {0};

    return strptime(text, "%Y-%m-%dT%H:%M:%S", &parts) != NULL ? (int64_t)timegm(&parts) * 1000 : 0;
}

static bool says(const cJSON *object, const char *path, const char *text)
{
    return strcmp(json_text_at(object, path), text) == 0;
}

static bool has_text(const cJSON *object, const char *path)
{
    return !says(object, path, "");
}

static int32_t number_at(const cJSON *object, const char *path, int32_t otherwise)
{
    const cJSON *number = json_at(object, path);

    return cJSON_IsNumber(number) ? number->valueint : otherwise;
}

static const cJSON *condition(const cJSON *object, const char *type, const char *status)
{
    const cJSON *found = json_find(json_at(object, "status.conditions"), "type", type);

    return says(found, "status", status) ? found : NULL;
}

/* Kubernetes explains with a `reason` and a `message`, and either may be missing. */
static void explain(struct verdict *verdict, int32_t outcome, const char *cause, const char *what, const cJSON *source)
{
    verdict_set(verdict, outcome, cause, "%s%s%s%s%s", what, has_text(source, "reason") ? ": " : "",
                json_text_at(source, "reason"), has_text(source, "message") ? ": " : "",
                json_text_at(source, "message"));
}

/* --- containers --- */

static const cJSON *status_of(const cJSON *pod, const char *container)
{
    return json_find(json_at(pod, "status.containerStatuses"), "name", container);
}

static const cJSON *end_of(const cJSON *status)
{
    return json_at(status, "state.terminated");
}

/* The kubelet invents an exit code for a container that it cannot find. */
static int32_t exit_code_of(const cJSON *status)
{
    return says(end_of(status), "reason", "ContainerStatusUnknown") ? -1 : number_at(end_of(status), "exitCode", -1);
}

static bool is_sidecar(const cJSON *pod, const cJSON *status)
{
    return says(json_find(json_at(pod, "spec.initContainers"), "name", json_text_at(status, "name")), "restartPolicy",
                "Always");
}

struct tally {
    bool have_all_ended, is_init_running, has_init_failed;
    const cJSON *failed;  /* status of the first container with an exit code above 0 */
    const cJSON *waiting; /* state.waiting with the best reason */
    bool is_any_waiting;
    int64_t last_end_ms;
};

static void note_waiting(struct tally *tally, const cJSON *status)
{
    if (json_at(status, "state.waiting") != NULL &&
        (tally->waiting == NULL || says(tally->waiting, "reason", "PodInitializing"))) {
        tally->waiting = json_at(status, "state.waiting");
    }
}

static void count_inits(struct tally *tally, const cJSON *pod)
{
    const cJSON *status;

    cJSON_ArrayForEach(status, json_at(pod, "status.initContainerStatuses")) {
        note_waiting(tally, status);
        if (is_sidecar(pod, status)) {
            continue;
        }
        tally->is_init_running |= json_at(status, "state.running") != NULL;
        if (tally->failed == NULL && exit_code_of(status) > 0) {
            tally->failed = status;
            tally->has_init_failed = true;
        }
    }
}

static struct tally count_containers(const cJSON *pod, const cJSON *containers)
{
    struct tally tally = {.have_all_ended = true};
    const cJSON *name;

    count_inits(&tally, pod);
    cJSON_ArrayForEach(name, containers) {
        const cJSON *status = status_of(pod, name->valuestring);
        const int64_t end_ms = timestamp_ms(json_text_at(end_of(status), "finishedAt"));
        note_waiting(&tally, status);
        tally.have_all_ended &= exit_code_of(status) >= 0;
        tally.is_any_waiting |= end_of(status) == NULL && json_at(status, "state.running") == NULL;
        tally.last_end_ms = end_ms > tally.last_end_ms ? end_ms : tally.last_end_ms;
        if (tally.failed == NULL && exit_code_of(status) > 0) {
            tally.failed = status;
        }
    }
    return tally;
}

static void judge_exit(const struct tally *tally, struct verdict *verdict)
{
    const cJSON *end = end_of(tally->failed);
    const char *name = json_text_at(tally->failed, "name");

    if (tally->failed == NULL) {
        verdict_set(verdict, CHRONOS_OUTCOME_SUCCESS, NULL, "%s", "");
    } else if (says(end, "reason", "OOMKilled")) {
        verdict_set(verdict, CHRONOS_OUTCOME_FAILED, "out_of_memory",
                    "the container \"%s\" ran out of memory (OOMKilled); raise its memory limit", name);
    } else if (says(end, "reason", "StartError") || says(end, "reason", "ContainerCannotRun")) {
        verdict_set(verdict, CHRONOS_OUTCOME_FAILED, "start_failed", "the container \"%s\" could not start: %s", name,
                    json_text_at(end, "message"));
    } else {
        verdict_set(verdict, CHRONOS_OUTCOME_FAILED, tally->has_init_failed ? "init_failed" : NULL,
                    "the %scontainer \"%s\" ended with exit code %d", tally->has_init_failed ? "init " : "", name,
                    (int)exit_code_of(tally->failed));
    }
}

/* --- pods --- */

/* A program may answer SIGTERM with exit code 0, so only an end before the disruption is the program's own. Times have
 * whole seconds. */
static bool has_ended_undisturbed(const cJSON *pod, const struct tally *tally, int64_t grace_ms)
{
    const cJSON *disruption = condition(pod, "DisruptionTarget", "True");
    const int64_t deleted_ms = timestamp_ms(json_text_at(pod, "metadata.deletionTimestamp"));

    if (!tally->have_all_ended || (disruption == NULL && has_text(pod, "status.reason"))) {
        return false;
    }
    if (disruption != NULL) {
        return tally->last_end_ms != 0 &&
               tally->last_end_ms < timestamp_ms(json_text_at(disruption, "lastTransitionTime")) &&
               !has_text(pod, "status.reason");
    }
    return deleted_ms == 0 || (tally->last_end_ms != 0 && tally->last_end_ms < deleted_ms - grace_ms);
}

/* False: nothing has disturbed the pod. */
static bool judge_disruption(const cJSON *pod, struct verdict *verdict)
{
    const cJSON *disruption = condition(pod, "DisruptionTarget", "True"), *status = json_member(pod, "status");
    const bool is_unanswered = says(disruption, "reason", "DeletionByTaintManager") && verdict->exit_code < 0 &&
                               has_text(pod, "status.startTime");

    if (says(disruption, "reason", "DeletionByPodGC") || is_unanswered || says(status, "reason", "NodeLost")) {
        explain(verdict, CHRONOS_OUTCOME_LOST, "node_lost", "the pod's node is gone",
                disruption != NULL ? disruption : status);
    } else if (says(status, "reason", "DeadlineExceeded")) {
        explain(verdict, CHRONOS_OUTCOME_TIMEOUT, NULL, "the pod passed its own deadline", status);
    } else if (has_text(status, "reason") || disruption != NULL) {
        explain(verdict, CHRONOS_OUTCOME_FAILED, "evicted", "the pod was evicted",
                has_text(status, "reason") ? status : disruption);
    } else if (has_text(pod, "metadata.deletionTimestamp")) {
        verdict_set(verdict, CHRONOS_OUTCOME_FAILED, "pod_deleted", "the pod was deleted before it ended");
    } else {
        return false;
    }
    return true;
}

static void judge_wait(const cJSON *pod, const struct tally *tally, struct verdict *verdict)
{
    const char *reason = json_text_at(tally->waiting, "reason");

    if (condition(pod, "PodScheduled", "False") != NULL || !has_text(pod, "spec.nodeName")) {
        explain(verdict, 0, NULL, "no Kubernetes node takes the pod", condition(pod, "PodScheduled", "False"));
    } else if (strstr(reason, "Image") != NULL || strcmp(reason, "RegistryUnavailable") == 0) {
        explain(verdict, 0, NULL, "the image cannot be pulled", tally->waiting);
    } else {
        explain(verdict, 0, NULL, "the pod is starting", tally->waiting);
    }
}

/* The kubelet reports an eviction with the last phase, which can come after the exit code. Other containers can keep
 * that phase from coming. */
static bool awaits_phase(const cJSON *pod, const cJSON *containers, const struct tally *tally)
{
    return tally->failed != NULL &&
           cJSON_GetArraySize(json_at(pod, "spec.containers")) <= cJSON_GetArraySize(containers);
}

static enum pod_state judge_state(const cJSON *pod, const cJSON *containers, const struct tally *tally,
                                  struct pod_view *view)
{
    const bool is_over = says(pod, "status.phase", "Succeeded") || says(pod, "status.phase", "Failed");

    if (has_ended_undisturbed(pod, tally, view->grace_ms)) {
        judge_exit(tally, &view->verdict);
        return is_over || !awaits_phase(pod, containers, tally) ? POD_ENDED : POD_RUNNING;
    }
    if (!is_over && has_text(pod, "metadata.deletionTimestamp")) {
        (void)judge_disruption(pod, &view->verdict);
        return has_text(pod, "spec.nodeName") && !tally->have_all_ended ? POD_DELETING : POD_ENDED;
    }
    if (!is_over) {
        judge_wait(pod, tally, &view->verdict);
        return tally->is_any_waiting && !tally->is_init_running && !tally->has_init_failed ? POD_WAITING : POD_RUNNING;
    }
    if (judge_disruption(pod, &view->verdict)) {
        return POD_ENDED;
    }
    if (tally->failed != NULL || says(pod, "status.phase", "Succeeded")) {
        judge_exit(tally, &view->verdict);
    } else {
        verdict_set(&view->verdict, CHRONOS_OUTCOME_LOST, "node_lost", "the pod's node has lost its container");
    }
    return POD_ENDED;
}

bool has_gate(const cJSON *pod)
{
    return json_find(json_at(pod, "spec.schedulingGates"), "name", GATE_NAME) != NULL;
}

void pod_judge(const cJSON *pod, const cJSON *containers, struct pod_view *ret)
{
    const struct tally tally = count_containers(pod, containers);
    const cJSON *main_status = status_of(pod, containers->child->valuestring);

    *ret = (struct pod_view){
        .verdict.exit_code = exit_code_of(tally.failed != NULL ? tally.failed : main_status),
        .has_init_ended = end_of(cJSON_GetArrayItem(json_at(pod, "status.initContainerStatuses"), 0)) != NULL,
        .is_log_whole = end_of(main_status) != NULL,
        .has_log =
            !tally.has_init_failed && (end_of(main_status) != NULL || json_at(main_status, "state.running") != NULL),
        .has_gate = has_gate(pod),
        .is_untracked = json_find_text(json_at(pod, "metadata.finalizers"), "batch.kubernetes.io/job-tracking") == NULL,
        .grace_ms = (int64_t)number_at(pod, "metadata.deletionGracePeriodSeconds", 0) * 1000,
    };
    if (tally.failed != NULL && tally.failed != main_status) {
        (void)snprintf(ret->failed_container, sizeof(ret->failed_container), "%s", json_text_at(tally.failed, "name"));
    }
    ret->state = judge_state(pod, containers, &tally, ret);
}

void pod_read_outputs(const cJSON *pod, const char *container, struct run_outputs *outputs, struct verdict *verdict)
{
    const char *text = json_text_at(end_of(status_of(pod, container)), "message");
    const int count = cJSON_GetArraySize(json_at(pod, "spec.containers")) +
                      cJSON_GetArraySize(json_at(pod, "spec.initContainers")) +
                      cJSON_GetArraySize(json_at(pod, "spec.ephemeralContainers"));
    const int limit = count > 3 ? POD_TERMINATION_MESSAGES_MAX / count : TERMINATION_MESSAGE_MAX;
    char problem[OUTPUTS_PROBLEM_SIZE];

    if (strlen(text) >= (size_t)limit) {
        (void)snprintf(problem, sizeof(problem), "Kubernetes cuts $CHRONOS_OUTPUTS of this pod at %d bytes; write less",
                       limit);
    } else if (run_outputs_read(outputs, text, strlen(text), problem)) {
        return;
    }
    run_outputs_clear(outputs);
    if (verdict->outcome == CHRONOS_OUTCOME_SUCCESS) {
        verdict_set(verdict, CHRONOS_OUTCOME_FAILED, "bad_outputs", "%s", problem);
    }
}

/* --- Kubernetes Jobs --- */

enum job_state job_judge(const cJSON *job, const char *uid)
{
    const cJSON *failure = condition(job, "Failed", "True");

    failure = failure != NULL ? failure : condition(job, "FailureTarget", "True");
    if (!says(job, "metadata.uid", uid)) {
        return JOB_MISSING;
    }
    if (has_text(job, "metadata.deletionTimestamp")) {
        return JOB_DELETING;
    }
    if (failure != NULL) {
        return says(failure, "reason", "DeadlineExceeded") ? JOB_EXPIRED : JOB_FAILED;
    }
    if (condition(job, "Complete", "True") != NULL || condition(job, "SuccessCriteriaMet", "True") != NULL) {
        return JOB_COMPLETE;
    }
    return json_member(json_at(job, "metadata.labels"), LABEL_SUSPENDED) != NULL ? JOB_SUSPENDED : JOB_ACTIVE;
}

const char *events_newest(const cJSON *list)
{
    const cJSON *event, *newest = NULL;

    cJSON_ArrayForEach(event, json_member(list, "items")) {
        if (strcmp(json_text_at(event, "lastTimestamp"), json_text_at(newest, "lastTimestamp")) >= 0) {
            newest = event;
        }
    }
    return json_text_at(newest, "message");
}

#define OPENSHIFT_REFUSES "unable to validate against any security context constraint"
#define POD_SECURITY_REFUSES "violates PodSecurity"

/* Events have no code for these. If the words change, the attempt ends at start_timeout with the same message. */
bool refusal_is_final(const char *message)
{
    return strstr(message, POD_SECURITY_REFUSES) != NULL || strstr(message, " is invalid: ") != NULL ||
           strstr(message, "denied the request") != NULL || strstr(message, "denied request") != NULL ||
           strstr(message, OPENSHIFT_REFUSES) != NULL;
}

/* A check keeps 239 bytes of the sentence. `text` is: violates PodSecurity "LEVEL": RULE (WHO must set FIELD), ... */
static void explain_pod_security(const char *text, char out[SENTENCE_SIZE])
{
    static const char context[] = "securityContext.";
    const char *rules = strstr(text, "\": "), *separator = ": ";
    const int level_size = rules != NULL && rules - text < 80 ? (int)(rules + 1 - text) : 0;

    if (level_size == 0 || strchr(rules, '(') == NULL) {
        (void)snprintf(out, SENTENCE_SIZE, "the pod %s", text);
        return;
    }
    if (strstr(rules, "runAsUser=0") != NULL) {
        (void)snprintf(out, SENTENCE_SIZE,
                       "the pod %.*s, because it runs as root; set user, or runAsUser in pod_template, to an id above "
                       "0, or use a namespace with a weaker level",
                       level_size, text);
        return;
    }
    size_t size = (size_t)snprintf(out, SENTENCE_SIZE, "the pod %.*s", level_size, text);
    for (const char *at = rules; size + 3 < SENTENCE_SIZE && (at = strchr(at, '(')) != NULL; separator = ", ") {
        const char *end = at + strcspn(at, ")"), *must = strstr(at, " must ");

        size += (size_t)snprintf(out + size, SENTENCE_SIZE - size, "%s", separator);
        for (at = (must != NULL && must < end ? must : at) + 1; at < end && size + 1 < SENTENCE_SIZE;) {
            if (strncmp(at, context, strlen(context)) == 0) {
                at += strlen(context);
            } else {
                out[size++] = *at++;
            }
        }
        out[size] = '\0';
    }
}

/* OpenShift lists all its constraints, so the end of the sentence would hide the one that counts. */
void refusal_explain(const char *noun, const char *message, char out[SENTENCE_SIZE])
{
    const char *list = strstr(message, OPENSHIFT_REFUSES), *user = list != NULL ? strstr(list, "runAsUser") : NULL;

    if (user != NULL) {
        (void)snprintf(out, SENTENCE_SIZE,
                       "OpenShift refused the pod's user; set user or executors.kubernetes.default_user to \"image\", "
                       "or remove runAsUser from pod_template: %.*s%s",
                       (int)strcspn(user, "]"), user, strchr(user, ']') != NULL ? "]" : "");
    } else if (strstr(message, POD_SECURITY_REFUSES) != NULL) {
        explain_pod_security(strstr(message, POD_SECURITY_REFUSES), out);
    } else {
        (void)snprintf(out, SENTENCE_SIZE, "Kubernetes refused the %s: %s", noun, message);
    }
}
