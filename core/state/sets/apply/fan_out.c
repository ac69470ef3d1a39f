/* Answers the start of a step with `each`: checks its list, and creates the summaries and the rounds of the items. The
 * leader has read the list, so this parses nothing. */
#include <stdio.h>

#include "lib/base/cleanup.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/new_items/apply_internal.h"
#include "state/problems/apply/idle_lists.h"
#include "state/problems/apply/problems_internal.h"
#include "state/rows/members.h"
#include "state/sets/apply/items_internal.h"

const char moved_step_error[] = "an edit has changed which jobs run for each item since this round began";

/* --- which starts run --- */

/* Notes in the step that its job runs for each item of the job `fan_out`, or with 0 that it does not. The caller saves
 * the step. */
static enum status set_fan_out(struct apply *a, struct step *step, uint64_t fan_out)
{
    step->row.fan_out = (int64_t)fan_out;

    struct round_row round;
    TRY(need_round(a, &step->round, &round));
    if (fan_out == 0 || round.has_summaries)
        return STATUS_OK;

    round.has_summaries = 1;
    round.is_kept = 1;
    return save_round(a, &step->round, &round);
}

/* Whether a parent that runs for each item now has succeeded with a single run in this round. */
static enum status has_parent_without_items(struct apply *a, const struct id *round, uint64_t serial, bool *ret)
{
    enum status status = STATUS_OK;
    for (uint64_t parent = 0; !*ret;) {
        status = next_link(a, &parents_table, serial, parent, &parent);
        if (status)
            break;

        struct step step;
        TRY(or_absent(load_step(a, round, parent, &step)));
        if (step.row.end.status != RUN_SUCCESS || step_has_items(&step.row))
            continue;

        uint64_t fan_out = 0;
        TRY(state_find_fan_out(&a->view, parent, &fan_out, a->err));
        *ret = fan_out != 0;
    }
    return or_absent(status);
}

enum status items_admit_step(struct apply *a, const struct job_spec *spec, const struct id *round, bool *ret_fans_out,
                             bool *ret_is_moved)
{
    struct round_row row;
    TRY(need_round(a, round, &row));
    *ret_fans_out = *ret_is_moved = false;
    if (round_is_item(&row) || !(row.has_summaries || job_ends_items(&spec->rules)))
        return STATUS_OK;

    uint64_t fan_out = 0;
    TRY(state_step_fans_out(&a->view, round, spec, ret_fans_out, a->err));
    if (*ret_fans_out || !job_ends_items(&spec->rules))
        TRY(state_find_fan_out(&a->view, spec->serial, &fan_out, a->err));
    *ret_is_moved = fan_out != 0 && !*ret_fans_out;
    if (spec->rules.gathers)
        TRY(has_parent_without_items(a, round, spec->serial, ret_is_moved));

    struct step step;
    TRY(need_step(a, round, spec->serial, &step));
    if ((uint64_t)step.row.fan_out == fan_out || step.row.summary == SUMMARY_OPEN)
        return STATUS_OK;
    TRY(set_fan_out(a, &step, fan_out));
    return save_step(a, &step);
}

/* --- an earlier list --- */

/* The step was a summary of the earlier list, and its job does not run for each item any more. */
static enum status release_step(struct apply *a, struct step *step)
{
    const bool was_open = step->row.summary == SUMMARY_OPEN;
    TRY(summary_close(a, step));
    step->row.summary = SUMMARY_NONE;
    step->row.fan_out = 0;
    if (!was_open)
        return save_step(a, step);

    step->row.end = (struct step_end){.status = RUN_SKIPPED, .reason = REASON_PARENT, .is_planned = 1};
    return step_settle_stored(a, step);
}

