/* Writes the memories of steps with `only_new`. The leader has compared the list, so this only stores its review. */
#include <stdio.h>

#include "lib/base/cleanup.h"
#include "state/new_items/apply_internal.h"
#include "state/rows/members.h"
#include "state/warnings/apply_internal.h"
#include "state/warnings/warnings.h"

static struct bytes review_field(const struct apply *a)
{
    return a->own.values[COMMAND_FIELD_REVIEW - COMMAND_FIELD_OWN];
}

enum status new_items_check_review(struct apply *a, const struct job_spec *spec)
{
    if (review_field(a).data == NULL)
        return STATUS_OK;

    struct list_review review;
    if (!spec->rules.only_new || !list_review_decode(review_field(a), &review))
        return apply_malformed(a);

    struct memory_head head;
    TRY(apply_get_or_zeros(a, KEY(&memory_heads_table, spec->serial, review.values), &head));
    return head.version == review.version ? STATUS_OK : apply_refuse(a, STATUS_STALE);
}

/* --- rounds without work --- */

/* Whether the round has only listed: its other steps had nothing to do. */
static enum status has_only_listed(struct apply *a, const struct id *round, uint64_t serial, bool *ret)
{
    struct ancestors above;
    TRY(find_ancestors(a, serial, &above));

    *ret = true;
    struct step_row step;
    struct rows rows = apply_rows(a, KEY(&steps_table, round));
    for (uint32_t count = 0; *ret && rows_next(&rows, &step); count++) {
        bool is_above = false;
        for (uint32_t i = 0; i < above.count; i++)
            is_above |= above.serials[i] == key_number(&rows.key, 1);

        const bool is_idle = step_status(&step) == STEP_NOT_PLANNED || summary_has_no_new_item(&step);
        *ret = (is_above || is_idle) && count < ANCESTORS_READ_MAX;
    }
    return rows_end(&rows, STATUS_OK);
}

/* Takes the round of the previous list out of the lists of rounds if it had no work, and nobody has asked for it. */
static enum status unlist_if_idle(struct apply *a, const struct id *round, uint64_t serial)
{
    struct round_row row;
    TRY(or_absent(load_round(a, round, &row)));
    const bool is_automatic = row.trigger != TRIGGER_MANUAL && row.trigger != TRIGGER_REPLAY && row.restarts == 0;
    if (!row.is_listed || !is_automatic || round_status(&row) != RUN_SUCCESS)
        return STATUS_OK;

    bool is_idle = false;
    TRY(has_only_listed(a, round, serial, &is_idle));
    return is_idle ? round_unlist(a, round, &row) : STATUS_OK;
}

/* --- a list --- */

static enum status delete_memory(struct apply *a, uint64_t serial, uint64_t values)
{
    TRY(apply_drop(a, KEY(&memories_table, serial, values)));
    return apply_delete(a, KEY(&memory_heads_table, serial, values));
}

/* Keeps the step below MEMORIES_MAX before it gets another memory. */
static enum status make_room(struct apply *a, uint64_t serial)
{
    uint32_t count = 0;
    uint64_t oldest = 0;
    int64_t oldest_version = INT64_MAX;
    struct memory_head head;
    struct rows rows = apply_rows(a, KEY(&memory_heads_table, serial));
    for (; rows_next(&rows, &head); count++) {
        if (head.version >= oldest_version)
            continue;
        oldest_version = head.version;
        oldest = key_number(&rows.key, 1);
    }
    TRY(rows_end(&rows, STATUS_OK));
    return count < MEMORIES_MAX ? STATUS_OK : delete_memory(a, serial, oldest);
}

/* The step has no run to which a warning could belong, so the source gets it. The text names no item, because a
 * notifier may not see parameters. */
static enum status warn_of_unsettled(struct apply *a, const struct fan_out *fan_out, const struct list_review *review)
{
    const struct job_spec *spec = fan_out->spec;
    struct memory_row memory;
    TRY(apply_get_or_zeros(a, KEY(&memories_table, spec->serial, review->values), &memory));

    const uint64_t subject = spec->serial ^ review->values;
    if (spec->rules.settle_ms == 0 || !memory_has_unsettled(&memory.items, review->listed_ms - spec->rules.settle_ms))
        return warnings_end_of_list(a, review->source, subject);

    struct step source;
    TRY(or_absent(load_step(a, &fan_out->step.round, review->source, &source)));
    struct run_warning warning = {.execution = id_is_zero(&source.row.execution) ? source.round : source.row.execution,
                                  .due_ms = fan_out->step.row.scheduled_ms,
                                  .completed_ms = review->listed_ms};
    (void)snprintf(warning.text, sizeof warning.text,
                   "an item of its list has kept changing for an hour, so it has not started; "
                   "see chronosctl job get %s",
                   spec->name);
    return warnings_set_of_list(a, review->source, subject, &warning);
}

