#include "attempt.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <chronos/host.h>

enum {
    QUIET_MS = 2000,
    PATIENCE_MS = 30000, /* a shorter outage, such as a restart of the API server, alerts nobody */
    REPEAT_FIRST_MS = 1000,
    REPEAT_DOUBLINGS = 3,
    REPEAT_MS_PER_ATTEMPT = 30 /* so that all attempts together repeat at most 33 steps a second */
};

struct attempt *attempt_new(struct site *site, const struct chronos_run *run, cJSON *template,
                            const struct manifest_options *options, int64_t start_timeout_ms)
{
    struct attempt *attempt = calloc(1, sizeof(*attempt));

    if (attempt == NULL) {
        return NULL;
    }
    if (!manifest_init(&attempt->manifest, run, template, options) || !run_outputs_init(&attempt->outputs, run)) {
        attempt_free(attempt);
        return NULL;
    }
    attempt->site = site;
    attempt->token = run->run_token;
    attempt->verdict.exit_code = attempt->pod.verdict.exit_code = -1;
    attempt->start_timeout_ms = start_timeout_ms;
    attempt->deadline_ms = run->timeout_ns != 0 ? client_now_ms() + (int64_t)(run->timeout_ns / 1000000) : 0;
    return attempt;
}

static void stop_step(struct attempt *attempt)
{
    request_stop(attempt->request);
    attempt->request = NULL;
    timer_stop(&attempt->step_timer);
}

void attempt_free(struct attempt *attempt)
{
    if (attempt->site != NULL) {
        attempt->site->forget(attempt);
    }
    stop_step(attempt);
    timer_stop(&attempt->limit_timer);
    timer_stop(&attempt->quiet_timer);
    timer_stop(&attempt->patience_timer);
    pod_log_stop(attempt->log);
    manifest_deinit(&attempt->manifest);
    run_outputs_deinit(&attempt->outputs);
    free(attempt);
}

static struct chronos_result result_of(const struct verdict *verdict)
{
    const bool is_final = verdict_is(verdict, "refused") || verdict_is(verdict, "second_pod");

    return (struct chronos_result){.struct_size = sizeof(struct chronos_result),
                                   .outcome = verdict->outcome,
                                   .exit_code = verdict->exit_code,
                                   .retry = is_final ? CHRONOS_RETRY_NO : CHRONOS_RETRY_BY_OUTCOME,
                                   .message = verdict->message[0] != '\0' ? verdict->message : NULL,
                                   .cause = verdict->cause};
}

void site_complete(const struct site *site, uint64_t token, const struct verdict *verdict)
{
    const struct chronos_result result = result_of(verdict);

    (void)site->host->ops->complete(site->host, token, &result);
}

void attempt_complete(struct attempt *attempt)
{
    const struct chronos_host *host = attempt->site->host;
    struct chronos_result result = result_of(&attempt->verdict);

    result.flags = attempt->is_output_lost ? CHRONOS_RESULT_OUTPUT_LOST : 0;
    run_outputs_give(&attempt->outputs, &result);
    (void)host->ops->complete(host, attempt->token, &result);
    attempt_free(attempt);
}

void attempt_enter(struct attempt *attempt, enum phase phase)
{
    stop_step(attempt);
    attempt->phase = phase;
    attempt->repeats = 0;
}

void attempt_commit(struct attempt *attempt)
{
    const struct site *site = attempt->site;
    char text[HANDLE_TEXT_SIZE];
    const uint32_t version = handle_write(&attempt->handle, text);
    const struct chronos_bytes bytes = {.data = text, .size = strlen(text)};

    attempt_enter(attempt, PHASE_COMMIT);
    attempt_waits(attempt, "", "");
    if (site->detach->commit(site->host, attempt->token, version, &bytes) != CHRONOS_OK) {
        verdict_set(&attempt->verdict, CHRONOS_OUTCOME_FAILED, NULL, "the node cannot store the Kubernetes Job's UID");
        attempt_complete(attempt);
    }
}

/* --- reasons --- */

static void show(void *arg)
{
    const struct attempt *attempt = arg;
    const char *why = attempt->trouble[0] != '\0' ? attempt->trouble : attempt->reason;
    const bool is_stuck = attempt->trouble[0] != '\0' && attempt->patience_timer.link == NULL;
    char text[sizeof(CHRONOS_WAITS_STUCK) + SENTENCE_SIZE];

    (void)snprintf(text, sizeof(text), "%s%s", is_stuck ? CHRONOS_WAITS_STUCK : "", why);
    if (attempt->quiet_timer.link == NULL) {
        (void)attempt->site->detach->waits(attempt->site->host, attempt->token, text[0] != '\0' ? text : NULL);
    }
}

