/* REWIND: the wall clock was set back, so marks ahead of it move back. Also records how far that clock is behind the
 * stamps. */

#include "state/problems/apply/problems_internal.h"
#include "state/restore/apply_internal.h"

/* --- the clock --- */

/* Stamps follow a monotonic clock, from which the wall clock differs by milliseconds. */
enum { CLOCK_GRAIN_MS = 1000 };

static enum status put_clock_behind(struct apply *a, int64_t behind_ms)
{
    uint8_t row[META_CLOCK_BEHIND_SIZE];
    int64_t dropped_ms;
    enum status status = rewind_restores(a, &dropped_ms);
    if (status)
        return status;
    struct state_change *change = state_changes_add(a->changes, CHANGE_CLOCK, 0);
    if (!change)
        return error_set(a->err, STATUS_NO_MEMORY, "out of memory for the changes of a batch");
    change->scheduled_ms = dropped_ms;
    change->clock_behind_ms = a->state->work.clock_behind_ms = behind_ms;
    store_le64(row, (uint64_t)behind_ms);
    return apply_put(a, META_KEY(META_CLOCK_BEHIND), &(struct bytes){row, sizeof row});
}

static int64_t behind_ms(const struct apply *a)
{
    return a->wall_ms < a->now_ms ? a->now_ms - a->wall_ms : 0;
}

enum status note_clock(struct apply *a)
{
    int64_t known = a->state->work.clock_behind_ms, behind = behind_ms(a);
    bool is_nearer = behind < known && (behind == 0 || known - behind >= CLOCK_GRAIN_MS);
    return is_nearer ? put_clock_behind(a, behind) : STATUS_OK;
}

enum status forget_clock(struct apply *a)
{
    return a->state->work.clock_behind_ms == 0 ? STATUS_OK : put_clock_behind(a, 0);
}

/* --- dropped due times that become undecided --- */

/* The number of due times in a shortened range is unknown; it has at least its first one. */
static enum status cut_ranges(struct apply *a, uint64_t serial, int64_t mark_ms)
{
    const struct row_key *job = KEY(&ranges_table, serial);
    struct dropped_range range;
    enum status status = apply_delete_range(a, KEY(&ranges_table, serial, mark_ms + 1), job, UINT64_MAX, NULL);
    if (status)
        return status;
    struct rows rows = rows_backward(&a->view, job, NULL, a->err);
    status = rows_first(&rows, &range);
    if (status || range.last_ms <= mark_ms)
        return or_absent(status);
    range.last_ms = mark_ms;
    range.count = 1;
    range.at_least = mark_ms > range.first_ms;
    return apply_put(a, &rows.key, &range);
}

/* --- marks --- */

static enum status set_back(struct apply *a, const struct rewind *item, struct job_spec *spec, struct job_marks *marks)
{
    marks->mark_ms = item->to_mark_ms;
    if (marks->last_run_ms > marks->mark_ms)
        marks->last_run_ms = marks->mark_ms; /* otherwise later runs would not count as newer */
    enum status status = cut_ranges(a, item->serial, marks->mark_ms);
    if (status || item->anchor_ms >= spec->anchor_ms)
        return status ? status : save_marks(a, item->serial, marks);
    spec->anchor_ms = item->anchor_ms;
    status = save_spec(a, spec);
    if (!status)
        status = store_marks(a, item->serial, marks);
    return status ? status : publish_job(a, spec, marks);
}

static enum status rewind_one(struct apply *a, const struct rewind *item)
{
    struct job_spec spec;
    struct job_marks marks;
    enum status status = load_spec(a, item->serial, &spec);
    if (status == STATUS_NOT_FOUND) {
        apply_void_item(a, STATUS_STALE);
        return STATUS_OK;
    }
    if (!status)
        status = need_marks(a, item->serial, &marks);
    if (status)
        return status;
    if (item->job_version != spec.version || !spec.enabled || item->from_mark_ms != marks.mark_ms) {
        apply_void_item(a, STATUS_STALE);
        return STATUS_OK;
    }
    status = set_back(a, item, &spec, &marks);
    return status || !has_rule(a, RULE_WRONG_CLOCKS) ? status : problems_rewind(a, item->serial, item->to_mark_ms);
}

enum status apply_rewind(struct apply *a)
{
    enum status status = STATUS_OK;
    a->item_count = take_u32(&a->body);
    if (a->body.failed)
        return apply_malformed(a);
    for (uint32_t i = 0; i < a->item_count && !status; i++) {
        struct rewind item = take_rewind(&a->body);
        status = a->body.failed ? apply_malformed(a) : rewind_one(a, &item);
    }
    if (status)
        return status;
    if (!reader_done(&a->body))
        return apply_malformed(a);
    return a->item_count > 0 ? STATUS_OK : put_clock_behind(a, behind_ms(a));
}
