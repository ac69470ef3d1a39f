/* Gives a rollout its hosts: the named one, all that match, or the least loaded one. */
#include "lib/base/jobs/file_pattern.h"
#include "state/copies/read.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/hosts/match.h"
#include "state/hosts/missing.h"
#include "state/notices/notices.h"
#include "state/restore/rows.h"
#include "state/results/apply/results_internal.h"

static struct host_run new_host_run(const struct rollout *r, const struct host_row *host)
{
    struct host_run run = {.execution = r->id,
                           .host = host->serial,
                           .phase = HOST_DELAYED,
                           .attempt = (uint32_t)r->row.attempt,
                           .duration_ms = -1,
                           .exit_code = -1,
                           .status_code = -1,
                           .is_movable = r->row.is_movable};
    memcpy(run.name, host->name, sizeof run.name);
    return run;
}

static bool was_left_out(const struct host_run *run)
{
    return run->outcome == RUN_CANCELLED || run->reason == REASON_ROLLOUT_STOPPED || reason_loses_time(run->reason);
}

/* `or_left_out`: a host that a stop or a cancel kept from its work, or that got no runs then, counts, too. */
static enum status has_failed_in(struct rollout *r, const struct id *execution, uint32_t host, bool or_left_out,
                                 bool *ret)
{
    struct host_run run;
    enum status status =
        id_is_zero(execution) ? STATUS_NOT_FOUND : state_get_host_run(&r->a->view, execution, host, &run, r->a->err);
    *ret = !status && (host_status_is_failure(host_run_status(&run)) || (or_left_out && was_left_out(&run)));
    return or_absent(status);
}

/* A backfill counts a reported success as its own. */
static enum status take_done(struct rollout *r, struct host_run *run)
{
    struct ledger ledger;
    enum status status = state_get_ledger(&r->a->view, (uint64_t)r->row.serial, run->host, &ledger, r->a->err);
    const struct result_range *range = status ? NULL : ledger_find(&ledger, r->row.scheduled_ms);
    if (result_range_outcome(range, r->row.scheduled_ms) == RUN_SUCCESS)
        status = host_run_take_range(r, run, range);
    return status;
}

static int64_t offset_within(const struct rollout *r, uint64_t seed, int64_t most_ms)
{
    return most_ms > 0 ? (int64_t)(hash64(seed, r->plan.id.bytes, ID_SIZE) % (uint64_t)most_ms) : 0;
}

/* The offset of `spread` is the same for each run of the job. That of `jitter` changes with the due time. */
static void delay_start(const struct rollout *r, struct host_run *run)
{
    const int64_t spread_ms = r->row.is_all ? r->plan.rules.spread_ms : 0;
    if (spread_ms <= 0 && r->row.jitter_ms <= 0)
        return;
    const uint64_t seed = (uint64_t)r->row.scheduled_ms ^ (uint64_t)run->host << 32;
    const int64_t start_ms = rollout_due_stamp(r) + offset_within(r, seed, r->row.jitter_ms);
    run->reason = r->row.jitter_ms > 0 ? REASON_JITTER : REASON_SPREAD;
    run->timer_ms = (start_ms > r->row.begun_ms ? start_ms : r->row.begun_ms) + offset_within(r, run->host, spread_ms);
}

static bool is_chosen(const struct rollout *r, const struct host_row *host)
{
    return !r->row.has_only_hosts || host_patterns_match(r->only_hosts, host->name);
}

static enum status add_host_run(struct rollout *r, const struct host_row *host)
{
    struct host_run run = new_host_run(r, host);
    delay_start(r, &run);
    enum status status = has_failed_in(r, &r->row.suspects_of, host->serial, false, &run.is_suspect);
    enum awaiting awaiting = AWAITING_NOT;
    if (!status && r->row.skips_done)
        status = take_done(r, &run);
    if (!status && r->row.has_copies)
        status = host_run_await(r, &run, host, &awaiting);
    if (!status && awaiting == AWAITING_NOT)
        status = host_run_follow(r, &run, host, false);
    return status || (awaiting == AWAITING_NEEDLESS && r->row.is_all) ? status : write_host_run(r, NULL, &run);
}

/* --- a part of the hosts that match, after the cursor --- */

struct batch {
    struct rollout *r;
    int64_t last; /* no later host is looked at */
    uint32_t hosts[HOST_BATCH_MAX], count;
    int64_t budget;
    bool has_more;
};

