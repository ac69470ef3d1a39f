#include "state/restore/strays.h"

#include "lib/base/messages/cause.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/hosts/match.h"
#include "state/restore/rows.h"
#include "state/results/apply/results_internal.h"
#include "state/retention/history.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/runs/apply/runs_internal.h"
#include "state/sets/sets.h"

void strays_command_encode(const struct stray *items, uint32_t count, struct buffer *out)
{
    put_tagged_header(out, COMMAND_HOST_STRAY);
    put_u32(out, count);
    for (const struct stray *stray = items; stray < items + count; stray++) {
        put_u32(out, stray->host);
        put_id(out, &stray->execution);
        put_u32(out, stray->attempt);
        put_string(out, stray->job);
        put_u64(out, stray->work);
        put_i64(out, stray->due_ms);
        put_u8(out, stray->is_recalled);
    }
    end_command(out);
}

static void take_stray(struct reader *r, struct stray *ret)
{
    ret->host = take_u32(r);
    ret->execution = take_id(r);
    ret->attempt = take_u32(r);
    take_string(r, ret->job, sizeof ret->job);
    ret->work = take_u64(r);
    ret->due_ms = take_i64(r);
    ret->is_recalled = take_bool(r);
}

/* Any agent can name any run. The id of a run has its due time, which may be long before its start. */
static enum status check_time(struct apply *a, const struct stray *stray)
{
    enum { LATE_START_MS = 24 * 3600 * 1000 };
    struct restores restores;
    const enum status status = state_get_restores(&a->view, &restores, a->err);
    if (status || restores.count == 0 || stray->attempt == 0 || stray->attempt > 2 * ATTEMPTS_MAX)
        return status ? status : STATUS_NOT_FOUND;
    const struct past_restore *last = &restores.items[restores.count - 1];
    const int64_t at_ms = id_time_ms(&stray->execution);
    return at_ms > last->snapshot_ms - LATE_START_MS && at_ms <= last->restored_ms ? STATUS_OK : STATUS_NOT_FOUND;
}

/* An edit that the snapshot lacks may have moved the job, also from nodes, to any host that serves its scope. */
static bool may_have_moved(const struct job_spec *spec, const struct host_row *host)
{
    return !spec->rules.on_all_hosts && spec->rules.cron_entry.size == 0 &&
           (spec->rules.hosts_for.size == 0 || host_serves_scope(host->scopes, spec->rules.hosts_for));
}

/* NOT_FOUND: no such job, or it may not use the host. On another host than the job's, the work becomes unknown. */
static enum status find_plan(struct apply *a, struct stray *stray, const struct host_row *host, struct job_spec *ret)
{
    struct id id;
    enum status status = state_find_job(&a->view, stray->job, strlen(stray->job), &id, a->err);
    if (!status)
        status = state_get_spec_by_id(&a->view, &id, ret, a->err);
    const bool is_placed = !status && job_runs_on_hosts(&ret->rules) && host_matches(host, ret);
    if (status || !(is_placed || may_have_moved(ret, host)))
        return status ? status : STATUS_NOT_FOUND;
    if (!is_placed)
        stray->work = 0;
    if (stray->is_recalled)
        ret->rules.reboots = 0; /* nobody knows the boot id before it */
    if (!ret->rules.on_all_hosts)
        ret->rules.hosts = texts_one(host->name);
    ret->rules.approval_role = ret->rules.ping_grace_ms = ret->rules.ping_every_ms = 0;
    ret->retry.max_attempts = 1;
    return STATUS_OK;
}

/* The values come from the job and never from the agent, because the jobs below get them. */
static enum status find_values(struct apply *a, const struct stray *stray, struct job_spec *plan, struct open_run *run)
{
    struct value_set set = {.key = 0};
    struct buffer params;
    bool is_found = false;
    buffer_init(&params, 2 * RUN_PARAMS_BYTES_MAX);
    while (!is_found && sets_next(plan->rules.sets, &set)) {
        buffer_clear(&params);
        values_merge(set.values, plan->rules.params, &params);
        is_found = !params.failed && stray_work_digest(buffer_bytes(&params), NO_BYTES) == stray->work;
    }
    const enum status status = params.failed ? apply_buffer_failed(a, &params, "the parameters of a set") : STATUS_OK;
    buffer_deinit(&params);
    if (is_found) {
        run->extras.params = set.values;
    } else if (stray_work_digest(plan->rules.params, NO_BYTES) != stray->work) {
        plan->rules.params = NO_BYTES;
        run->extras.lacks_values = run->extras.no_dependents = true;
    }
    return status;
}