/* Removes the reference to the list from which items were to be created. The caller saves or deletes the row. */
static enum status release_rest(struct apply *a, uint64_t serial, struct fan_out_row *row)
{
    const struct long_value list = {.serial = serial, .id = row->rest.list};
    const bool has_rest = row->rest.list_size > 0;
    row->rest = (struct unmade_items){.index = 0};
    return has_rest ? long_value_count(a, &list, -1) : STATUS_OK;
}

/* Forgets the list that the step had in this round. Its items go on without effect on the round. */
static enum status drop_list(struct apply *a, const struct step *first, const struct item_jobs *jobs)
{
    const struct row_key *key = KEY(&fan_outs_table, &first->round, first->serial);
    struct fan_out_row fan_out;
    TRY(apply_get_or_zeros(a, key, &fan_out));
    TRY(apply_delete_all(a, KEY(&items_table, &first->round, first->serial)));
    TRY(apply_drop(a, KEY(&sums_table, &first->round, first->serial)));
    TRY(release_rest(a, first->serial, &fan_out));
    TRY(apply_drop(a, key));
    if (fan_out.counts[RUN_RUNNING] > 0)
        TRY(round_count(a, &first->round, -1));

    for (uint64_t serial = 0;;) {
        const enum status status = round_next_serial(&a->view, &steps_table, &first->round, serial, &serial, a->err);
        if (status)
            return or_absent(status);

        struct step step;
        TRY(need_step(a, &first->round, serial, &step));
        if ((uint64_t)step.row.fan_out != first->serial)
            continue;
        if (fan_out.deleted > 0)
            TRY(apply_drop(a, KEY(&deleted_items_table, &first->round, serial)));
        if (!item_jobs_have(jobs, serial))
            TRY(release_step(a, &step));
    }
}

/* --- the list --- */

/* Finds the parameters that the step would get without an item, and stores them in its row. */
static enum status find_inherited(struct apply *a, struct fan_out *fan_out)
{
    const struct step *step = &fan_out->step;
    struct open_run probe = {.trigger = TRIGGER_DEPENDENCY, .serial = step->serial, .extras = {.round = step->round}};
    TRY(run_fill_params(a, fan_out->spec, step, &probe));
    return apply_keep(a, fan_out->inherited, probe.extras.params);
}

static const char *find_missing_param(const struct fan_out *fan_out, struct bytes values)
{
    struct value ignored;
    for (const char *name = NULL; (name = texts_next(fan_out->spec->rules.param_names, name)) != NULL;)
        if (!values_find(values, name, &ignored) && !values_find(buffer_bytes(fan_out->inherited), name, &ignored))
            return name;
    return NULL;
}

static void refuse_for_param(const struct apply *a, uint32_t number, struct bytes values, const char *missing,
                             char ret_refusal[ERROR_TEXT_SIZE])
{
    char others[ITEM_NAME_SIZE] = "";
    if (has_rule(a, RULE_LONG_LISTS))
        values_describe(values, false, others, sizeof others);

    const bool is_named = others[0] != '\0';
    (void)snprintf(ret_refusal, ERROR_TEXT_SIZE, "item %u of the list%s%s%s has no value for the parameter \"%s\"",
                   number, is_named ? " (" : "", others, is_named ? ")" : "", missing);
}

/* Counts the items, and checks what depends on the parameters of the round. */
static uint32_t check_items(const struct apply *a, const struct fan_out *fan_out, char ret_refusal[ERROR_TEXT_SIZE])
{
    const bool is_old = !has_rule(a, RULE_LONG_LISTS);
    const uint32_t count_max = is_old ? OLD_ITEMS_MAX : ITEMS_MAX;
    const size_t bytes_max = is_old ? SETS_VALUES_BYTES_MAX : ITEMS_BYTES_MAX;

    uint32_t count = 0;
    size_t bytes = 0;
    for (struct value_set item = {.key = 0}; ret_refusal[0] == '\0' && sets_next(fan_out->list, &item);) {
        const size_t size = item.values.size + fan_out->inherited->size;
        const char *missing = find_missing_param(fan_out, item.values);
        count++;
        bytes += size;
        if (missing != NULL)
            refuse_for_param(a, count, item.values, missing, ret_refusal);
        else if (size > RUN_PARAMS_BYTES_MAX || bytes > bytes_max || count > count_max)
            (void)snprintf(
                ret_refusal, ERROR_TEXT_SIZE,
                "with the parameters of the round, an item is larger than %d KiB, or all together than %zu MiB",
                RUN_PARAMS_BYTES_MAX >> 10, bytes_max >> 20);
    }
    return count;
}