static bool can_take_run(const struct rollout *r, const struct host_row *host)
{
    const bool is_built_in = has_rule(r->a, RULE_UNITS) && host->facts.feature_level >= UNIT_AGENT_LEVEL &&
                             strcmp(r->plan.executor, UNIT_EXECUTOR) == 0;
    const bool comes_with_shell = r->a->level >= LEVEL_FILES && strcmp(r->plan.executor, FILES_EXECUTOR) == 0 &&
                                  texts_have(host->facts.executors, "shell");
    return host_obstacle(host) == REASON_NONE && (is_built_in || comes_with_shell || host->facts.executors.size == 0 ||
                                                  texts_have(host->facts.executors, r->plan.executor));
}

/* False: the batch ends before this host. */
static bool collect(struct batch *b, const struct host_row *host)
{
    enum { CANDIDATES_AT_ONCE = 8 }; /* the search ends at the first idle host */
    struct rollout *r = b->r;
    if (host->serial > b->last)
        return false;
    b->has_more = b->budget <= 0 || b->count == (r->row.is_all ? HOST_BATCH_MAX : CANDIDATES_AT_ONCE);
    if (b->has_more)
        return false;
    r->row.cursor = host->serial;
    const int64_t cost =
        1 + cost_of_patterns(r->a, r->plan.rules.hosts.size + (r->row.has_only_hosts ? r->only_hosts.size : 0));
    r->budget -= cost;
    b->budget -= cost;
    if (!host_matches(host, &r->plan) || !is_chosen(r, host))
        return true;
    if (!r->row.is_all)
        r->row.skipped_for = REASON_HOST_ABSENT; /* if it finds no host */
    if (r->row.is_all || can_take_run(r, host)) {
        b->hosts[b->count++] = host->serial;
        b->budget -= COST_CHANGE;
    }
    return true;
}

static enum status next_batch(struct rollout *r, int64_t last, struct batch *ret)
{
    ret->r = r;
    ret->last = last;
    ret->budget = r->budget;
    ret->count = 0;
    ret->has_more = false;
    struct rows rows = rows_after(&r->a->view, KEY(&hosts_table), KEY(&hosts_table, r->row.cursor), r->a->err);
    struct host_row host;
    while (rows_next(&rows, &host) && collect(ret, &host))
        continue;
    return rows_end(&rows, STATUS_OK);
}

static void end_selection(struct rollout *r)
{
    rollout_move(&r->row, ROLLOUT_SELECTED);
    r->row.cursor = r->row.retry_ms = 0;
}

/* An adopted job matches each host, but only those with a copy have it. */
static enum status next_adopters(struct rollout *r, struct batch *ret)
{
    struct copy_row copy;
    enum status status = STATUS_OK;
    ret->count = 0;
    for (int64_t budget = r->budget; budget > 0 && ret->count < HOST_BATCH_MAX; budget -= COST_CHANGE) {
        status = state_next_copy_of_job(&r->a->view, &r->plan.id, (uint32_t)r->row.cursor, &copy, r->a->err);
        if (status)
            break;
        r->row.cursor = copy.host;
        r->budget--;
        if (r->row.has_copies || copy_takes_triggers(&copy))
            ret->hosts[ret->count++] = copy.host;
    }
    ret->has_more = status == STATUS_OK;
    return or_absent(status);
}

/* A retry selects only hosts that lack the work. So a host that the previous retry has skipped still lacks it. */
static enum status ask_previous_retry(struct rollout *r, uint32_t host, enum host_need *need)
{
    struct rollout_row previous;
    TRY(state_get_rollout(&r->a->view, &r->row.failed_of, &previous, r->a->err));
    if (id_is_zero(&previous.failed_of))
        return STATUS_OK;

    struct host_run run;
    TRY(state_get_host_run(&r->a->view, &r->row.failed_of, host, &run, r->a->err));
    if (run.outcome == RUN_SKIPPED)
        *need = HOST_LACKS_WORK;
    return STATUS_OK;
}

static enum status select_if_missing(struct rollout *r, uint32_t serial)
{
    const struct host_work work = {(uint64_t)r->row.serial, (uint64_t)r->row.values,   r->row.scheduled_ms,
                                   r->row.failed_of,        r->row.has_overrides != 0, NO_BYTES};
    enum host_need need = HOST_OWES_NOTHING;
    struct host_row host;
    enum status status = load_host(r->a, serial, &host);
    if (!status && is_chosen(r, &host))
        status = state_find_host_need(&r->a->view, &work, &host, texts_have(r->plan.rules.hosts, host.name), &need,
                                      r->a->err);
    if (status)
        return or_absent(status);

    const bool is_excused_by_drain = need == HOST_OWES_NOTHING && host.is_draining && is_chosen(r, &host);
    if (is_excused_by_drain && has_rule(r->a, RULE_RETRY_KEEPS_DRAINED))
        TRY(or_absent(ask_previous_retry(r, serial, &need)));

