#include "gate.h"

#include <stdio.h>
#include <string.h>

#include "follow.h"

static void open_gate(void *arg);

static void on_opened(struct attempt *attempt, const struct answer *answer)
{
    attempt_trouble(attempt, NULL);
    if (answer->status == 404 || (answer_is_ok(answer) && !has_gate(answer->json))) {
        follow_begin(attempt, 0, true);
    } else if (answer->status == 409) {
        attempt_repeat(attempt, open_gate);
    } else {
        verdict_set(&attempt->verdict, CHRONOS_OUTCOME_FAILED, "refused",
                    "Kubernetes refused to remove the pod's scheduling gate: %s",
                    answer_is_ok(answer) ? "a webhook keeps it" : answer->message);
        follow_stop(attempt);
    }
}

/* The queue may have gates of its own, which stay. */
static void open_gate(void *arg)
{
    struct attempt *attempt = arg;
    char path[API_PATH_SIZE], patch[UID_SIZE + 128];

    (void)snprintf(path, sizeof(path), "/api/v1/namespaces/%s/pods/%s", attempt->handle.space, attempt->pod_name);
    (void)snprintf(patch, sizeof(patch),
                   "{\"metadata\":{\"uid\":\"%s\"},"
                   "\"spec\":{\"schedulingGates\":[{\"name\":\"" GATE_NAME "\",\"$patch\":\"delete\"}]}}",
                   attempt->handle.pod);
    attempt_ask(attempt, REQUEST_STRATEGIC_PATCH, path, patch, on_opened, open_gate);
}

void gate_pass(struct attempt *attempt)
{
    timer_stop(&attempt->limit_timer);
    if (attempt->handle.pod[0] == '\0') {
        memcpy(attempt->handle.pod, attempt->pod_uid, sizeof(attempt->handle.pod));
        attempt_commit(attempt);
    } else {
        attempt_enter(attempt, PHASE_RESUME);
        open_gate(attempt);
    }
}
