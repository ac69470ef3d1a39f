#include "node/runner/mail/locate.h"

#include <stdlib.h>

#include "lib/base/array.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "node/runner/host_output_id.h"
#include "node/views/host_runs.h"
#include "state/hosts/read.h"
#include "state/jobs/selection.h"
#include "state/runs/ended.h"

enum { HOST_RUNS_READ_MAX = 2000 }; /* of one run, because the loop reads them */

/* The search for the outputs of one event. */
struct search {
    struct state_view *view;
    enum job_event event;
    struct id execution;
    struct mail_outputs *outputs;
    struct error *err;
};

bool notifier_mails_output(const struct job_spec *notifier)
{
    const bool can_mail = strcmp(notifier->executor, "smtp") == 0 || strcmp(notifier->executor, "shell") == 0;
    return can_mail && (notifier->rules.tells >> EVENT_SUCCESS & 1) != 0;
}

/* Appends an empty output of the event. TOO_MANY: the message has no room for it. */
static enum status add_output(const struct search *search, struct mail_output **ret)
{
    struct mail_outputs *outputs = search->outputs;
    if (outputs->count == MAIL_OUTPUTS_MAX)
        return STATUS_TOO_MANY;
    if (!ARRAY_RESIZE(&outputs->items, outputs->count + 1)) {
        (void)error_no_memory(search->err); /* The analyzer cannot see that it returns an error. */
        return STATUS_NO_MEMORY;
    }

    *ret = &outputs->items[outputs->count++];
    **ret = (struct mail_output){
        .event = search->event, .execution = search->execution, .record = {.limit = ENTRY_SIZE_MAX}};
    return STATUS_OK;
}

static void take_place_of_host(struct mail_output *output, const struct host_run *run)
{
    memcpy(output->node, run->node, sizeof output->node);
    output->stored = host_output_id(&output->execution, run->host);
    output->attempt = run->attempt;
}

/* --- a run on a node or on one host --- */

/* A run that has moved has a row for each of its hosts. */
static bool take_newest_host(void *arg, const struct host_run *run)
{
    struct mail_output *output = arg;
    if (run->attempt > output->attempt)
        take_place_of_host(output, run);
    return true;
}

static enum status locate_single(const struct search *search, bool is_on_host)
{
    struct execution_row run;
    auto_free char *text = NULL;
    TRY(state_get_execution(search->view, &search->execution, &run, search->err));
    TRY(ended_text(&run, ENDED_OUTPUT, &text, search->err));
    const int64_t written = ended_output_bytes(&run);
    if (text == NULL || written <= 0)
        return STATUS_OK;

    struct mail_output *output = NULL;
    TRY(add_output(search, &output));
    buffer_append_string(&output->record, text);
    auto_json cJSON *is_truncated = document_member_parse(run.json, "output_truncated");
    output->is_truncated = cJSON_IsTrue(is_truncated);
    output->written = (uint64_t)written;

    /* The record also differs if it has replaced bytes that are no text. */
    if (!output->is_truncated && output->written == output->record.size)
        return STATUS_OK;
    if (is_on_host)
        return state_walk_host_runs(search->view, &search->execution, 0, take_newest_host, output, search->err);

    ended_node(&run, output->node);
    output->stored = search->execution;
    output->attempt = ended_attempts(&run);
    return STATUS_OK;
}

/* --- a run on all hosts --- */

struct host_search {
    uint32_t groups[MAIL_OUTPUTS_MAX]; /* the number of the group of each of these outputs */
    struct mail_output *outputs;
    size_t count, found, read;
};

/* Gives each output the first host of its group. */
static bool take_first_host(void *arg, const struct host_run *run)
{
    struct host_search *hosts = arg;
    for (size_t i = 0; i < hosts->count && !run->is_packed; i++) {
        struct mail_output *output = &hosts->outputs[i];
        if (hosts->groups[i] != run->group || output->host[0] != '\0')
            continue;

        memcpy(output->host, run->name, sizeof output->host);
        if (output->is_truncated)
            take_place_of_host(output, run);
        hosts->found++;
    }
    return hosts->found < hosts->count && ++hosts->read < HOST_RUNS_READ_MAX;
}

