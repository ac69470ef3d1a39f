/* Opens the summaries of a parent round, and gives them the result and the outputs of their items. A summary succeeds
 * only if each item of the list has done the work of its job, or had nothing to do. */
#include <inttypes.h>
#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/base/time_order.h"
#include "state/problems/apply/news.h"
#include "state/problems/apply/problems_internal.h"
#include "state/problems/classes.h"
#include "state/rounds/conditions.h"
#include "state/rows/members.h"
#include "state/sets/apply/items_internal.h"

enum { ITEMS_READ_PER_LINK = 4 }; /* for the budget */

/* --- opening --- */

enum status summary_load(struct apply *a, const struct step *first, uint64_t serial, struct step *ret)
{
    TRY(or_absent(load_step(a, &first->round, serial, ret)));
    TRY(step_set_waiting(a, ret, false));
    step_reopen(&ret->row);

    struct step_row *row = &ret->row;
    row->scheduled_ms = first->row.scheduled_ms;
    row->origin = first->row.origin;
    row->source = first->row.source;
    row->fan_out = (int64_t)first->serial;
    row->flags = first->row.flags & (serial == first->serial ? ROUND_INHERITED | STEP_IS_COLLECTED : ROUND_INHERITED);
    row->execution = row->newest_run = (struct id){{0}};
    return STATUS_OK;
}

enum status summary_open(struct apply *a, struct step *step)
{
    if (step->row.summary == SUMMARY_OPEN)
        return save_step(a, step);

    step_reopen(&step->row);
    step->row.summary = SUMMARY_OPEN;
    step->row.open++;
    TRY(save_step(a, step));
    return round_count(a, &step->round, 1);
}

enum status summary_close(struct apply *a, struct step *step)
{
    if (step->row.summary != SUMMARY_OPEN)
        return STATUS_OK;

    step->row.summary = SUMMARY_NONE;
    step->row.open--;
    return round_count(a, &step->round, -1);
}

enum status summaries_settle_later(struct apply *a, const struct id *round, uint64_t fan_out)
{
    return add_event(a, &(struct event_row){.kind = EVENT_DEPENDENTS,
                                            .serial = (int64_t)fan_out,
                                            .at_ms = a->wall_ms,
                                            .count = STEP_SUMS_UP,
                                            .round = *round});
}

/* The new result will count as a repair, so the steps that gather are decided again. */
static enum status reopen(struct apply *a, struct step *summary)
{
    summary->row.flags |= ROUND_IS_REPAIR | ROUND_WAITS | ROUND_IS_MANUAL;
    TRY(summary_open(a, summary));

    struct fan_out_row fan_out;
    TRY(apply_need(a, KEY(&fan_outs_table, &summary->round, summary->row.fan_out), &fan_out));
    if (fan_out.counts[RUN_RUNNING] > 0)
        return STATUS_OK;

    TRY(round_count(a, &summary->round, 1));
    return summaries_settle_later(a, &summary->round, (uint64_t)summary->row.fan_out);
}

enum status summary_follow_step(struct apply *a, const struct round *item, const struct step *step)
{
    struct step summary;
    TRY(or_absent(load_step(a, &item->row.parent, step->serial, &summary)));
    if (summary.row.summary != SUMMARY_OF_ITEMS || summary.row.fan_out != item->row.first)
        return STATUS_OK;

    struct item_row row;
    const enum status status = state_find_item(&a->view, item, &row, a->err);
    if (status)
        return or_absent(status);

    /* A job that an edit has moved out of the items gets its next result in the parent. */
    struct job_spec spec;
    struct item_jobs jobs;
    const enum status of_job = load_spec(a, step->serial, &spec);
    TRY(or_absent(of_job));
    TRY(state_list_item_jobs(&a->view, (uint64_t)item->row.first, &jobs, a->err));
    if (of_job == STATUS_OK && !item_jobs_have(&jobs, step->serial))
        return STATUS_OK;

    summary.row.flags |= step->row.flags & ROUND_IS_OLD;
    return reopen(a, &summary);
}

enum status summary_resume(struct apply *a, const struct id *round, uint64_t serial)
{
    struct step summary;
    TRY(or_absent(load_step(a, round, serial, &summary)));
    if (step_has_items(&summary.row))
        return reopen(a, &summary);