static void end_quiet(void *arg)
{
    const struct attempt *attempt = arg;

    if (attempt->trouble[0] != '\0' || attempt->reason[0] != '\0') {
        show(arg);
    }
}

void attempt_begin_quiet(struct attempt *attempt)
{
    timer_start(attempt->site->client, &attempt->quiet_timer, QUIET_MS, end_quiet, attempt);
}

static void change(struct attempt *attempt, char text[SENTENCE_SIZE], const char *what, const char *detail)
{
    struct verdict sentence;

    verdict_set(&sentence, 0, NULL, "%s%s%s", what, detail[0] != '\0' ? ": " : "", detail);
    if (strcmp(text, sentence.message) != 0) {
        memcpy(text, sentence.message, strlen(sentence.message) + 1);
        show(attempt);
    }
}

void attempt_waits(struct attempt *attempt, const char *what, const char *detail)
{
    change(attempt, attempt->reason, what, detail);
    if (strcmp(what, WAITS_FOR_DELETION) != 0) {
        memcpy(attempt->last_wait, attempt->reason, sizeof(attempt->last_wait));
    }
}

void attempt_trouble(struct attempt *attempt, const char *why)
{
    if (why == NULL) {
        timer_stop(&attempt->patience_timer);
    } else if (attempt->trouble[0] == '\0') {
        timer_start(attempt->site->client, &attempt->patience_timer, PATIENCE_MS, show, attempt);
    }
    change(attempt, attempt->trouble, why != NULL ? WAITS_FOR_API : "", why != NULL ? why : "");
}

void attempt_set_start_timeout(struct attempt *attempt)
{
    verdict_set(&attempt->verdict, CHRONOS_OUTCOME_FAILED, "start_timeout",
                "the pod did not start within start_timeout (%llds): %s", (long long)(attempt->start_timeout_ms / 1000),
                attempt->reason[0] != '\0' ? attempt->reason : WAITS_FOR_POD);
}

void attempt_set_interrupted(struct attempt *attempt, int32_t outcome, const char *what)
{
    const char *why = attempt->trouble[0] != '\0' ? attempt->trouble : attempt->last_wait;

    if (why[0] == '\0') {
        verdict_set(&attempt->verdict, outcome, NULL, "%s", what);
    } else {
        verdict_set(&attempt->verdict, outcome, NULL, "%s%sit was waiting: %s", what, what[0] != '\0' ? "; " : "", why);
    }
}

/* --- requests --- */

/* Writers of the same quota can also meet a conflict. */
bool answer_is_about_quota(const struct answer *answer)
{
    return strcmp(answer->reason, "Conflict") == 0 ||
           (answer->status == 403 && (strstr(answer->message, "exceeded quota") != NULL ||
                                      strstr(answer->message, "status unknown for quota") != NULL));
}

static void on_trouble(void *arg, const char *why)
{
    attempt_trouble(arg, why);
}

static void on_answer(void *arg, const struct answer *answer)
{
    struct attempt *attempt = arg;

    attempt->request = NULL;
    attempt->on_answer(attempt, answer);
}

void attempt_ask(struct attempt *attempt, enum request_method method, const char *path, const char *body,
                 void (*then)(struct attempt *, const struct answer *), void (*again)(void *))
{
    /* Attempts that have begun go first, so that the first pods of a burst do not wait for the last creation. */
    const struct request_options options = {.method = method,
                                            .path = path,
                                            .body = body,
                                            .is_urgent = attempt->phase == PHASE_RESUME || attempt->phase == PHASE_STOP,
                                            .on_answer = on_answer,
                                            .on_trouble = on_trouble,
                                            .arg = attempt};

    stop_step(attempt);
    attempt->on_answer = then;
    attempt->request = method == REQUEST_GET || body != NULL ? request_start(attempt->site->client, &options) : NULL;
    if (attempt->request == NULL) {
        attempt_repeat(attempt, again);
    }
}

void attempt_repeat(struct attempt *attempt, void (*step)(void *))
{
    const int64_t own_ms = (int64_t)REPEAT_FIRST_MS << attempt->repeats;
    const int64_t shared_ms = (int64_t)attempt->site->attempt_count * REPEAT_MS_PER_ATTEMPT;

    attempt->repeats += attempt->repeats < REPEAT_DOUBLINGS;
    timer_start(attempt->site->client, &attempt->step_timer, own_ms > shared_ms ? own_ms : shared_ms, step, attempt);
}