/* NOT_FOUND: the event does not show this group. */
static enum status add_group(const struct search *search, uint32_t number)
{
    struct output_group group;
    TRY(state_get_output_group(search->view, &search->execution, number, &group, search->err));
    const bool is_failure = run_status_is_failure((enum run_status)group.status);
    const bool has_output = group.count > 0 && group.head.size + group.tail.size > 0;
    if (!has_output || is_failure != (search->event == EVENT_FAILED))
        return STATUS_NOT_FOUND;

    struct mail_output *output = NULL;
    TRY(add_output(search, &output));
    output_group_text(&group, &output->record);
    output->is_truncated = group.is_truncated != 0;
    output->written = (uint64_t)group.output_bytes;
    output->host_count = group.count;
    return STATUS_OK;
}

static enum status locate_groups(const struct search *search, int64_t group_count)
{
    struct host_search hosts = {.count = 0};
    const size_t first = search->outputs->count;
    for (uint32_t number = 1; number <= group_count && search->outputs->count < MAIL_OUTPUTS_MAX; number++) {
        const enum status status = add_group(search, number);
        TRY(or_absent(status));
        if (status == STATUS_OK)
            hosts.groups[hosts.count++] = number;
    }
    if (hosts.count == 0)
        return STATUS_OK;

    hosts.outputs = search->outputs->items + first;
    return state_walk_host_runs(search->view, &search->execution, 0, take_first_host, &hosts, search->err);
}

/* --- the events --- */

static enum status locate_run(const struct search *search)
{
    struct rollout_row rollout;
    const enum status status = state_get_rollout(search->view, &search->execution, &rollout, search->err);
    TRY(or_absent(status));
    if (status == STATUS_OK && rollout.is_all)
        return locate_groups(search, rollout.groups);
    return locate_single(search, status == STATUS_OK);
}

static bool is_located(const struct search *search)
{
    for (size_t i = 0; i < search->outputs->count; i++) {
        const struct mail_output *output = &search->outputs->items[i];
        if (output->event == search->event && id_compare(&output->execution, &search->execution) == 0)
            return true;
    }
    return false;
}

/* The output of another notifier can quote messages that this receiver may not see. */
static bool shows_output(const struct job_spec *notifier, const cJSON *event, enum job_event kind)
{
    if (strncmp(json_get_text(event, "job"), NOTIFIER_PREFIX, strlen(NOTIFIER_PREFIX)) == 0)
        return false;
    return kind == EVENT_SUCCESS || (kind == EVENT_FAILED && notifier->rules.tells_output != 0);
}

enum status mail_outputs_locate(struct state_view *view, const struct job_spec *notifier, const cJSON *events,
                                struct mail_outputs *outputs, struct error *err)
{
    const cJSON *event;
    cJSON_ArrayForEach(event, events) {
        struct search search = {
            .view = view, .event = job_event_parse(json_get_text(event, "event")), .outputs = outputs, .err = err};
        const char *run = json_get_text(event, "execution");
        if (!id_parse(EXECUTION_ID_PREFIX, run, strlen(run), &search.execution))
            continue;
        if (!shows_output(notifier, event, search.event) || is_located(&search))
            continue;

        const enum status status = locate_run(&search);
        if (status == STATUS_TOO_MANY)
            break;
        TRY(or_absent(status));
    }
    return STATUS_OK;
}

void mail_outputs_deinit(struct mail_outputs *outputs)
{
    for (size_t i = 0; i < outputs->count; i++)
        buffer_deinit(&outputs->items[i].record);
    free(outputs->items);
    *outputs = (struct mail_outputs){.items = NULL};
}
