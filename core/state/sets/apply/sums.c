/* Adds up the items of a list; see sums.h. */
#include "state/sets/apply/sums.h"

#include <inttypes.h>
#include <stdio.h>

#include "lib/base/cleanup.h"
#include "lib/base/codec.h"
#include "lib/base/time_order.h"
#include "state/problems/classes.h"
#include "state/rounds/conditions.h"
#include "state/rows/members.h"

enum { PROGRESS_NUMBERS = sizeof(struct sum_progress) / sizeof(int64_t) };

#define SUM_KEY(summary) KEY(&sums_table, &(summary)->round, (summary)->row.fan_out)

/* --- the progress --- */

static enum status load_progress(struct apply *a, const struct step *summary, struct sum_progress *ret)
{
    struct bytes row;
    int64_t numbers[PROGRESS_NUMBERS] = {0};
    const enum status status = apply_get(a, SUM_KEY(summary), &row);
    TRY(or_absent(status));
    for (size_t i = 0; status == STATUS_OK && i < PROGRESS_NUMBERS && i < row.size / sizeof *numbers; i++)
        numbers[i] = (int64_t)load_le64((const char *)row.data + i * sizeof *numbers);

    memcpy(ret, numbers, sizeof *ret);
    return status == STATUS_OK ? apply_delete(a, SUM_KEY(summary)) : STATUS_OK;
}

static enum status save_progress(struct apply *a, const struct sum *sum)
{
    int64_t numbers[PROGRESS_NUMBERS];
    uint8_t encoded[sizeof numbers];
    memcpy(numbers, &sum->progress, sizeof numbers);
    for (size_t i = 0; i < PROGRESS_NUMBERS; i++)
        store_le64(encoded + i * sizeof *numbers, (uint64_t)numbers[i]);

    const struct bytes row = {encoded, sizeof encoded};
    return apply_put(a, SUM_KEY(sum->summary), &row);
}

enum status sum_begin(struct apply *a, struct sum *sum, const struct fan_out_row *list)
{
    for (int i = 0; i < JOB_OUTPUTS_MAX; i++)
        buffer_init(&sum->arrays[i], has_rule(a, RULE_LONG_LISTS) ? LONG_VALUE_MAX : GATHERED_BYTES_MAX - 1);

    struct sum_progress *progress = &sum->progress;
    TRY(load_progress(a, sum->summary, progress));

    const bool is_of_job =
        progress->serial == (int64_t)sum->spec->serial && progress->job_version == sum->spec->version;
    const bool has_arrays = a->now_ms < progress->stamp_ms + LONG_VALUE_KEPT_MS;
    const struct step_row *row = &sum->summary->row;
    if (!is_of_job || !has_arrays || progress->changes != list->changes)
        *progress = (struct sum_progress){.serial = (int64_t)sum->spec->serial,
                                          .job_version = sum->spec->version,
                                          .changes = list->changes,
                                          .entry = (int64_t)a->result->index,
                                          .started_ms = row->started_ms,
                                          .completed_ms = row->completed_ms,
                                          .frequency = row->frequency};
    progress->stamp_ms = a->now_ms;
    return STATUS_OK;
}

void sum_deinit(struct sum *sum)
{
    for (int i = 0; i < JOB_OUTPUTS_MAX; i++)
        buffer_deinit(&sum->arrays[i]);
}

/* --- the arrays --- */

/* One entry can begin sums of one job for several rounds, and again after a change. */
static struct long_value long_array_of(const struct sum *sum, int index)
{
    const struct sum_progress *progress = &sum->progress;
    struct long_value value = {.serial = sum->spec->serial, .size = (uint32_t)progress->stored[index], .is_json = true};
    const uint64_t seed = (uint64_t)progress->changes * JOB_OUTPUTS_MAX + (uint64_t)index;
    store_be64(value.id.bytes, (uint64_t)progress->entry);
    store_be64(value.id.bytes + sizeof(uint64_t), hash64(seed, sum->summary->round.bytes, ID_SIZE));
    return value;
}

