#include "state/restore/strays.h"

#include "state/restore/rows.h"
#include "state/results/apply/results_internal.h"
#include "state/retention/history.h"
#include "state/rows/fields.h"
#include "state/sets/sets.h"

struct stray {
    uint32_t host, attempt;
    struct id execution;
    char job[JOB_NAME_TEXT_SIZE];
    uint64_t work;
    int64_t due_ms;
};

static const struct bytes unknown_config = {"{}", 2};

void stray_encode(uint32_t host, const struct id *execution, uint32_t attempt, const char *job, uint64_t work,
                  int64_t due_ms, struct buffer *out)
{
    put_tagged_header(out, COMMAND_HOST_STRAY);
    put_u32(out, host);
    put_id(out, execution);
    put_u32(out, attempt);
    put_string(out, job);
    put_u64(out, work);
    put_i64(out, due_ms);
    end_command(out);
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

/* NOT_FOUND: no such job, or it may not use the host. */
static enum status find_plan(struct apply *a, const struct stray *stray, const struct host_row *host,
                             struct job_spec *ret)
{
    struct job_row job;
    struct id id;
    enum status status = state_find_job(&a->view, stray->job, strlen(stray->job), &id, a->err);
    if (!status)
        status = apply_get(a, KEY(&jobs_table, &id), &job);
    if (!status)
        status = load_spec(a, job.serial, ret);
    if (status || !job_runs_on_hosts(&ret->rules) || !host_matches(host, ret))
        return status ? status : STATUS_NOT_FOUND;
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
        run->overrides = unknown_config;
        run->extras.no_dependents = true;
    }
    return status;
}

/* It runs already, so a lock that is taken does not hold it. */
static enum status create_run(struct apply *a, const struct stray *stray, struct job_spec *plan)
{
    struct open_run run = {
        .execution = stray->execution, .trigger = TRIGGER_MANUAL, .scheduled_ms = id_time_ms(&stray->execution)};
    const struct id shared = due_run_id(&plan->id, run.scheduled_ms);
    struct job_marks marks;
    bool has_locks;
    if (id_compare(&shared, &run.execution) == 0) {
        run.scheduled_ms++; /* no copy decides it */
    } else if (stray->due_ms > 0 && stray->due_ms <= run.scheduled_ms) {
        run.trigger = TRIGGER_SCHEDULE;
        run.scheduled_ms = stray->due_ms;
    }
    enum status status = need_marks(a, plan->serial, &marks);
    if (status || marks.active >= JOB_CONCURRENT_MAX)
        return status ? status : STATUS_NOT_FOUND;
    status = find_values(a, stray, plan, &run);
    if (!status)
        status = take_locks(a, plan, &run, &has_locks);
    plan->rules.locks.size = 0;
    begin_runs_of_job(a);
    if (!status)
        status = due_run_insert(a, plan, &marks, &run);
    return status ? status : save_marks(a, plan->serial, &marks);
}

/* Further hosts of a run on all hosts join it while it is open. NOT_FOUND: it does not take the host. */
static enum status attach(struct apply *a, const struct stray *stray, uint64_t job, bool is_new)
{
    struct rollout r;
    struct host_row host;
    struct host_run before;
    enum status status = rollout_open(a, &stray->execution, &r);
    if (status || r.row.has_ended || (uint64_t)r.row.serial != job || !(is_new || r.row.is_all) ||
        (status = load_host(a, stray->host, &host)))
        return status ? status : STATUS_NOT_FOUND;
    status = state_get_host_run(&a->view, &r.id, stray->host, &before, a->err);
    const bool exists = status == STATUS_OK;
    const bool is_awaited = exists && r.row.is_restored && before.attempt == 0;
    if (or_absent(status) || (exists && !is_new && !is_awaited))
        return status ? status : STATUS_NOT_FOUND;
    struct host_run run = {.execution = r.id, .host = stray->host, .phase = HOST_DELAYED};
    memcpy(run.name, host.name, sizeof run.name);
    r.row.is_restored |= r.row.is_all;
    if (!r.row.is_all && r.row.stage != ROLLOUT_SELECTED)
        rollout_move(&r.row, ROLLOUT_SELECTED);
    r.row.host = r.row.is_all ? 0 : stray->host;
    host_run_assign(&r, &run, &host);
    run.attempt = stray->attempt;
    host_run_move(&run, HOST_RUNNING, REASON_NONE); /* so no node sends it again */
    run.timer_ms = host_run_deadline(&r, &run, &host);
    status = write_host_run(&r, exists ? &before : NULL, &run);
    return status ? status : rollout_close(&r);
}

enum status apply_host_stray(struct apply *a)
{
    struct stray stray = {.host = take_u32(&a->body)};
    struct execution_row known;
    struct host_row host;
    struct job_spec plan;
    stray.execution = take_id(&a->body);
    stray.attempt = take_u32(&a->body);
    take_string(&a->body, stray.job, sizeof stray.job);
    stray.work = take_u64(&a->body);
    stray.due_ms = take_i64(&a->body);
    if (!reader_done(&a->body))
        return apply_malformed(a);
    enum status status = check_time(a, &stray);
    if (status || (status = load_host(a, stray.host, &host)) || (status = find_plan(a, &stray, &host, &plan)))
        return status == STATUS_NOT_FOUND ? apply_refuse(a, STATUS_STALE) : status;
    status = history_read_run(&a->view, &stray.execution, &known, a->err);
    const bool is_new = status == STATUS_NOT_FOUND;
    if (is_new)
        status = create_run(a, &stray, &plan);
    const bool is_created = is_new && !status;
    if (!status)
        status = attach(a, &stray, plan.serial, is_new);
    return status == STATUS_NOT_FOUND && !is_created ? apply_refuse(a, STATUS_STALE) : or_absent(status);
}

/* --- unknown values --- */

bool stray_lacks_values(struct bytes overrides)
{
    return texts_equal(overrides, unknown_config);
}

enum status stray_check_values(struct bytes overrides, struct error *err)
{
    if (!stray_lacks_values(overrides))
        return STATUS_OK;
    return error_set(err, STATUS_CONFLICT,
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
    const bool is_open = !run_status_terminal(run->status);
    const enum status status = is_open ? apply_need(a, KEY(&open_table, id), &open) : STATUS_OK;
    *ret = status ? 0 : values_key(is_open ? open.extras.params : run->params);
    return status;
}

enum status strays_find_done(struct apply *a, const struct id *job, const struct id *newest_run,
                             struct stray_search *search, int64_t due_ms, struct buffer *done)
{
    const struct id of_agents = due_run_id(job, due_ms); /* it may only have waited for a report */
    uint64_t keys[JOB_CONCURRENT_MAX];
    struct execution_row run;
    uint32_t count = 0;
    enum status status = search->has_begun ? STATUS_OK : begin_search(a, newest_run, search, due_ms);
    struct id at = search->newest;
    for (int i = 0; i < JOB_CONCURRENT_MAX && !status && id_time_ms(&at) >= due_ms; i++, at = run.previous) {
        if ((status = history_read_run(&a->view, &at, &run, a->err)))
            break;
        if (run.scheduled_ms == due_ms && id_compare(&at, &of_agents) != 0 &&
            (run.trigger == TRIGGER_SCHEDULE || run.trigger == TRIGGER_CATCHUP))
            status = read_values_key(a, &at, &run, &keys[count++]);
    }
    if (count > 0)
        sets_done_add(done, due_ms, false, keys, count);
    return done->failed ? apply_buffer_failed(a, done, "a list of sets") : or_absent(status);
}
