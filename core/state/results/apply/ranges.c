/* Rounds that exist take their results from the ledger of a host that has reported a range. */
#include "state/results/apply/results_internal.h"

enum { COST_ROUND = 3 * COST_CHANGE, ROUNDS_AT_ONCE = 2 };

struct recheck {
    uint64_t job;
    uint32_t host;
    int64_t from_ms, last_ms; /* due times; it is done when the first is the later one */
    int64_t budget;
    bool is_late, is_live;
    struct ledger ledger;
};

static enum status follow_round(struct apply *a, struct recheck *c, const struct id *id)
{
    const struct result_range *range = ledger_find(&c->ledger, id_time_ms(id));
    struct state_view view = apply_view(a);
    struct host_run before;
    struct rollout r;
    c->budget -= COST_CHANGE / 2;
    enum status status = range != NULL ? state_get_host_run(&view, id, c->host, &before, a->err) : STATUS_NOT_FOUND;
    if (status || !host_run_takes_report(&before) ||
        (before.phase == HOST_ENDED && result_range_outcome(range, id_time_ms(id)) == RUN_PENDING))
        return or_absent(status);
    c->budget -= COST_ROUND;
    status = rollout_open(a, id, &r);
    if (status || r.row.is_deleted)
        return or_absent(status);
    struct host_run run = before;
    host_run_name_again(&r, &run);
    rollout_note_report(&r, c->is_late, r.row.scheduled_ms);
    c->is_live |= !r.row.has_ended && !r.row.is_late;
    status = host_run_take_range(&r, &run, range);
    if (!status)
        status = write_reported_run(&r, &before, &run);
    return status ? status : rollout_close(&r);
}

static enum status follow_rounds(struct apply *a, struct recheck *c)
{
    struct state_view view = apply_view(a);
    struct id id;
    enum status status = state_get_ledger(&view, c->job, c->host, &c->ledger, a->err);
    while (!status && c->from_ms <= c->last_ms) {
        status = due_run_next(a, c->job, c->from_ms, &id);
        c->from_ms = status ? c->last_ms + 1 : id_time_ms(&id);
        if (c->from_ms > c->last_ms || c->budget <= 0)
            break;
        c->from_ms++;
        status = follow_round(a, c, &id);
    }
    return or_absent(status);
}

static enum status store_recheck(struct apply *a, const struct recheck *c)
{
    const struct fleet_key key = job_host_key(FLEET_RECHECK, c->job, c->host);
    uint8_t row[RECHECK_ROW_SIZE] = {ROW_FORMAT};
    store_le64(row + 1, (uint64_t)c->from_ms);
    store_le64(row + 9, (uint64_t)c->last_ms);
    return c->from_ms > c->last_ms ? drop_row(a, STATE_FLEET, key)
                                   : apply_put(a, STATE_FLEET, FLEET_BYTES(key), (struct bytes){row, sizeof row});
}

enum status rounds_follow_range(struct apply *a, uint64_t job, const struct due_report *item, bool is_late,
                                bool *ret_is_live)
{
    const bool has_gap = item->after_ms > 0 && item->after_ms < item->due_ms;
    struct recheck c = {.job = job,
                        .host = item->host,
                        .from_ms = has_gap ? item->after_ms + 1 : item->due_ms,
                        .last_ms = item->last_ms,
                        .budget = ROUNDS_AT_ONCE * COST_ROUND,
                        .is_late = is_late};
    struct found_row pending;
    enum status status = follow_rounds(a, &c);
    *ret_is_live = c.is_live;
    if (status || c.from_ms > c.last_ms)
        return status;
    status = first_row(a, STATE_FLEET, job_host_key(FLEET_RECHECK, job, item->host), &pending);
    if (!status) {
        const int64_t from_ms = (int64_t)load_le64(pending.row + 1), last_ms = (int64_t)load_le64(pending.row + 9);
        c.from_ms = from_ms < c.from_ms ? from_ms : c.from_ms;
        c.last_ms = last_ms > c.last_ms ? last_ms : c.last_ms;
    }
    if (!or_absent(status))
        status = store_recheck(a, &c);
    return status ? status : ask_for_census_step(a);
}

enum status recheck_rounds(struct apply *a, int64_t budget, bool *ret_is_done)
{
    struct recheck c = {.budget = budget, .is_late = true};
    struct found_row first;
    enum status status = STATUS_OK;
    while (!status && !(status = first_row(a, STATE_FLEET, fleet_key(FLEET_RECHECK, NULL, 0), &first)) &&
           c.budget > 0) {
        c.job = key_number(first.key.bytes + 1, SERIAL_KEY_SIZE);
        c.host = (uint32_t)key_number(first.key.bytes + 1 + SERIAL_KEY_SIZE, 4);
        c.from_ms = (int64_t)load_le64(first.row + 1);
        c.last_ms = (int64_t)load_le64(first.row + 9);
        status = follow_rounds(a, &c);
        c.budget -= COST_CHANGE;
        if (!status)
            status = store_recheck(a, &c);
    }
    *ret_is_done = status == STATUS_NOT_FOUND;
    return or_absent(status);
}