/* Moves the new elements of the array into its long value. */
static enum status store_array(struct apply *a, struct sum *sum, int index)
{
    struct buffer *array = &sum->arrays[index];
    int64_t *stored = &sum->progress.stored[index], all = (int64_t)array->size;
    if (array->failed == STATUS_NO_MEMORY)
        return error_no_memory(a->err);

    for (int i = 0; i < JOB_OUTPUTS_MAX; i++)
        all += later(sum->progress.stored[i], 0);
    if (array->failed || *stored + (int64_t)array->size > LONG_VALUE_MAX || all > ALL_LONG_ARRAYS_MAX)
        *stored = ARRAY_TOO_LARGE;

    if (*stored != ARRAY_TOO_LARGE) {
        const struct long_value value = long_array_of(sum, index);
        TRY(long_value_append(a, &value, value.size, buffer_bytes(array)));
        *stored += (int64_t)array->size;
    }
    buffer_clear(array);
    return STATUS_OK;
}

static enum status store_arrays(struct apply *a, struct sum *sum)
{
    const char *name = NULL;
    for (int i = 0; i < JOB_OUTPUTS_MAX && (name = texts_next(sum->spec->rules.outputs, name)) != NULL; i++)
        TRY(store_array(a, sum, i));
    return STATUS_OK;
}

/* --- the result of one item --- */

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