static struct long_value stored_list_of(const struct fan_out *fan_out)
{
    return (struct long_value){
        .serial = fan_out->spec->serial, .id = fan_out->start.list, .size = (uint32_t)fan_out->start.list_size};
}

/* NOT_FOUND: the state lacks the list. */
static enum status read_stored_list(struct apply *a, struct fan_out *fan_out, size_t max)
{
    const struct long_value list = stored_list_of(fan_out);
    TRY(state_read_long_value(&a->view, &list, (uint32_t)fan_out->start.offset, max, fan_out->room, a->err));
    fan_out->list = buffer_bytes(fan_out->room);
    return STATUS_OK;
}

static enum status take_list(struct apply *a, struct fan_out *fan_out, char ret_refusal[ERROR_TEXT_SIZE])
{
    fan_out->list = fan_out->spec->rules.list;
    if (fan_out->spec->rules.list_output.size == 0)
        return STATUS_OK;

    const struct bytes field = a->own.values[COMMAND_FIELD_LIST - COMMAND_FIELD_OWN];
    const char *bytes = field.data;
    if (field.size > 0 && bytes[0] == LIST_VALID) {
        fan_out->list = (struct bytes){bytes + 1, field.size - 1};
        return STATUS_OK;
    }

    const bool is_stored = field.size == 1 + ID_SIZE + sizeof(uint32_t) && bytes[0] == LIST_STORED;
    if (is_stored && has_rule(a, RULE_LONG_LISTS)) {
        memcpy(fan_out->start.list.bytes, bytes + 1, ID_SIZE);
        fan_out->start.list_size = load_le32(bytes + 1 + ID_SIZE);
        const enum status status = read_stored_list(a, fan_out, LONG_VALUE_MAX);
        if (status != STATUS_NOT_FOUND)
            return status;
    } else if (field.size > 1) {
        (void)snprintf(ret_refusal, ERROR_TEXT_SIZE, "%.*s", (int)utf8_cut(bytes + 1, field.size - 1, RUN_ERROR_MAX),
                       bytes + 1);
        return STATUS_OK;
    }
    (void)snprintf(ret_refusal, ERROR_TEXT_SIZE, "the leader has sent no list");
    return STATUS_OK;
}

/* --- the items of one entry --- */

/* Cuts `list` to the items that this entry creates, and returns their number. */
static uint32_t cut_list(const struct apply *a, struct fan_out *fan_out)
{
    uint32_t count = 0;
    size_t size = 0;
    for (struct value_set item = {.key = 0}; sets_next(fan_out->list, &item);) {
        const size_t end = (size_t)((const char *)item.values.data - (const char *)fan_out->list.data);
        size = end + item.values.size;
        count++;

        const bool is_full =
            count == ITEMS_PER_ENTRY || size + count * fan_out->inherited->size >= ITEM_BYTES_PER_ENTRY;
        if (is_full && has_rule(a, RULE_LONG_LISTS))
            break;
    }
    fan_out->list.size = size;
    return count;
}

/* Keeps the whole list in the state for the later entries. */
static enum status keep_rest(struct apply *a, struct fan_out *fan_out, struct bytes whole, struct fan_out_row *row)
{
    struct long_value list = stored_list_of(fan_out);
    if (list.size == 0)
        TRY(long_value_store(a, list.serial, whole, &list));