    /* An edit has added the job to the items. */
    uint64_t fan_out = 0;
    struct step first;
    TRY(state_find_fan_out(&a->view, serial, &fan_out, a->err));
    if (fan_out == 0)
        return STATUS_OK; /* A further edit has taken it out again. */
    TRY(or_absent(load_step(a, round, fan_out, &first)));
    if (!step_has_items(&first.row))
        return STATUS_OK;

    TRY(summary_load(a, &first, serial, &summary));
    TRY(reopen(a, &summary));
    return problems_cover_list(a, &summary);
}

/* --- the result of one item --- */

/* What the step of an item means for the summary. A later one outweighs an earlier one. */
enum share {
    SHARE_DONE,     /* or it had nothing to do */
    SHARE_FAILED,   /* or a failure has blocked it */
    SHARE_UNWANTED, /* cancelled or skipped, by a person or a setting */
    SHARE_MISSED,   /* skipped, with a problem */
    SHARE_ABSENT,   /* an edit has kept the job from the item */
    SHARE_COUNT
};

struct item_result {
    enum share share;
    struct step_end end; /* a step that a failure has blocked has the status of that failure */
};

static enum status classify(struct apply *a, const struct step *step, struct item_result *ret)
{
    const int status = step_status(&step->row);
    *ret = (struct item_result){SHARE_DONE, step->row.end};
    if (status == RUN_SUCCESS || status == STEP_NOT_PLANNED)
        return STATUS_OK;

    if (ret->end.status == RUN_SUCCESS) /* some hosts lack it */
        ret->end = step_end_of(step->serial, RUN_SKIPPED, (enum reason)ret->end.reason);
    if (ret->end.reason == REASON_PARENT && ret->end.culprit != 0) {
        struct step culprit;
        TRY(or_absent(load_step(a, &step->round, (uint64_t)ret->end.culprit, &culprit)));
        if (run_status_is_failure((enum run_status)culprit.row.end.status))
            ret->end.status = RUN_FAILED;
    }

    if (run_status_is_failure((enum run_status)ret->end.status))
        ret->share = SHARE_FAILED;
    else
        ret->share = work_end_of(&ret->end, false) == WORK_NOT_WANTED ? SHARE_UNWANTED : SHARE_MISSED;
    return STATUS_OK;
}

/* --- the results of all items --- */

struct sum {
    struct step *summary;
    struct bytes names;                    /* texts: the outputs of the job */
    struct buffer arrays[JOB_OUTPUTS_MAX]; /* one for each */
    int64_t lacking[JOB_OUTPUTS_MAX];      /* likewise: the items that have done their work without it */
    int64_t counts[SHARE_COUNT];
    struct step_end ends[SHARE_COUNT]; /* of the first item with this share */
    int64_t count, unplanned, blocked; /* `blocked`: those of SHARE_FAILED that have not run */
};

static void add_element(struct buffer *array, const struct item_row *item, enum run_status status,
                        const struct value *output)
{
    buffer_append_char(array, array->size == 0 ? '[' : ',');
    struct json_writer w = json_writer_on(array);
    json_object_begin(&w);
    json_key(&w, "params");
    values_write_object(&w, item->values);
    json_member_string(&w, "status", run_status_name(status));

    json_key(&w, "value");
    if (output == NULL)
        json_raw(&w, "null", strlen("null"));
    else if (output->kind == VALUE_JSON)
        json_raw(&w, output->text, strlen(output->text));
    else
        json_string(&w, output->text);
    json_object_end(&w);
}

static enum status add_outputs(struct apply *a, struct sum *sum, const struct item_row *item,
                               const struct step_end *end)
{
    const enum run_status status = (enum run_status)end->status;
    struct values_row outputs = {.list = NO_BYTES};
    if (status == RUN_SUCCESS && sum->names.size > 0)
        TRY(apply_get_or_zeros(a, KEY(&round_outputs_table, &item->round, sum->summary->serial), &outputs));

    const char *name = NULL;
    for (int i = 0; i < JOB_OUTPUTS_MAX && (name = texts_next(sum->names, name)) != NULL; i++) {
        struct value output;
        const bool has_value = !outputs.is_of_failure && values_find(outputs.list, name, &output);
        add_element(&sum->arrays[i], item, status, has_value ? &output : NULL);
        sum->lacking[i] += !has_value && step_owes_outputs(end);
    }
    return STATUS_OK;
}