/* list_hide_failures relies on the order of the members. */
static void add_element(struct buffer *array, bool is_first, const struct item_row *item, enum run_status status,
                        const struct value *output)
{
    buffer_append_char(array, is_first ? '[' : ',');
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
    const struct bytes names = sum->spec->rules.outputs;
    const enum run_status status = (enum run_status)end->status;
    const bool takes_failure = status != RUN_SUCCESS && has_rule(a, RULE_OUTPUTS_OF_FAILED_ITEMS);
    struct values_row outputs = {.list = NO_BYTES};
    if ((status == RUN_SUCCESS || takes_failure) && names.size > 0)
        TRY(apply_get_or_zeros(a, KEY(&round_outputs_table, &item->round, sum->summary->serial), &outputs));

    const char *name = NULL;
    for (int i = 0; i < JOB_OUTPUTS_MAX && (name = texts_next(names, name)) != NULL; i++) {
        struct value output;
        const bool has_value = (takes_failure || !outputs.is_of_failure) && values_find(outputs.list, name, &output);
        add_element(&sum->arrays[i], sum->progress.count == 1, item, status, has_value ? &output : NULL);
        sum->progress.lacking[i] += !has_value && step_owes_outputs(end);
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

static enum status add_result(struct apply *a, struct sum *sum, const struct item_row *item)
{
    struct step step;
    struct item_result result = {.share = SHARE_ABSENT};
    const enum status status = load_step(a, &item->round, sum->summary->serial, &step);
    TRY(or_absent(status));
    if (status == STATUS_OK)
        TRY(classify(a, &step, &result));

    /* Also the steps that have succeeded count as skipped, or a total would include a customer who got no bill. */
    if (item->is_left_out && !result.end.is_planned)
        result = (struct item_result){SHARE_DONE, {.status = RUN_SKIPPED, .reason = REASON_USER}};

    struct sum_progress *progress = &sum->progress;
    progress->count++;
    if (progress->counts[result.share]++ == 0)
        progress->ends[result.share] = result.end;
    progress->unplanned += result.end.is_planned;
    progress->blocked += result.share == SHARE_FAILED && result.end.reason == REASON_PARENT;

    if (step.row.started_ms != 0 && (progress->started_ms == 0 || step.row.started_ms < progress->started_ms))
        progress->started_ms = step.row.started_ms;
    progress->completed_ms = later(progress->completed_ms, step.row.completed_ms);
    progress->frequency = later(progress->frequency, step.row.frequency);

    TRY(add_people(a, sum->summary, &step));
    return add_outputs(a, sum, item, &result.end);
}

/* --- what calendars have done to the job and to the jobs above it --- */

static enum status list_jobs_above(struct apply *a, const struct step *summary, struct item_jobs *ret)
{
    struct item_jobs all;
    struct ancestors above;
    TRY(state_list_item_jobs(&a->view, (uint64_t)summary->row.fan_out, &all, a->err));
    TRY(find_ancestors(a, summary->serial, &above));

    *ret = (struct item_jobs){.serials = {summary->serial}, .count = 1};
    for (uint32_t i = 0; i < above.count && ret->count < ITEM_JOBS_MAX; i++)
        if (item_jobs_have(&all, above.serials[i]))
            ret->serials[ret->count++] = above.serials[i];
    return STATUS_OK;
}

static enum status add_calendars(struct apply *a, struct sum *sum, const struct item_jobs *jobs,
                                 const struct item_row *item)
{
    for (uint32_t i = 0; i < jobs->count; i++) {
        struct step step;
        TRY(or_absent(load_step(a, &item->round, jobs->serials[i], &step)));
        if (step.row.end.is_planned && step.row.end.reason != REASON_PARENT)
            sum->progress.left_out_jobs |= INT64_C(1) << i;
        if (step_has_started(&step.row))
            sum->progress.started_jobs |= INT64_C(1) << i;
    }
    return STATUS_OK;
}

/* --- the passes --- */

static bool has_room(const struct apply *a, const struct sum *sum, uint32_t count)
{
    size_t bytes = 0;
    for (int i = 0; i < JOB_OUTPUTS_MAX && sum->arrays[i].size > 0; i++)
        bytes += sum->arrays[i].size;
    return (count < ITEMS_PER_ENTRY && bytes < ITEM_BYTES_PER_ENTRY) || !has_rule(a, RULE_LONG_LISTS);
}

/* Continues the present pass. *ret_has_ended: it has seen all items. */
static enum status walk_items(struct apply *a, struct sum *sum, bool *ret_has_ended)
{
    const struct step *summary = sum->summary;
    struct sum_progress *progress = &sum->progress;
    struct item_jobs jobs = {.count = 0};
    if (progress->pass == PASS_CALENDARS)
        TRY(list_jobs_above(a, summary, &jobs));

    struct rows rows =
        rows_from(&a->view, KEY(&items_table, &summary->round, summary->row.fan_out),
                  KEY(&items_table, &summary->round, summary->row.fan_out, (uint32_t)progress->index), a->err);
    struct item_row item;
    enum status status = STATUS_OK;
    *ret_has_ended = true;
    for (uint32_t count = 0; !status && rows_next(&rows, &item); count++) {
        progress->index = (int64_t)key_number(&rows.key, 2);
        *ret_has_ended = has_room(a, sum, count);
        if (!*ret_has_ended)
            break;
        status = progress->pass == PASS_RESULTS ? add_result(a, sum, &item) : add_calendars(a, sum, &jobs, &item);
    }
    return rows_end(&rows, status);
}

enum status sum_add_items(struct apply *a, struct sum *sum)
{
    struct sum_progress *progress = &sum->progress;
    while (progress->pass < PASS_DONE) {
        bool has_ended = false;
        TRY(walk_items(a, sum, &has_ended));
        if (!has_ended) {
            TRY(store_arrays(a, sum));
            return save_progress(a, sum);
        }

        progress->pass = progress->pass == PASS_RESULTS && progress->unplanned > 0 ? PASS_CALENDARS : PASS_DONE;
        progress->index = 0;
    }
    return STATUS_OK;
}

/* --- the outputs of the summary --- */

/* Stands in for an array that cannot be used, so that its reader fails with `why` and takes no default. */
static void add_marker(struct buffer *outputs, const char *name, const char *why)
{
    values_add(outputs, name, VALUE_TEXT, why);

    struct value marker;
    if (!outputs->failed && values_find(buffer_bytes(outputs), name, &marker))
        values_set_distinct(outputs, &marker, true);
}

static void add_too_large(const struct apply *a, const struct sum *sum, const char *name, struct buffer *outputs)
{
    const bool is_old = !has_rule(a, RULE_LONG_LISTS);
    const char *unit = is_old ? "KiB" : "MiB";
    char why[ERROR_TEXT_SIZE];
    (void)snprintf(why, sizeof why,
                   "the output %s.%s of all items is too large: it must stay below %d %s, and all outputs of the job "
                   "below %d %s; pass large results in files",
                   sum->spec->name, name, is_old ? GATHERED_BYTES_MAX >> 10 : LONG_VALUE_MAX >> 20, unit,
                   is_old ? ALL_GATHERED_BYTES_MAX >> 10 : ALL_LONG_ARRAYS_MAX >> 20, unit);
    add_marker(outputs, name, why);
}

/* Adds an array that is short enough to be an output itself. */
static enum status add_short_array(struct apply *a, const struct sum *sum, const char *name, int index,
                                   struct buffer *outputs)
{
    auto_buffer struct buffer whole = {.limit = GATHERED_BYTES_MAX};
    const struct long_value beginning = long_array_of(sum, index);
    if (beginning.size > 0)
        TRY(state_read_long_value(&a->view, &beginning, 0, beginning.size, &whole, a->err));

    buffer_append(&whole, sum->arrays[index].data, sum->arrays[index].size);
    if (whole.failed)
        return apply_buffer_failed(a, &whole, "an output of all items");
    values_add(outputs, name, VALUE_JSON, whole.data);
    return STATUS_OK;
}

static enum status add_array(struct apply *a, struct sum *sum, const char *name, int index, struct buffer *outputs)
{
    struct buffer *array = &sum->arrays[index];
    const int64_t *stored = &sum->progress.stored[index];
    buffer_append_string(array, sum->progress.count == 0 ? "[]" : "]");
    if (array->failed == STATUS_NO_MEMORY)
        return error_no_memory(a->err);

    const size_t size = (size_t)later(*stored, 0) + array->size;
    const bool is_whole = !array->failed && *stored != ARRAY_TOO_LARGE;
    if (is_whole && size < GATHERED_BYTES_MAX && outputs->size + size <= ALL_GATHERED_BYTES_MAX)
        return add_short_array(a, sum, name, index, outputs);

    if (has_rule(a, RULE_LONG_LISTS))
        TRY(store_array(a, sum, index));
    if (*stored <= 0) {
        add_too_large(a, sum, name, outputs);
        return STATUS_OK;
    }

    char stub[LONG_STUB_SIZE];
    const struct long_value value = long_array_of(sum, index);
    long_value_write_stub(&value, stub);
    values_add(outputs, name, VALUE_TEXT, stub);
    return STATUS_OK;
}

/* Adds the job's output with this index. An item lacks a required one if an edit has added or renamed it since. */
static enum status add_gathered(struct apply *a, struct sum *sum, const char *name, int index, struct buffer *outputs)
{
    const struct job_spec *spec = sum->spec;
    const int64_t lacking = sum->progress.lacking[index];
    bool may_lack = lacking == 0 || !has_rule(a, RULE_GATHERED_OUTPUTS);
    if (!may_lack)
        TRY(state_output_is_optional(&a->view, spec, name, &may_lack, a->err));
    if (may_lack)
        return add_array(a, sum, name, index, outputs);

    char round[ID_TEXT_SIZE], why[2 * ERROR_TEXT_SIZE];
    id_format(EXECUTION_ID_PREFIX, &sum->summary->round, round);
    (void)snprintf(why, sizeof why,
                   "%" PRId64 " of %" PRId64 " items have succeeded without the output %s.%.64s; "
                   "to repeat all items: chronosctl round retry %s --from %s --all",
                   lacking, sum->progress.count, spec->name, name, round, spec->name);
    add_marker(outputs, name, why);
    return STATUS_OK;
}

enum status sum_put_outputs(struct apply *a, struct sum *sum, bool is_whole)
{
    auto_buffer struct buffer outputs = {.limit = ENTRY_SIZE_MAX};
    const char *name = NULL;
    for (int i = 0; is_whole && i < JOB_OUTPUTS_MAX && (name = texts_next(sum->spec->rules.outputs, name)) != NULL; i++)
        TRY(add_gathered(a, sum, name, i, &outputs));
    if (outputs.failed)
        return apply_buffer_failed(a, &outputs, "the outputs of all items");

    const struct step *summary = sum->summary;
    const bool has_failed = outputs.size > 0 && summary->row.end.status != RUN_SUCCESS && !summary->row.end.is_planned;
    return round_put_values(a, &round_outputs_table, &summary->round, summary->serial,
                            &(struct values_row){.list = buffer_bytes(&outputs), .is_of_failure = has_failed});
}