    row->rest = fan_out->start;
    row->rest.list = list.id;
    row->rest.list_size = list.size;
    return long_value_count(a, &list, 1);
}

/* Notes that this entry creates the `count` items of `list`, and saves the row. */
static enum status advance(struct apply *a, struct fan_out *fan_out, uint32_t count, struct fan_out_row *row)
{
    const struct step *first = &fan_out->step;
    row->rest.offset += (int64_t)fan_out->list.size;
    row->rest.index += count;
    if (row->rest.index < row->total)
        TRY(list_continue_later(a, &first->round, first->serial));
    else
        TRY(release_rest(a, first->serial, row));
    TRY(apply_put(a, KEY(&fan_outs_table, &first->round, first->serial), row));

    TRY(need_round(a, &first->round, &fan_out->parent));
    fan_out->parent.runs += count;
    return save_round(a, &first->round, &fan_out->parent);
}

/* --- summaries --- */

/* Gives a summary the parameters of the round and the defaults of the jobs so far, which the gathering job inherits.
 * `params` has those of the summary before it. */
static enum status pass_params(struct apply *a, const struct step *step, struct buffer *params)
{
    struct job_spec spec;
    auto_buffer struct buffer merged = {.limit = ENTRY_SIZE_MAX};
    TRY(need_spec(a, step->serial, &spec));
    values_merge(buffer_bytes(params), spec.rules.params, &merged);
    if (merged.failed)
        return apply_buffer_failed(a, &merged, "the parameters of a step");
    if (merged.size <= RUN_PARAMS_BYTES_MAX)
        TRY(apply_keep(a, params, buffer_bytes(&merged)));
    return step_put_params(a, &step->round, step->serial, buffer_bytes(params));
}

static enum status open_summaries(struct apply *a, const struct fan_out *fan_out, const struct item_jobs *jobs)
{
    auto_buffer struct buffer params = {.limit = ENTRY_SIZE_MAX};
    TRY(apply_keep(a, &params, buffer_bytes(fan_out->inherited)));
    for (uint32_t i = 0; i < jobs->count; i++) {
        struct step step;
        TRY(summary_load(a, &fan_out->step, jobs->serials[i], &step));
        step.row.open -= i == 0; /* its start is answered */
        TRY(summary_open(a, &step));
        TRY(pass_params(a, &step, &params));
        TRY(problems_cover_list(a, &step));
    }
    return STATUS_OK;
}

static enum status note_newest_list(struct apply *a, const struct step *first, uint32_t count)
{
    struct job_tally tally;
    TRY(load_tally(a, first->serial, &tally));
    const bool is_newer = id_compare(&first->round, &tally.newest_list) >= 0 && (first->row.flags & ROUND_IS_OLD) == 0;
    if (!is_newer && !id_is_zero(&tally.newest_list))
        return STATUS_OK;

    tally.newest_list = first->round;
    tally.item_count = count;
    return save_tally(a, first->serial, &tally);
}

/* A list without a new item is nothing to do, so no other job of the items is planned, and none that gathers them. It
 * does not become the newest list, whose round retention keeps. */
static enum status settle_as_idle(struct apply *a, const struct id *round, const struct item_jobs *jobs)
{
    static const struct step_end idle = {.status = RUN_SUCCESS, .reason = REASON_SKIPS_REST};
    static const struct step_end not_planned = {.status = RUN_SKIPPED, .reason = REASON_PARENT, .is_planned = 1};
    for (uint32_t i = 0; i < jobs->count; i++) {
        struct step step;
        TRY(need_step(a, round, jobs->serials[i], &step));
        TRY(summary_close(a, &step));
        TRY(round_put_values(a, &round_outputs_table, round, step.serial, &(struct values_row){.list = NO_BYTES}));

        step.row.summary = SUMMARY_OF_ITEMS;
        step.row.end = i == 0 ? idle : not_planned;
        step.row.completed_ms = a->wall_ms;
        TRY(step_settle_stored(a, &step));
    }
    return round_count(a, round, -1);
}