    if (need == HOST_LACKS_WORK || (need == HOST_MAY_HAVE_DONE && (r->row.round_flags & STEP_WITH_LOST) != 0))
        return add_host_run(r, &host);
    r->row.left_out += need == HOST_MAY_HAVE_DONE;
    return STATUS_OK;
}

static enum status select_host(struct rollout *r, uint32_t serial)
{
    struct host_run reported;
    struct host_row host;
    bool is_wanted = true;
    enum status status =
        r->row.has_copies || r->row.is_restored ? load_host_run(r, serial, &reported) : STATUS_NOT_FOUND;
    if (status != STATUS_NOT_FOUND)
        return status;
    if ((r->row.round_flags & STEP_ONLY_MISSING) != 0)
        return select_if_missing(r, serial);
    status = id_is_zero(&r->row.failed_of) ? STATUS_OK : has_failed_in(r, &r->row.failed_of, serial, true, &is_wanted);
    if (status || !is_wanted)
        return status;
    status = load_host(r->a, serial, &host);
    return status || !is_chosen(r, &host) ? or_absent(status) : add_host_run(r, &host);
}

static enum status select_all(struct rollout *r)
{
    struct batch batch;
    enum status status =
        r->plan.rules.cron_entry.size > 0 ? next_adopters(r, &batch) : next_batch(r, r->row.last_host, &batch);
    for (uint32_t i = 0; i < batch.count && !status; i++)
        status = select_host(r, batch.hosts[i]);
    if (!batch.has_more)
        end_selection(r);
    return status;
}

static enum status select_named(struct rollout *r, const char *name)
{
    struct host_row host;
    end_selection(r);
    enum status status = name != NULL ? state_find_host(&r->a->view, name, &host, r->a->err) : STATUS_NOT_FOUND;
    if (status || !host_matches(&host, &r->plan) || !is_chosen(r, &host))
        return or_absent(status);
    r->row.host = host.serial;
    return add_host_run(r, &host);
}

/* --- the least loaded host. The search begins after the host that got the newest run, so that idle hosts take turns
 * --- */

/* NOT_FOUND: the job is adopted, and this host has not marked its line. */
static enum status find_line(struct rollout *r, uint32_t host)
{
    struct copy_row copy;
    if (r->plan.rules.cron_entry.size == 0)
        return STATUS_OK;
    r->budget--;
    const enum status status = state_get_copy(&r->a->view, &r->plan.id, host, &copy, r->a->err);
    return status || copy_holds_line(&copy) ? status : STATUS_NOT_FOUND;
}

/* The host of the attempt before counts this run, so an equal one is preferred. */
static enum status compare(struct rollout *r, uint32_t host)
{
    struct rollout_row *row = &r->row;
    const int64_t most = row->best != 0 ? row->best_load : JOB_CONCURRENT_MAX;
    uint32_t load;
    enum status status = find_line(r, host);
    if (status)
        return or_absent(status);
    status = rows_count(&r->a->view, KEY(&lanes_table, host), most > 0 ? (uint32_t)most : 1, &load, r->a->err);
    r->budget -= 2 + load / 4;
    row->compared++;
    if (row->best == 0 || load < row->best_load) {
        row->best = host;
        row->best_load = load;
    }
    return status;
}

static enum status move_to(struct rollout *r, const struct host_row *host)
{
    struct host_run before, run = new_host_run(r, host);
    struct host_census census;
    const bool has_run = r->row.host != 0, stays = r->row.host == host->serial;
    enum status status = load_census(r->a, &census);
    census.turn = host->serial;
    if (!status)
        status = save_census(r->a, &census);
    if (!status && has_run)
        status = need_host_run(r, (uint32_t)r->row.host, &before);
    if (!status && has_run && !stays)
        status = write_host_run(r, &before, NULL);
    if (status)
        return status;
    if (has_run) {
        run.attempt = before.attempt;
        run.failures = before.failures;
        run.outcome = before.outcome;
        TRY(notice_next_host(r->a, &r->id, before.attempt, before.name));
    }
    r->row.host = host->serial;
    end_selection(r);
    host_run_assign(r, &run, host);
    return write_host_run(r, stays ? &before : NULL, &run);
}

static enum status end_without_host(struct rollout *r)
{
    struct host_run before;
    end_selection(r);
    enum status status = r->row.host != 0 ? need_host_run(r, (uint32_t)r->row.host, &before) : STATUS_OK;
    if (status || r->row.host == 0)
        return status;
    struct host_run run = before;
    host_run_give_up(r, &run, REASON_HOST_ABSENT);
    return write_host_run(r, &before, &run);
}