/* These runs have got their turn while the state lacked the stray. On all hosts, each host gives the turns. */
static enum status take_turns_back(struct apply *a, const struct job_spec *plan, struct job_marks *marks)
{
    uint32_t count = 0;
    enum status status = job_tracks_hosts(&plan->rules) ? STATUS_OK : list_open_runs(a, plan->serial, &count);
    for (uint32_t i = 0; i < count && !status; i++) {
        struct rollout_row rollout;
        struct open_run run;
        status = need_open(a, &a->state->open_runs[i].execution, &run);
        if (status || run.phase != PHASE_READY || !run.extras.on_hosts ||
            (status = state_get_rollout(&a->view, &run.execution, &rollout, a->err)) ||
            (rollout.is_forced && run.trigger != TRIGGER_CALL))
            continue;
        run_move(&run, PHASE_WAITING, REASON_WAITING);
        marks->waiting++;
        status = save_open(a, &run);
    }
    return status;
}

/* The steps below are skipped, as in a round that was open in the snapshot. */
static enum status mark_round(struct apply *a, const struct id *round)
{
    struct round_row row;
    const enum status status = load_round(a, round, &row);
    row.is_restored = 1;
    return status ? or_absent(status) : save_round(a, round, &row);
}

/* It runs already, so a lock that is taken does not hold it. */
static enum status create_run(struct apply *a, const struct stray *stray, struct job_spec *plan)
{
    struct open_run run = {
        .execution = stray->execution, .trigger = TRIGGER_MANUAL, .scheduled_ms = id_time_ms(&stray->execution)};
    const struct id shared = due_run_id(&plan->id, run.scheduled_ms);
    struct job_marks marks;
    if (id_compare(&shared, &run.execution) == 0) {
        run.scheduled_ms++; /* no copy decides it */
    } else if (stray->due_ms > 0 && stray->due_ms <= run.scheduled_ms) {
        run.trigger = TRIGGER_SCHEDULE;
        run.scheduled_ms = stray->due_ms;
    }
    enum status status = need_marks(a, plan->serial, &marks);
    if (status || marks.active >= JOB_CONCURRENT_MAX)
        return status ? status : STATUS_NOT_FOUND;
    run.extras.no_dependents = stray->is_recalled && (marks.flags & MARKS_HAS_COPIES) != 0; /* it gets no round yet */
    status = take_turns_back(a, plan, &marks);
    if (!status)
        status = find_values(a, stray, plan, &run);
    if (!status)
        status = hold_locks(a, plan, &run);
    plan->rules.locks.size = 0;
    plan->rules.one_round_at_a_time = 0;
    begin_runs_of_job(a);
    if (!status)
        status = due_run_insert(a, plan, &marks, &run);
    if (!status && stray->is_recalled)
        status = mark_round(a, &stray->execution);
    return status ? status : save_marks(a, plan->serial, &marks);
}

/* A run of the snapshot has no locks if it waited then. */
static enum status lock_kept_run(struct apply *a, const struct id *execution, const struct job_spec *plan)
{
    struct open_run run;
    enum status status = plan->rules.locks.size > 0 ? need_open(a, execution, &run) : STATUS_NOT_FOUND;
    if (status || run.extras.locks.size > 0)
        return or_absent(status);
    status = hold_locks(a, plan, &run);
    return status ? status : save_open(a, &run);
}

/* Only a run on all hosts gives two hosts the same number. */
static bool is_further_host(const struct rollout_row *row, const struct host_run *before, const struct stray *stray)
{
    return row->has_strays && before->host != stray->host && before->attempt == stray->attempt;
}

/* A run takes further hosts, and a later attempt than the one that it has. One that has ended takes that only where the
 * restore has left it without a result. `before` NULL: it has no such host run. */
static bool takes_attempt(const struct rollout_row *row, const struct host_run *before, const struct stray *stray)
{
    if (before == NULL)
        return row->is_all ? !row->has_ended || row->has_strays : row->is_restored != 0;
    return is_further_host(row, before, stray) || (row->is_restored && before->attempt < stray->attempt &&
                                                   (!row->has_ended || before->reason == REASON_RESTORED));
}

