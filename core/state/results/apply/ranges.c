/* Rounds that exist take their results from the ledger of a host that has reported a range, or learn that its copy has
 * ended before their due time. */
#include "state/copies/read.h"
#include "state/hosts/apply/hosts_internal.h"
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

static enum status take_left_round(struct apply *a, struct recheck *c, const struct id *id,
                                   const struct result_range *range)
{
    struct host_run run;
    struct rollout r;
    bool is_left = false;
    enum status status = rollout_open(a, id, &r);
    if (status || r.row.is_deleted || (status = due_run_is_left_to(&r, c->host, &is_left)) || !is_left)
        return or_absent(status);
    c->budget -= COST_ROUND;
    rollout_note_report(&r, c->is_late, r.row.scheduled_ms);
    c->is_live |= !r.row.has_ended && !r.row.is_late;
    if ((status = due_run_take_over(&r, c->host, &run)) || (status = host_run_take_range(&r, &run, range)) ||
        (status = write_reported_run(&r, NULL, &run)))
        return or_absent(status);
    return rollout_close(&r);
}

/* Whether the round has given up its wait for a report, and the agent has since confirmed that it never had that time.
 */
static enum status find_if_never_decided(struct apply *a, const struct recheck *c, const struct host_run *run,
                                         bool *ret)
{
    const bool is_in_doubt = run->phase == HOST_ENDED && run->reason == REASON_NOT_REPORTED && run->attempt == 0;
    if (!is_in_doubt || !host_run_takes_report(a, run))
        return STATUS_OK;

    struct job_spec spec;
    TRY(load_spec(a, c->job, &spec));
    struct copy_row copy;
    TRY(state_get_copy(&a->view, &spec.id, c->host, &copy, a->err));
    *ret = !copy.is_adopted && !copy.is_line && !copy_covers(&copy, id_time_ms(&run->execution));
    return STATUS_OK;
}

/* The run stays unanswered, so the next decider of a job on one host can still make up for it. NOT_FOUND: the round,
 * the job or the copy is gone. */
static enum status miss_if_never_decided(struct apply *a, struct recheck *c, const struct id *id)
{
    struct host_run before;
    TRY(state_get_host_run(&a->view, id, c->host, &before, a->err));
    bool is_missed = false;
    TRY(find_if_never_decided(a, c, &before, &is_missed));
    if (!is_missed)
        return STATUS_OK;

    c->budget -= COST_ROUND;
    struct rollout r;
    TRY(rollout_open(a, id, &r));
    if (r.row.is_deleted)
        return STATUS_OK;

    struct host_run run = before;
    TRY(host_run_name_again(&r, &run));
    rollout_note_report(&r, c->is_late, r.row.scheduled_ms);
    host_run_end(&r, &run, RUN_SKIPPED, REASON_MISSED);
    TRY(write_reported_run(&r, &before, &run));
    return rollout_close(&r);
}

static enum status follow_round(struct apply *a, struct recheck *c, const struct id *id)
{
    const struct result_range *range = ledger_find(&c->ledger, id_time_ms(id));
    struct host_run before;
    struct rollout r;
    c->budget -= COST_CHANGE / 2;
    if (range == NULL && has_rule(a, RULE_UNDECIDED_TIMES))
        return or_absent(miss_if_never_decided(a, c, id));

    enum status status = range != NULL ? state_get_host_run(&a->view, id, c->host, &before, a->err) : STATUS_NOT_FOUND;
    if (status == STATUS_NOT_FOUND && range != NULL)
        return take_left_round(a, c, id, range);
    if (status || !host_run_takes_report(a, &before) ||
        (before.phase == HOST_ENDED && result_range_outcome(range, id_time_ms(id)) == RUN_PENDING))
        return or_absent(status);
    c->budget -= COST_ROUND;
    status = rollout_open(a, id, &r);
    if (status || r.row.is_deleted)
        return or_absent(status);
    struct host_run run = before;
    if ((status = host_run_name_again(&r, &run)))
        return status;
    rollout_note_report(&r, c->is_late, r.row.scheduled_ms);
    c->is_live |= !r.row.has_ended && !r.row.is_late;
    status = host_run_take_range(&r, &run, range);
    if (!status)
        status = write_reported_run(&r, &before, &run);
    return status ? status : rollout_close(&r);
}