enum status fan_out_begin(struct apply *a, const struct id *round, struct fan_out *fan_out,
                          char ret_refusal[ERROR_TEXT_SIZE])
{
    const uint64_t serial = fan_out->spec->serial;
    struct item_jobs jobs;
    TRY(need_step(a, round, serial, &fan_out->step));
    TRY(state_list_item_jobs(&a->view, serial, &jobs, a->err));
    TRY(find_inherited(a, fan_out));

    ret_refusal[0] = '\0';
    TRY(take_list(a, fan_out, ret_refusal));
    const uint32_t count = check_items(a, fan_out, ret_refusal);
    if (jobs.has_more)
        (void)snprintf(ret_refusal, ERROR_TEXT_SIZE, "more than %d jobs would run for each item", ITEM_JOBS_MAX);
    if (ret_refusal[0] != '\0')
        return STATUS_OK;

    /* The start's count in the round now stands for the open items, or for the event of an empty list. */
    TRY(drop_list(a, &fan_out->step, &jobs));
    struct fan_out_row row = {.total = count, .counts[RUN_RUNNING] = count};
    TRY(new_items_take_review(a, fan_out, &row));
    TRY(apply_put(a, KEY(&fan_outs_table, round, serial), &row));
    TRY(open_summaries(a, fan_out, &jobs));
    if (row.is_filtered && count == 0) {
        fan_out->list = NO_BYTES;
        TRY(problems_follow_idle_list(a, &fan_out->step));
        return settle_as_idle(a, round, &jobs);
    }
    TRY(note_newest_list(a, &fan_out->step, count));
    if (count == 0)
        TRY(summaries_settle_later(a, round, serial));

    const struct bytes whole = fan_out->list;
    const uint32_t first_count = cut_list(a, fan_out);
    if (first_count < count)
        TRY(keep_rest(a, fan_out, whole, &row));
    return advance(a, fan_out, first_count, &row);
}

enum status fan_out_continue(struct apply *a, const struct id *round, const struct fan_out_row *row,
                             struct fan_out *fan_out)
{
    fan_out->start = row->rest;
    fan_out->first_index = (uint32_t)row->rest.index;
    TRY(need_step(a, round, fan_out->spec->serial, &fan_out->step));
    TRY(find_inherited(a, fan_out));
    TRY(read_stored_list(a, fan_out, LONG_PIECE_MAX)); /* the last item may be cut, and then does not count */

    struct fan_out_row next = *row;
    const uint32_t count = cut_list(a, fan_out);
    if (count == 0)
        return error_set(a->err, STATUS_CORRUPT, "a stored list has fewer items than are counted");
    TRY(advance(a, fan_out, count, &next));

    const struct round_row *parent = &fan_out->parent;
    if (parent->is_restored)
        fan_out->stopped_as = REASON_RESTORED;
    else if (parent->is_cancelled >= (fan_out->spec->rules.is_cleanup ? CANCEL_CLEANUPS : CANCEL_STEPS))
        fan_out->stopped_as = REASON_ROUND_CANCELLED;
    return STATUS_OK;
}

enum status fan_out_drop_rest(struct apply *a, const struct id *round, uint64_t serial)
{
    struct fan_out_row row;
    TRY(apply_need(a, KEY(&fan_outs_table, round, serial), &row));

    const int64_t count = row.total - row.rest.index;
    row.counts[RUN_RUNNING] -= count;
    row.counts[RUN_CANCELLED] += count;
    TRY(release_rest(a, serial, &row));
    TRY(apply_put(a, KEY(&fan_outs_table, round, serial), &row));
    return row.counts[RUN_RUNNING] == 0 ? summaries_settle_later(a, round, serial) : STATUS_OK;
}