static void describe_stray(struct rollout *r, const struct stray *stray, const struct host_row *host,
                           struct host_run *ret)
{
    *ret = (struct host_run){.execution = r->id,
                             .host = stray->host,
                             .phase = HOST_DELAYED,
                             .duration_ms = -1,
                             .exit_code = -1,
                             .status_code = -1};
    memcpy(ret->name, host->name, sizeof ret->name);
    host_run_assign(r, ret, host);
    host_run_move(ret, HOST_RUNNING, REASON_NONE); /* so no node sends it again */
    ret->timer_ms = host_run_deadline(r, ret, host);
    ret->attempt = stray->attempt;
}

/* So the command holds the locks of its job, and counts for `concurrency`. */
static enum status reopen(struct rollout *r, const struct job_spec *plan)
{
    const struct id execution = r->id;
    struct apply *a = r->a;
    struct job_marks marks;
    enum status status = need_marks(a, plan->serial, &marks);
    if (status || marks.active >= JOB_CONCURRENT_MAX)
        return status ? status : STATUS_NOT_FOUND;
    if ((status = rollout_reopen(a, &execution, plan, &marks)) || (status = take_turns_back(a, plan, &marks)) ||
        (status = save_marks(a, plan->serial, &marks)))
        return status;
    return rollout_open(a, &execution, r);
}

/* A run on one host moves to the host of the attempt. NOT_FOUND: the run does not take the attempt. */
static enum status attach(struct apply *a, const struct stray *stray, const struct job_spec *plan, bool is_new)
{
    struct rollout r;
    struct host_row host;
    struct host_run before, run;
    enum status status = rollout_open(a, &stray->execution, &r);
    if (status || r.row.is_deleted || (uint64_t)r.row.serial != plan->serial)
        return status ? status : STATUS_NOT_FOUND;
    status = state_get_host_run(&a->view, &r.id, r.row.is_all ? stray->host : (uint32_t)r.row.host, &before, a->err);
    const bool exists = status == STATUS_OK, stays = exists && before.host == stray->host;
    if (or_absent(status))
        return status;
    if (is_new ? r.row.has_ended : !takes_attempt(&r.row, exists ? &before : NULL, stray))
        return STATUS_NOT_FOUND;
    status = r.row.has_ended ? reopen(&r, plan) : STATUS_OK;
    if (!status && exists && !stays)
        status = is_further_host(&r.row, &before, stray) ? rollout_widen(&r) : write_host_run(&r, &before, NULL);
    if (!status && !is_new && r.row.is_restored)
        status = lock_kept_run(a, &r.id, plan);
    if (status || (status = load_host(a, stray->host, &host)))
        return status;
    r.row.is_restored |= r.row.is_all || stray->is_recalled;
    r.row.has_strays = 1;
    if (!r.row.is_all && r.row.stage != ROLLOUT_SELECTED) {
        rollout_move(&r.row, ROLLOUT_SELECTED);
        r.row.cursor = r.row.retry_ms = 0;
    }
    r.row.host = r.row.is_all ? 0 : stray->host;
    describe_stray(&r, stray, &host, &run);
    status = write_host_run(&r, stays ? &before : NULL, &run);
    return status ? status : rollout_close(&r);
}

static enum status take_one(struct apply *a, struct stray *stray)
{
    struct execution_row known;
    struct host_row host;
    struct job_spec plan;
    enum status status = check_time(a, stray);
    if (status || (status = load_host(a, stray->host, &host)) || (status = find_plan(a, stray, &host, &plan)))
        return status;
    status = history_read_run(&a->view, &stray->execution, &known, a->err);
    const bool is_new = status == STATUS_NOT_FOUND;
    if (is_new)
        status = create_run(a, stray, &plan);
    if (status)
        return status;
    status = attach(a, stray, &plan, is_new);
    return is_new ? or_absent(status) : status;
}

enum status apply_host_stray(struct apply *a)
{
    enum status status = STATUS_OK;
    a->item_count = take_u32(&a->body);
    for (uint32_t i = 0; i < a->item_count && !status && !a->body.failed; i++) {
        struct stray stray;
        take_stray(&a->body, &stray);
        status = a->body.failed ? STATUS_OK : take_one(a, &stray);
        if (status == STATUS_NOT_FOUND)
            apply_void_item(a, STATUS_STALE);
        status = or_absent(status);
    }
    return status || reader_done(&a->body) ? status : apply_malformed(a);
}