static enum status follow_rounds(struct apply *a, struct recheck *c)
{
    struct id id;
    enum status status = state_get_ledger(&a->view, c->job, c->host, &c->ledger, a->err);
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
    const struct row_key *key = KEY(&rechecks_table, c->job, c->host);
    if (c->from_ms > c->last_ms)
        return apply_drop(a, key);
    return apply_put(a, key, &(struct recheck_row){c->from_ms, c->last_ms});
}

/* Adds the due times to those that steps have yet to look at. */
static enum status recheck_later(struct apply *a, struct recheck *c)
{
    struct recheck_row pending;
    const enum status status = apply_get(a, KEY(&rechecks_table, c->job, c->host), &pending);
    TRY(or_absent(status));
    if (status == STATUS_OK) {
        c->from_ms = pending.from_ms < c->from_ms ? pending.from_ms : c->from_ms;
        c->last_ms = pending.last_ms > c->last_ms ? pending.last_ms : c->last_ms;
    }

    TRY(store_recheck(a, c));
    return ask_for_census_step(a);
}

enum status rounds_follow_end_of_copy(struct apply *a, uint64_t job, uint32_t host, int64_t last_due_ms)
{
    if (!has_rule(a, RULE_UNDECIDED_TIMES))
        return STATUS_OK;

    struct id first;
    const enum status status = due_run_next(a, job, last_due_ms + 1, &first);
    if (status || id_time_ms(&first) > a->wall_ms)
        return or_absent(status);
    return recheck_later(
        a, &(struct recheck){.job = job, .host = host, .from_ms = last_due_ms + 1, .last_ms = a->wall_ms});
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
    const enum status status = follow_rounds(a, &c);
    *ret_is_live = c.is_live;
    TRY(status);
    return c.from_ms > c.last_ms ? STATUS_OK : recheck_later(a, &c);
}

enum status recheck_rounds(struct apply *a, int64_t budget, bool *ret_is_done)
{
    struct recheck c = {.budget = budget, .is_late = true};
    enum status status = STATUS_OK;
    while (!status) {
        struct rows rows = apply_rows(a, KEY(&rechecks_table));
        struct recheck_row first;
        status = rows_first(&rows, &first);
        if (status || c.budget <= 0)
            break;
        c.job = key_number(&rows.key, 0);
        c.host = (uint32_t)key_number(&rows.key, 1);
        c.from_ms = first.from_ms;
        c.last_ms = first.last_ms;
        status = follow_rounds(a, &c);
        c.budget -= COST_CHANGE;
        if (!status)
            status = store_recheck(a, &c);
    }
    *ret_is_done = status == STATUS_NOT_FOUND;
    return or_absent(status);
}

static enum status end_open_run(struct apply *a, const struct id *id, const struct due_report *item, bool *ret_is_taken)
{
    struct rollout r;
    struct host_run before;
    TRY(rollout_open(a, id, &r));
    TRY(need_host_run(&r, item->host, &before));
    if (r.row.is_deleted || !before.is_autonomous)
        return STATUS_OK;

    const struct result_range range = {.after_ms = item->after_ms,
                                       .first_ms = item->due_ms,
                                       .last_ms = item->last_ms,
                                       .count = item->count,
                                       .outcome = item->report.outcome,
                                       .reason = item->report.reason};
    struct host_run run = before;
    TRY(host_run_take_range(&r, &run, &range));
    TRY(write_reported_run(&r, &before, &run));
    *ret_is_taken = true;
    return rollout_close(&r);
}

enum status open_runs_take_range(struct apply *a, const struct due_report *item, bool *ret_is_taken)
{
    struct rows rows = apply_rows(a, KEY(&lanes_table, item->host));
    enum status status = STATUS_OK;
    while (!status && rows_next_key(&rows)) {
        const struct id id = key_id(&rows.key, 2);
        const int64_t due_ms = id_time_ms(&id);
        if (due_ms < item->due_ms || due_ms > item->last_ms)
            continue;

        const struct id of_job = due_run_id(&item->job, due_ms);
        if (id_compare(&id, &of_job) == 0)
            status = end_open_run(a, &id, item, ret_is_taken);
    }
    return rows_end(&rows, status);
}