/* The people who have repeated an item count for the approval of the steps that gather it. */
static enum status add_people(struct apply *a, const struct step *summary, const struct step *step)
{
    if ((step->row.flags & ROUND_IS_REPAIR) == 0)
        return STATUS_OK;
    return round_copy_people(a, &summary->round, &step->round);
}

static enum status add_item(struct apply *a, struct sum *sum, const struct item_row *item)
{
    struct step step;
    struct item_result result = {.share = SHARE_ABSENT};
    const enum status status = load_step(a, &item->round, sum->summary->serial, &step);
    TRY(or_absent(status));
    if (status == STATUS_OK)
        TRY(classify(a, &step, &result));

    sum->count++;
    if (sum->counts[result.share]++ == 0)
        sum->ends[result.share] = result.end;
    sum->unplanned += result.end.is_planned;
    sum->blocked += result.share == SHARE_FAILED && result.end.reason == REASON_PARENT;

    struct step_row *row = &sum->summary->row;
    if (step.row.started_ms != 0 && (row->started_ms == 0 || step.row.started_ms < row->started_ms))
        row->started_ms = step.row.started_ms;
    row->completed_ms = later(row->completed_ms, step.row.completed_ms);
    row->frequency = later(row->frequency, step.row.frequency);

    TRY(add_people(a, sum->summary, &step));
    return add_outputs(a, sum, item, &result.end);
}

static enum status add_items(struct apply *a, struct sum *sum)
{
    struct rows rows = apply_rows(a, KEY(&items_table, &sum->summary->round, sum->summary->row.fan_out));
    struct item_row item;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &item))
        status = add_item(a, sum, &item);
    return rows_end(&rows, status);
}

/* --- calendars --- */

/* What calendars have done to a job and the jobs above it. A later one outweighs an earlier one. */
enum left_out {
    LEFT_OUT_NOWHERE,
    LEFT_OUT_ALWAYS, /* in each item that has reached such a job */
    LEFT_OUT_PARTLY, /* the job has run in other items, because of an edit */
};

/* Raises *ret by what calendars have done to this one job. */
static enum status add_left_out(struct apply *a, const struct step *summary, uint64_t serial, enum left_out *ret)
{
    struct rows rows = apply_rows(a, KEY(&items_table, &summary->round, summary->row.fan_out));
    struct item_row item;
    bool is_left_out = false, has_run = false;
    enum status status = STATUS_OK;
    while (!status && rows_next_borrowed(&rows, &item)) {
        struct step step;
        status = or_absent(load_step(a, &item.round, serial, &step));
        is_left_out |= step.row.end.is_planned && step.row.end.reason != REASON_PARENT;
        has_run |= step_has_started(&step.row);
    }

    if (is_left_out && *ret != LEFT_OUT_PARTLY)
        *ret = has_run ? LEFT_OUT_PARTLY : LEFT_OUT_ALWAYS;
    return rows_end(&rows, status);
}

static enum status find_left_out(struct apply *a, const struct step *summary, enum left_out *ret)
{
    struct item_jobs jobs;
    struct ancestors above;
    TRY(state_list_item_jobs(&a->view, (uint64_t)summary->row.fan_out, &jobs, a->err));
    TRY(find_ancestors(a, summary->serial, &above));

    TRY(add_left_out(a, summary, summary->serial, ret));
    for (uint32_t i = 0; i < above.count; i++)
        if (item_jobs_have(&jobs, above.serials[i]))
            TRY(add_left_out(a, summary, above.serials[i], ret));
    return STATUS_OK;
}

/* --- settling --- */

/* Decides a summary whose items have all succeeded, or were not planned. */
static enum status decide_without_fault(struct apply *a, const struct sum *sum, int64_t total)
{
    enum left_out left_out = LEFT_OUT_NOWHERE;
    if (sum->unplanned > 0)
        TRY(find_left_out(a, sum->summary, &left_out));

    struct step_row *row = &sum->summary->row;
    if (left_out == LEFT_OUT_PARTLY) {
        row->end = step_end_of(sum->summary->serial, RUN_SKIPPED, REASON_NONE);
        (void)snprintf(row->error, sizeof row->error, "since an edit, a calendar has left out only some of the items");
        return STATUS_OK;
    }

    const bool is_left_out = left_out == LEFT_OUT_ALWAYS && sum->unplanned == total;
    row->end = is_left_out ? sum->ends[SHARE_DONE] : (struct step_end){.status = RUN_SUCCESS};
    row->error[0] = '\0';
    return STATUS_OK;
}