/* --- unknown values --- */

enum status stray_check_values(const struct execution_row *run, struct error *err)
{
    if (!run->lacks_values)
        return STATUS_OK;
    return error_set_cause(
        err, STATUS_CONFLICT, "cannot_repeat", NO_SUBJECT,
        "a restore has lost the values of this run, which began after the snapshot; trigger the job with "
        "the right values, and dismiss the problem");
}

/* --- the catch-up after a restore --- */

enum { RUNS_READ_MAX = 4 * JOB_WAITING_MAX };

static enum status begin_search(struct apply *a, const struct id *newest_run, struct stray_search *search,
                                int64_t due_ms)
{
    struct restores restores;
    struct execution_row run;
    enum status status = state_get_restores(&a->view, &restores, a->err);
    if (status || due_ms > restores_newest_ms(&restores))
        return status;
    *search = (struct stray_search){.has_begun = true, .newest = *newest_run};
    for (int i = 0; i < RUNS_READ_MAX && id_time_ms(&search->newest) > restores_newest_ms(&restores); i++) {
        if ((status = history_read_run(&a->view, &search->newest, &run, a->err)))
            return or_absent(status);
        search->newest = run.previous;
    }
    return STATUS_OK;
}

static enum status read_values_key(struct apply *a, const struct id *id, const struct execution_row *run, uint64_t *ret)
{
    struct open_run open;
    struct execution_row ended; /* the texts of `run` were valid only until the next read */
    const bool is_open = !run_status_terminal(run->status);
    const enum status status = is_open ? need_open(a, id, &open) : history_read_run(&a->view, id, &ended, a->err);
    *ret = status ? 0 : values_key(is_open ? open.extras.params : ended.params);
    return status;
}

/* A run that agents may report is none, because it may only have waited for them. */
static enum status is_of_due_time(struct apply *a, const struct id *job, const struct id *id,
                                  const struct execution_row *run, bool *ret)
{
    const struct id of_agents = due_run_id(job, run->scheduled_ms);
    *ret = id_compare(id, &of_agents) != 0 && (run->trigger == TRIGGER_SCHEDULE || run->trigger == TRIGGER_CATCHUP);
    return *ret ? apply_exists(a, KEY(&rollouts_table, id), ret) : STATUS_OK;
}

enum status strays_find_later(struct apply *a, const struct id *job, const struct id *newest_run, int64_t due_ms,
                              bool *ret)
{
    struct stray_search search = {.has_begun = false};
    struct execution_row run;
    enum status status = begin_search(a, newest_run, &search, due_ms);
    struct id at = search.newest;
    *ret = false;
    for (int i = 0; i < JOB_CONCURRENT_MAX && !status && !*ret && id_time_ms(&at) >= due_ms; i++, at = run.previous) {
        if ((status = history_read_run(&a->view, &at, &run, a->err)))
            break;
        status = run.scheduled_ms >= due_ms ? is_of_due_time(a, job, &at, &run, ret) : STATUS_OK;
    }
    return or_absent(status);
}

enum status strays_find_done(struct apply *a, const struct id *job, const struct id *newest_run,
                             struct stray_search *search, int64_t due_ms, struct buffer *done)
{
    uint64_t keys[JOB_CONCURRENT_MAX];
    struct execution_row run;
    uint32_t count = 0;
    enum status status = search->has_begun ? STATUS_OK : begin_search(a, newest_run, search, due_ms);
    struct id at = search->newest;
    for (int i = 0; i < JOB_CONCURRENT_MAX && !status && id_time_ms(&at) >= due_ms; i++, at = run.previous) {
        if ((status = history_read_run(&a->view, &at, &run, a->err)))
            break;
        bool is_done = false;
        status = run.scheduled_ms == due_ms ? is_of_due_time(a, job, &at, &run, &is_done) : STATUS_OK;
        if (!status && is_done)
            status = read_values_key(a, &at, &run, &keys[count++]);
    }
    if (count > 0)
        sets_done_add(done, due_ms, false, keys, count);
    return done->failed ? apply_buffer_failed(a, done, "a list of sets") : or_absent(status);
}