enum status fan_out_add_item(struct apply *a, const struct fan_out *fan_out, const struct new_item *item,
                             struct buffer *ret_params)
{
    const struct step *first = &fan_out->step;
    const struct round_row *parent = &fan_out->parent;
    struct round_row round = {.active = 1,
                              .is_kept = 1,
                              .first = (int64_t)first->serial,
                              .trigger = parent->trigger,
                              .scheduled_ms = first->row.scheduled_ms,
                              .repeated_ms = round_asked_ms(&first->round, parent),
                              .parent = first->round,
                              .item_index = item->index};
    round.is_restored = fan_out->stopped_as == REASON_RESTORED;
    if (fan_out->stopped_as == REASON_ROUND_CANCELLED) {
        round.is_cancelled = parent->is_cancelled;
        round.cancel_cursor = INT64_MAX;
    }
    memcpy(round.triggered_by, parent->triggered_by, sizeof round.triggered_by);
    memcpy(round.link, parent->link, sizeof round.link);
    TRY(save_round(a, &item->round, &round));
    TRY(apply_put(a, KEY(&items_table, &first->round, first->serial, item->index),
                  &(struct item_row){.round = item->round, .status = RUN_RUNNING, .values = item->values}));
    if (parent->has_people)
        TRY(round_copy_people(a, &item->round, &first->round));

    const int64_t inherited = first->row.flags & (ROUND_IS_OLD | ROUND_IS_MANUAL);
    struct step step = {.round = item->round,
                        .serial = first->serial,
                        .row = {.scheduled_ms = first->row.scheduled_ms,
                                .origin = (int64_t)first->serial,
                                .source = first->row.source,
                                .flags = inherited | ROUND_OF_SET | ROUND_WAITS,
                                .open = 1}};
    TRY(save_step(a, &step));

    buffer_clear(ret_params);
    values_merge(item->values, buffer_bytes(fan_out->inherited), ret_params);
    return ret_params->failed ? apply_buffer_failed(a, ret_params, "the parameters of an item") : STATUS_OK;
}

/* --- no list --- */

static enum status skip_summary(struct apply *a, const struct step *first, uint64_t serial)
{
    const struct step_end *end = &first->row.end;
    struct step step;
    TRY(summary_load(a, first, serial, &step));
    TRY(summary_close(a, &step));
    TRY(round_put_values(a, &round_outputs_table, &step.round, serial, &(struct values_row){.list = NO_BYTES}));

    step.row.summary = SUMMARY_NO_LIST;
    step.row.end = (struct step_end){RUN_SKIPPED, REASON_PARENT, end->is_planned, end->culprit, end->cause};
    step.row.completed_ms = a->wall_ms;
    (void)snprintf(step.row.error, sizeof step.row.error, "the round has no list of items");
    return step_settle_stored(a, &step);
}

enum status fan_out_follow_result(struct apply *a, struct step *step)
{
    if (step->row.summary != SUMMARY_NONE || (step->row.flags & ROUND_OF_SET) != 0)
        return STATUS_OK;

    struct job_spec spec;
    bool fans_out = false;
    const enum status status = load_spec(a, step->serial, &spec);
    if (status)
        return or_absent(status);
    TRY(state_step_fans_out(&a->view, &step->round, &spec, &fans_out, a->err));
    if (!fans_out)
        return STATUS_OK;

    TRY(set_fan_out(a, step, step->serial));
    step->row.summary = SUMMARY_NO_LIST;
    if (step->row.end.status == RUN_SUCCESS)
        return STATUS_OK; /* It got `each` during its run. The jobs below count as moved when they start. */

    struct item_jobs jobs;
    TRY(state_list_item_jobs(&a->view, step->serial, &jobs, a->err));
    TRY(drop_list(a, step, &jobs));
    for (uint32_t i = 1; i < jobs.count; i++)
        TRY(skip_summary(a, step, jobs.serials[i]));
    return STATUS_OK;
}