enum status new_items_take_review(struct apply *a, const struct fan_out *fan_out, struct fan_out_row *list)
{
    const struct job_spec *spec = fan_out->spec;
    struct list_review review;
    list->is_filtered = spec->rules.only_new;
    if (!list->is_filtered || review_field(a).data == NULL || !list_review_decode(review_field(a), &review))
        return STATUS_OK;
    list->memory = (int64_t)review.values;

    const struct row_key *key = KEY(&memory_heads_table, spec->serial, review.values);
    struct memory_head head;
    TRY(apply_get_or_zeros(a, key, &head));
    if (head.version == 0)
        TRY(make_room(a, spec->serial));
    else
        TRY(unlist_if_idle(a, &head.round, spec->serial));

    head = (struct memory_head){.version = (int64_t)a->result->index,
                                .digest = review.digest,
                                .job_version = spec->version,
                                .listed_ms = review.listed_ms,
                                .round = fan_out->step.round};
    TRY(apply_put(a, key, &head));
    if (review.has_memory)
        TRY(apply_put(a, KEY(&memories_table, spec->serial, review.values), &review.memory));
    return warn_of_unsettled(a, fan_out, &review);
}

/* --- items --- */

static enum status mark_as_started(struct apply *a, uint64_t serial, uint64_t values, uint64_t *keys, uint32_t count)
{
    struct memory_head head;
    const enum status status = apply_get(a, KEY(&memory_heads_table, serial, values), &head);
    if (status)
        return or_absent(status); /* An edit has dropped the memory. */
    head.version = (int64_t)a->result->index;
    TRY(apply_put(a, KEY(&memory_heads_table, serial, values), &head));

    const struct row_key *key = KEY(&memories_table, serial, values);
    struct memory_row row;
    __attribute__((cleanup(memory_buffers_deinit))) struct memory_buffers after = MEMORY_BUFFERS;
    auto_buffer struct buffer shown = {.limit = SHOWN_BYTES_MAX};
    TRY(apply_get_or_zeros(a, key, &row));
    if (memory_start_items(&row.items, keys, count, &after) != STATUS_OK)
        return error_no_memory(a->err);
    if (after.waiting.size > 0)
        TRY(apply_keep(a, &shown, row.shown));

    row = (struct memory_row){memory_of_buffers(&after), buffer_bytes(&shown)};
    return apply_put(a, key, &row);
}

enum status new_items_start(struct apply *a, const struct fan_out *fan_out, const struct id *first_round)
{
    const uint64_t serial = fan_out->spec->serial;
    struct fan_out_row list;
    TRY(apply_need(a, KEY(&fan_outs_table, &fan_out->step.round, serial), &list));
    if (!list.is_filtered)
        return STATUS_OK;

    uint64_t keys[ITEMS_PER_ENTRY];
    uint32_t count = 0;
    for (struct value_set item = {.key = 0}; count < ITEMS_PER_ENTRY && sets_next(fan_out->list, &item); count++) {
        const struct id round = set_run_id(first_round, fan_out->first_index + count);
        keys[count] = values_key(item.values);
        TRY(apply_put_key(a, KEY(&open_items_table, serial, list.memory, keys[count], &round)));
    }

    /* A restore skips the rest of the list, and the next list starts these items. */
    if (count == 0 || fan_out->stopped_as == REASON_RESTORED)
        return STATUS_OK;
    return mark_as_started(a, serial, (uint64_t)list.memory, keys, count);
}

enum status new_items_follow_round(struct apply *a, uint64_t serial, const struct fan_out_row *list,
                                   const struct item_row *item)
{
    if (!list->is_filtered)
        return STATUS_OK;

    const struct row_key *key = KEY(&open_items_table, serial, list->memory, values_key(item->values), &item->round);
    return item->status == RUN_RUNNING ? apply_put_key(a, key) : apply_drop(a, key);
}

/* --- jobs --- */

enum status new_items_delete_job(struct apply *a, uint64_t serial)
{
    TRY(apply_delete_all(a, KEY(&memories_table, serial)));
    return apply_delete_all(a, KEY(&memory_heads_table, serial));
}

enum status new_items_follow_edit(struct apply *a, const struct job_spec *before, const struct job_spec *after)
{
    return edit_drops_memory(&before->rules, &after->rules) ? new_items_delete_job(a, after->serial) : STATUS_OK;
}