/* If the best host has changed since it was compared, the next step searches again. */
static enum status end_search(struct rollout *r)
{
    struct rollout_row *row = &r->row;
    struct host_row host;
    const uint32_t best = (uint32_t)row->best;
    row->best = row->best_load = row->compared = row->wrap_at = row->cursor = 0;
    if (best == 0) {
        row->retry_ms = row->absent_until_ms;
        return r->a->now_ms < row->absent_until_ms && row->skipped_for != REASON_NONE ? STATUS_OK : end_without_host(r);
    }
    enum status status = load_host(r->a, best, &host);
    if (status || !host_matches(&host, &r->plan) || !can_take_run(r, &host))
        return or_absent(status);
    row->retry_ms = rollout_awaits_reports_until(r, &host);
    if (row->retry_ms == 0)
        row->retry_ms = rollout_awaits_boot_until(r, &host);
    return row->retry_ms != 0 ? STATUS_OK : move_to(r, &host);
}

static bool has_found_best(const struct rollout_row *row)
{
    return row->best != 0 && (row->best_load == 0 || row->compared >= HOSTS_COMPARED_MAX);
}

/* wrap_at: 0 before the search; 1 + the host after which it began; its negative once it has wrapped. */
static enum status select_least_loaded(struct rollout *r)
{
    struct rollout_row *row = &r->row;
    struct host_census census;
    struct batch batch;
    enum status status = load_census(r->a, &census);
    if (row->wrap_at == 0) {
        row->cursor = census.turn;
        row->wrap_at = 1 + census.turn;
        row->retry_ms = 0;
    }
    while (!status && r->budget > 0) {
        status = next_batch(r, row->wrap_at > 0 ? UINT32_MAX : -row->wrap_at - 1, &batch);
        for (uint32_t i = 0; i < batch.count && !status && !has_found_best(row); i++)
            status = compare(r, batch.hosts[i]);
        if (status || has_found_best(row) || (!batch.has_more && row->wrap_at < 0))
            return status ? status : end_search(r);
        if (!batch.has_more) {
            row->cursor = 0;
            row->wrap_at = -row->wrap_at;
        }
    }
    return status;
}

/* The old cluster may have given the run to any host. The hosts up to the cursor have reported. */
static enum status await_reports(struct rollout *r)
{
    struct restores restores;
    struct host_row host;
    const enum status status = state_get_restores(&r->a->view, &restores, r->a->err);
    if (status)
        return status;
    const int64_t restored_ms = restores_newest_ms(&restores);
    const bool waits = r->row.host == 0 && restore_is_recent(restored_ms, r->a->wall_ms);
    struct rows rows = rows_after(&r->a->view, KEY(&hosts_table), KEY(&hosts_table, r->row.cursor), r->a->err);
    bool has_more;
    while ((has_more = waits && rows_next(&rows, &host)) && !restore_lacks_report(restored_ms, &host) &&
           r->budget-- > 0)
        r->row.cursor = host.serial;
    if (has_more)
        r->row.retry_ms = r->budget < 0 ? 0 : r->a->now_ms + (restored_ms + RESTORE_AWAIT_MAX_MS - r->a->wall_ms);
    else
        end_selection(r);
    return rows_end(&rows, STATUS_OK);
}

static bool is_called_off(const struct rollout_row *row)
{
    if (row->is_all)
        return row->has_ended || (row->cancel != REASON_NONE && row->cursor == 0);
    if (row->host != 0)
        return rollout_open_count(row) == 0; /* its host run has followed the stop */
    return row->cancel != REASON_NONE || row->stop != REASON_NONE;
}

static enum status select_hosts(struct rollout *r)
{
    if (r->row.is_all)
        return select_all(r);
    if (r->row.is_restored)
        return await_reports(r);
    return r->row.is_movable ? select_least_loaded(r) : select_named(r, job_named_host(&r->plan.rules));
}

/* The patterns belong to the run and not to its plan, so that no edit of the job widens it. */
static enum status select_chosen_hosts(struct rollout *r)
{
    struct open_run run;
    enum status status = load_open(r->a, &r->id, &run);
    r->only_hosts = status ? NO_BYTES : run.extras.only_hosts;
    status = or_absent(status) ? status : select_hosts(r);
    r->only_hosts = NO_BYTES;
    return status;
}

enum status rollout_select(struct rollout *r)
{
    bool may_select;
    enum status status = rollout_may_select(r, &may_select);
    if (r->row.stage == ROLLOUT_SELECTING && is_called_off(&r->row))
        end_selection(r);
    else if (!status && may_select)
        status = r->row.has_only_hosts ? select_chosen_hosts(r) : select_hosts(r);
    return status;
}
