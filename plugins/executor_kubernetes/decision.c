#include "decision.h"

#include <stdio.h>
#include <string.h>

#include "json_build.h"

static const char *const causes[] = {"start_timeout", "second_pod", "refused", "evicted"};

/* The host masks a result, but not a handle. Kubernetes may quote a value of the Secret. */
static const char *storable_message(const struct attempt *attempt)
{
    const cJSON *value;

    cJSON_ArrayForEach(value, json_member(attempt->manifest.secret, "stringData")) {
        if (value->valuestring[0] != '\0' && strstr(attempt->verdict.message, value->valuestring) != NULL) {
            return "the reason was not stored for this node, because it has a value of env";
        }
    }
    return attempt->verdict.message;
}

bool decision_commit(const struct attempt *attempt)
{
    const struct site *site = attempt->site;
    struct handle of_job = attempt->handle;
    char handle[HANDLE_TEXT_SIZE], text[CHRONOS_HANDLE_MAX];

    if (attempt->verdict.outcome != CHRONOS_OUTCOME_FAILED) {
        return false;
    }
    of_job.pod[0] = '\0'; /* the deletion needs none */
    (void)handle_write(&of_job, handle);
    (void)snprintf(text, sizeof(text), "%s\n%.32s\n%.511s", handle, attempt->verdict.cause, storable_message(attempt));
    const struct chronos_bytes bytes = {.data = text, .size = strlen(text)};
    return site->detach->commit(site->host, attempt->token, HANDLE_VERSION_DECIDED, &bytes) == CHRONOS_OK;
}

bool decision_read(struct handle *ret_handle, struct verdict *ret_verdict, uint32_t version,
                   const struct chronos_bytes *bytes)
{
    char text[CHRONOS_HANDLE_MAX] = "", *rest = text;

    *ret_verdict = (struct verdict){.exit_code = -1};
    if (version != HANDLE_VERSION_DECIDED) {
        return handle_read(ret_handle, version, bytes);
    }
    if (bytes->size == 0 || bytes->size >= sizeof(text)) {
        return false;
    }
    memcpy(text, bytes->data, (size_t)bytes->size);
    const char *first = strsep(&rest, "\n"), *cause = strsep(&rest, "\n");
    for (size_t i = 0; rest != NULL && i < sizeof(causes) / sizeof(causes[0]); i++) {
        if (strcmp(cause, causes[i]) == 0) {
            verdict_set(ret_verdict, CHRONOS_OUTCOME_FAILED, causes[i], "%s", rest);
            return handle_read(ret_handle, HANDLE_VERSION, &(struct chronos_bytes){first, strlen(first)});
        }
    }
    return false;
}
