/* Finds a notifier's last delivery in its newest messages. After retention has deleted them, the table `senders` still
 * has the result. A lost or cancelled attempt says nothing about the receiver, so it does not count. */
#include "node/views/messages/last_delivery.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "state/health/senders.h"
#include "state/jobs/selection.h"
#include "state/tables.h"

enum { MESSAGES_READ_MAX = 16 };

struct search {
    struct state_view *view;
    const struct job_row *notifier;
    struct last_delivery *newest;
    struct error *err;
};

/* Finds whether this version of the notifier has the same config as the current version. */
static enum status has_current_config(const struct search *s, uint32_t version, bool *ret)
{
    *ret = version == s->notifier->version;
    if (*ret)
        return STATUS_OK;

    struct job_row old;
    const enum status status = state_get_version_row(s->view, s->notifier->serial, version, &old, s->err);
    if (status)
        return or_absent(status);

    const struct bytes before = document_member(old.document, "config");
    const struct bytes now = document_member(s->notifier->document, "config");
    *ret = before.size == now.size && (now.size == 0 || memcmp(before.data, now.data, now.size) == 0);
    return STATUS_OK;
}

static void keep_if_newer(const cJSON *attempt, struct last_delivery *newest)
{
    const bool has_succeeded = json_has_string(attempt, "outcome", "success");
    const bool has_failed =
        json_has_string(attempt, "outcome", "failed") || json_has_string(attempt, "outcome", "timeout");
    if (!has_succeeded && !has_failed)
        return;

    int64_t completed_ms = 0;
    (void)json_get_time(attempt, "completed_at", &completed_ms); /* each attempt with an outcome has it */
    if (completed_ms <= newest->completed_ms)
        return;

    newest->result = has_succeeded ? LAST_DELIVERY_SUCCEEDED : LAST_DELIVERY_FAILED;
    newest->completed_ms = completed_ms;
    (void)snprintf(newest->error, sizeof newest->error, "%s", json_get_text(attempt, "error"));
}

static enum status read_attempts(const struct search *s, struct bytes json)
{
    auto_json cJSON *message = NULL;
    TRY(document_parse_members(json, (const char *const[]){"job_version", "attempts", NULL}, &message, s->err));

    bool is_current = false;
    TRY(has_current_config(s, (uint32_t)json_get_int(message, "job_version", 0), &is_current));
    if (!is_current)
        return STATUS_OK;

    const cJSON *attempt;
    cJSON_ArrayForEach(attempt, json_get(message, "attempts"))
        keep_if_newer(attempt, s->newest);
    return STATUS_OK;
}

/* Reads the message `id`, and sets `id` to the message before it. NOT_FOUND: the history ends here. */
static enum status read_message(const struct search *s, struct id *id)
{
    struct execution_row ended;
    const enum status status = state_get_execution(s->view, id, &ended, s->err);
    TRY(or_absent(status));
    if (status == STATUS_OK) {
        *id = ended.previous;
        if (ended.completed_ms <= s->newest->completed_ms)
            return STATUS_OK;
        return read_attempts(s, ended.json);
    }

    struct open_run open;
    TRY(state_get_open(s->view, id, &open, s->err));
    *id = open.previous;
    if (open.failures == 0)
        return STATUS_OK;

    auto_buffer struct buffer json = {.limit = ENTRY_SIZE_MAX};
    open_run_json(&open, 0, &json);
    if (json.failed)
        return error_no_memory(s->err);
    return read_attempts(s, buffer_bytes(&json));
}

/* Takes the result from the rows that outlast the messages. */
static enum status read_summary(const struct search *s, const struct job_marks *marks)
{
    bool has_senders = false;
    struct senders_row senders;
    TRY(rows_exist(s->view, KEY(&senders_table, s->notifier->serial), &has_senders, s->err));
    TRY(senders_read(s->view, s->notifier->serial, &senders, s->err));

    /* Below feature level 7, only the time of a success shows which config it had. */
    const bool has_succeeded = marks->last_status == RUN_SUCCESS;
    const bool has_old_success = !has_senders && has_succeeded && marks->success_ms > s->notifier->updated_ms;
    if (senders.failing[0] != '\0' && !has_succeeded)
        s->newest->result = LAST_DELIVERY_FAILED;
    else if (senders.working[0] != '\0' || has_old_success)
        s->newest->result = LAST_DELIVERY_SUCCEEDED;
    return STATUS_OK;
}

enum status last_delivery_read(struct state_view *view, const struct job_row *notifier, struct last_delivery *ret,
                               struct error *err)
{
    *ret = (struct last_delivery){.result = LAST_DELIVERY_NONE};
    const struct search search = {view, notifier, ret, err};
    struct job_marks marks;
    TRY(state_get_marks(view, notifier->serial, &marks, err));

    /* The retry of an older message can be the newest attempt. */
    struct id id = marks.newest;
    enum status status = STATUS_OK;
    for (int i = 0; i < MESSAGES_READ_MAX && status == STATUS_OK; i++)
        status = read_message(&search, &id);
    TRY(or_absent(status));

    if (ret->result != LAST_DELIVERY_NONE)
        return STATUS_OK;
    return read_summary(&search, &marks);
}