/* Decides a summary in whose items the job has failed, or was blocked by a failure. `skipped`: for other reasons. */
static void decide_with_failures(const struct sum *sum, int64_t skipped, int64_t total)
{
    struct step_row *row = &sum->summary->row;
    const int64_t failed = sum->counts[SHARE_FAILED] - sum->blocked;
    row->end = (struct step_end){.status = RUN_FAILED,
                                 .reason = skipped > 0 ? REASON_PARENT : REASON_NONE,
                                 .culprit = sum->ends[SHARE_FAILED].culprit,
                                 .cause = failed > 0 ? REASON_NONE : REASON_PARENT /* see summary_is_blocked */};

    if (failed > 0)
        (void)snprintf(row->error, sizeof row->error, "%" PRId64 " of %" PRId64 " items failed%s", failed, total,
                       skipped + sum->blocked > 0 ? ", and others were cancelled or skipped" : "");
    else
        (void)snprintf(row->error, sizeof row->error, "an earlier step failed in %" PRId64 " of %" PRId64 " items%s",
                       sum->blocked, total, skipped > 0 ? ", and others were cancelled or skipped" : "");
}

/* Sets the end and the error of the summary. `total`: the length of the list. */
static enum status decide(struct apply *a, const struct sum *sum, int64_t total)
{
    struct step_row *row = &sum->summary->row;
    const int64_t failed = sum->counts[SHARE_FAILED], skipped = sum->counts[SHARE_UNWANTED] + sum->counts[SHARE_MISSED];
    if (sum->count < total) {
        row->end = step_end_of(sum->summary->serial, RUN_SKIPPED, REASON_NONE);
        (void)snprintf(row->error, sizeof row->error, "retention has deleted %" PRId64 " of %" PRId64 " items",
                       total - sum->count, total);
    } else if (failed > 0) {
        decide_with_failures(sum, skipped, total);
    } else if (skipped > 0) {
        row->end = sum->ends[sum->counts[SHARE_MISSED] > 0 ? SHARE_MISSED : SHARE_UNWANTED];
        (void)snprintf(row->error, sizeof row->error, "%" PRId64 " of %" PRId64 " items were cancelled or skipped",
                       skipped, total);
    } else {
        return decide_without_fault(a, sum, total);
    }
    return STATUS_OK;
}

/* Stands in for an array that cannot be used, so that its reader fails with `why` and takes no default. */
static void add_marker(struct buffer *outputs, const char *name, const char *why)
{
    values_add(outputs, name, VALUE_TEXT, why);

    struct value marker;
    if (!outputs->failed && values_find(buffer_bytes(outputs), name, &marker))
        values_set_distinct(outputs, &marker, true);
}

static void add_array(struct buffer *outputs, const char *job, const char *name, struct buffer *array)
{
    buffer_append_string(array, array->size == 0 ? "[]" : "]");
    if (!array->failed && outputs->size + array->size <= ALL_GATHERED_BYTES_MAX) {
        values_add(outputs, name, VALUE_JSON, array->data);
        return;
    }

    char why[ERROR_TEXT_SIZE];
    (void)snprintf(why, sizeof why,
                   "the output %s.%s of all items is too large: it must stay below %d KiB, and all outputs of the job "
                   "below %d KiB; pass large results in files",
                   job, name, GATHERED_BYTES_MAX / 1024, ALL_GATHERED_BYTES_MAX / 1024);
    add_marker(outputs, name, why);
}

/* Adds the job's output with this index. An item lacks a required one if an edit has added or renamed it since. */
static enum status add_gathered(struct apply *a, struct sum *sum, const struct job_spec *spec, const char *name,
                                int index, struct buffer *outputs)
{
    bool may_lack = sum->lacking[index] == 0 || !has_rule(a, RULE_GATHERED_OUTPUTS);
    if (!may_lack)
        TRY(state_output_is_optional(&a->view, spec, name, &may_lack, a->err));
    if (may_lack) {
        add_array(outputs, spec->name, name, &sum->arrays[index]);
        return STATUS_OK;
    }

    char round[ID_TEXT_SIZE], why[2 * ERROR_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, &sum->summary->round, round);
    (void)snprintf(why, sizeof why,
                   "%" PRId64 " of %" PRId64 " items have succeeded without the output %s.%.64s; "
                   "to repeat all items: chronosctl round retry %s --from %s --all",
                   sum->lacking[index], sum->count, spec->name, name, round, spec->name);
    add_marker(outputs, name, why);
    return STATUS_OK;
}

