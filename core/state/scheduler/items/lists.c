#include "state/scheduler/items/lists.h"

#include "lib/base/cleanup.h"
#include "lib/base/codec.h"
#include "state/rows/members.h"
#include "state/scheduler/scheduler_internal.h"
#include "state/values/list.h"

/* Copies the output that has the list to `ret`, as a list of one value. INVALID: the round lacks it, or
 * it is no list. */
static enum status read_output(struct state_view *view, const struct id *round, const struct job_spec *spec,
                               struct buffer *ret, struct error *err)
{
    const char *use = texts_next(spec->rules.list_output, NULL), *dot = strrchr(use, '.');
    if (dot == NULL)
        return error_set(err, STATUS_INVALID, "\"each\" names no output");

    const struct value_reference reference = {.job = {use, (size_t)(dot - use)}, .name = {dot + 1, strlen(dot + 1)}};
    struct value output;
    uint64_t source = 0;
    const enum status status = state_find_referred_output(view, round, spec->serial, &reference, &source, &output, err);
    if (status == STATUS_NOT_FOUND)
        return error_set(err, STATUS_INVALID, "the round has no list: the output \"%s\" that \"each\" names is missing",
                         dot + 1);
    TRY(status);

    buffer_append(ret, output.name, value_as_list(&output).size);
    if (ret->failed)
        return error_no_memory(err);
    if (list_is_array(&output))
        return STATUS_OK;

    /* Only a program writes lines. In a response, any other value is no list, and may be the text of an error. */
    struct job_spec giver;
    TRY(state_get_spec(view, source, &giver, err));
    if (strcmp(giver.executor, "http") != 0)
        return STATUS_OK;
    return error_set(
        err, STATUS_INVALID,
        "the output \"%s\" of the webhook is not a JSON array; check its response, and its pointer in outputs",
        dot + 1);
}

enum status list_of_round(struct state_view *view, const struct id *round, const struct job_spec *spec,
                          struct buffer *sets, struct error *err)
{
    auto_buffer struct buffer copy = {.limit = ENTRY_SIZE_MAX};
    struct value output = {.name = NULL};
    TRY(read_output(view, round, spec, &copy, err));
    (void)values_next(buffer_bytes(&copy), &output); /* it has this one */

    struct job_row job;
    struct params *params = NULL;
    TRY(state_get_job(view, &spec->id, &job, err));
    TRY(params_of_document(job.document, &params, err));
    const enum status status = list_read_output(params, &output, sets, err);
    params_free(params);
    return status;
}

/* NOT_FOUND: the start expands no list. */
static enum status read_list_of_start(struct state_view *view, const struct event_key *start, struct buffer *sets,
                                      uint32_t *ret_version, struct error *err)
{
    struct row_key key;
    struct event_row event;
    struct job_spec spec;
    (void)key_parse(&events_table, (struct bytes){start->bytes, sizeof start->bytes}, &key); /* any bytes are a key */
    TRY(row_get(view, &key, &event, err));
    TRY(state_get_spec(view, (uint64_t)event.serial, &spec, err));
    *ret_version = spec.version;

    bool fans_out = false;
    TRY(state_step_fans_out(view, &event.round, &spec, &fans_out, err));
    if (!fans_out || event.reason != REASON_NONE || spec.rules.list_output.size == 0)
        return STATUS_NOT_FOUND;
    return list_of_round(view, &event.round, &spec, sets, err);
}

bool list_of_start(struct scheduler *s, const struct event_key *start, struct buffer *out, uint32_t *ret_version)
{
    struct state_view view;
    if (!flight_can_begin(s) || s->config.begin_view == NULL || !s->config.begin_view(s->config.arg, &view))
        return false;

    auto_buffer struct buffer sets = {.limit = JOB_DOCUMENT_MAX};
    struct error err = {.code = STATUS_OK};
    const enum status status = read_list_of_start(&view, start, &sets, ret_version, &err);
    state_view_end(&view);

    const bool is_refused = status == STATUS_INVALID || status == STATUS_TOO_LARGE;
    if (or_absent(status) != STATUS_OK && !is_refused)
        return false;

    put_u8(out, status == STATUS_OK ? LIST_VALID : LIST_REFUSED);
    if (is_refused)
        buffer_append_string(out, err.message);
    else
        buffer_append(out, sets.data, sets.size);
    return out->failed == STATUS_OK;
}