/* A list that lacks items gives no outputs. */
static enum status put_outputs(struct apply *a, struct sum *sum, const struct job_spec *spec, bool is_whole)
{
    auto_buffer struct buffer outputs = {.limit = ENTRY_SIZE_MAX};
    const char *name = NULL;
    for (int i = 0; is_whole && i < JOB_OUTPUTS_MAX && (name = texts_next(sum->names, name)) != NULL; i++) {
        TRY(add_gathered(a, sum, spec, name, i, &outputs));
        if (sum->arrays[i].failed == STATUS_NO_MEMORY)
            return error_no_memory(a->err);
    }
    if (outputs.failed)
        return apply_buffer_failed(a, &outputs, "the outputs of all items");

    const struct step *summary = sum->summary;
    const bool has_failed = outputs.size > 0 && summary->row.end.status != RUN_SUCCESS && !summary->row.end.is_planned;
    return round_put_values(a, &round_outputs_table, &summary->round, summary->serial,
                            &(struct values_row){.list = buffer_bytes(&outputs), .is_of_failure = has_failed});
}

static enum status sum_up(struct apply *a, struct sum *sum, const struct job_spec *spec, int64_t total)
{
    struct step *summary = sum->summary;
    TRY(add_items(a, sum));
    if (sum->counts[SHARE_ABSENT] > 0) { /* A skipped run gives the job a problem. */
        TRY(put_outputs(a, sum, spec, false));
        return step_skip_for(a, summary, REASON_PARENT, moved_step_error);
    }

    summary->row.summary = SUMMARY_OF_ITEMS;
    if (summary->row.completed_ms == 0)
        summary->row.completed_ms = a->wall_ms;
    TRY(decide(a, sum, total));
    return put_outputs(a, sum, spec, sum->count == total);
}

static enum status settle(struct apply *a, struct step *summary, int64_t total)
{
    TRY(summary_close(a, summary));
    summary->row.end = (struct step_end){.status = RUN_PENDING};
    summary->row.execution = (struct id){{0}};

    struct job_spec spec;
    enum status status = load_spec(a, summary->serial, &spec);
    if (status == STATUS_NOT_FOUND) { /* The job is deleted. */
        summary->row.summary = SUMMARY_OF_ITEMS;
        summary->row.end = (struct step_end){.status = RUN_SKIPPED, .reason = REASON_PARENT, .is_planned = 1};
        return step_settle_stored(a, summary);
    }
    TRY(status);

    struct sum sum = {.summary = summary, .names = spec.rules.outputs};
    for (int i = 0; i < JOB_OUTPUTS_MAX; i++)
        buffer_init(&sum.arrays[i], GATHERED_BYTES_MAX - 1);
    status = sum_up(a, &sum, &spec, total);
    for (int i = 0; i < JOB_OUTPUTS_MAX; i++)
        buffer_deinit(&sum.arrays[i]);
    TRY(status);

    TRY(news_count_items(a, summary->serial, sum.counts[SHARE_FAILED] - sum.blocked, total));
    return step_settle_stored(a, summary);
}

enum status summaries_settle(struct apply *a, const struct step *first, uint32_t *budget, bool *ret_is_done)
{
    struct fan_out_row fan_out;
    enum status status = apply_get(a, KEY(&fan_outs_table, &first->round, first->serial), &fan_out);
    if (status || fan_out.counts[RUN_RUNNING] > 0)
        return or_absent(status);

    for (uint64_t serial = 0;;) {
        status = round_next_serial(&a->view, &steps_table, &first->round, serial, &serial, a->err);
        if (status)
            return or_absent(status);

        struct step step;
        TRY(need_step(a, &first->round, serial, &step));
        if (step.row.summary != SUMMARY_OPEN || (uint64_t)step.row.fan_out != first->serial)
            continue;

        *ret_is_done = *budget > 0;
        if (!*ret_is_done)
            return STATUS_OK;
        TRY(settle(a, &step, fan_out.total));

        const uint32_t cost = 1 + (uint32_t)(fan_out.total / ITEMS_READ_PER_LINK);
        *budget -= cost < *budget ? cost : *budget;
    }
}
