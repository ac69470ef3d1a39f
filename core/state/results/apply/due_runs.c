/* The ordinary run of a due time that agents may report. The leader or a report creates it, whichever comes first. */
#include <stdlib.h>
#include <strings.h>

#include "lib/base/time_order.h"
#include "state/copies/read.h"
#include "state/health/apply/health_internal.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/hosts/match.h"
#include "state/results/apply/results_internal.h"
#include "state/retention/apply_internal.h"
#include "state/retention/history.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/runs/apply/runs_internal.h"

enum status due_run_next(struct apply *a, uint64_t job, int64_t from_ms, struct id *ret)
{
    struct id first = {{0}};
    store_be64(first.bytes, (uint64_t)from_ms << 16); /* an id begins with 6 bytes of its time */
    struct rows rows =
        rows_from(&a->view, KEY(&reported_rollouts_table, job), KEY(&reported_rollouts_table, job, &first), a->err);
    enum status status = rows_first_key(&rows);
    *ret = status ? (struct id){{0}} : key_id(&rows.key, 1);
    return status;
}

/* --- its place in the chain of the job's runs --- */

struct place {
    struct id previous, next; /* next zero: it is the newest */
};

/* The search begins at the next round, and passes only triggered runs. */
static enum status find_place(struct apply *a, uint64_t job, const struct job_marks *marks, const struct id *id,
                              struct place *ret)
{
    enum { STEPS_MAX = 64 };
    struct execution_row run;
    struct id round;
    *ret = (struct place){.previous = marks->newest};
    if (id_compare(&marks->newest, id) < 0)
        return STATUS_OK;
    enum status status = due_run_next(a, job, id_time_ms(id) + 1, &round);
    if (!status && !(status = history_read_run(&a->view, &round, &run, a->err)))
        *ret = (struct place){run.previous, round};
    status = or_absent(status);
    for (int i = 0; i < STEPS_MAX && !status && id_compare(&ret->previous, id) > 0; i++) {
        status = history_read_run(&a->view, &ret->previous, &run, a->err);
        if (!status)
            *ret = (struct place){run.previous, ret->previous};
    }
    return or_absent(status);
}

static enum status run_exists(struct apply *a, const struct id *id, bool *ret)
{
    struct execution_row run;
    struct rollout_row deleted;
    enum status status = history_read_run(&a->view, id, &run, a->err);
    if (status == STATUS_NOT_FOUND)
        status = state_get_rollout(&a->view, id, &deleted, a->err);
    *ret = status == STATUS_OK;
    return or_absent(status);
}

static enum status insert_run(struct apply *a, const struct job_spec *spec, struct job_marks *marks,
                              struct open_run *run, bool is_awaited, const struct placement_node *node)
{
    static const struct placement_node any = {.session = 1}; /* a run on hosts needs no node */
    const struct id newest = marks->newest;
    struct place place;
    enum status status = find_place(a, spec->serial, marks, &run->execution, &place);
    if (status)
        return status;
    marks->newest = place.previous;
    if (is_awaited && marks->active >= JOB_CONCURRENT_MAX + JOB_WAITING_MAX)
        status = skip_run(a, spec, marks, run, REASON_QUEUE_FULL, NULL);
    else
        status = begin_run(a, spec, marks, run, is_awaited, is_awaited ? &any : node);
    if (status || id_is_zero(&place.next))
        return status;
    marks->newest = newest;
    return relink_run(a, &place.next, &run->execution);
}

enum status due_run_insert(struct apply *a, const struct job_spec *plan, struct job_marks *marks, struct open_run *run)
{
    return insert_run(a, plan, marks, run, true, NULL);
}

/* --- due times that an old decider has left --- */

static bool was_not_run(const struct host_run *run)
{
    return run->attempt == 0 && run->is_autonomous &&
           (run->phase == HOST_AWAITED || (run->is_unanswered && run->outcome == RUN_SKIPPED));
}

enum status due_run_is_left_to(struct rollout *r, uint32_t host, bool *ret)
{
    struct host_run old;
    struct copy_row copy;
    struct job_spec spec; /* a run that has ended has no plan */
    *ret = false;
    if (r->row.is_all || r->row.host == 0 || r->row.host == host || !has_rule(r->a, RULE_LEFT_TIMES))
        return STATUS_OK;
    enum status status = need_host_run(r, (uint32_t)r->row.host, &old);
    if (!status && was_not_run(&old) && !(status = load_spec(r->a, (uint64_t)r->row.serial, &spec)) &&
        !(status = state_get_copy(&r->a->view, &spec.id, host, &copy, r->a->err)))
        *ret = copy_covers(&copy, r->row.scheduled_ms);
    return or_absent(status);
}

enum status due_run_take_over(struct rollout *r, uint32_t serial, struct host_run *ret)
{
    struct host_run old;
    struct host_row host;
    enum status status = load_host(r->a, serial, &host);
    if (status || (status = need_host_run(r, (uint32_t)r->row.host, &old)))
        return status;
    *ret = (struct host_run){.execution = r->id,
                             .host = serial,
                             .phase = HOST_AWAITED,
                             .duration_ms = -1,
                             .exit_code = -1,
                             .status_code = -1};
    memcpy(ret->name, host.name, sizeof ret->name);
    r->row.host = serial;
    return write_host_run(r, &old, NULL);
}

enum status due_run_find(struct apply *a, const struct job_spec *spec, int64_t due_ms, enum due_run *ret)
{
    const struct id id = due_run_id(&spec->id, due_ms);
    struct rollout_row row;
    struct host_run run;
    bool exists = false;
    enum status status = run_exists(a, &id, &exists);
    *ret = exists ? DUE_RUN_STANDS : DUE_RUN_NONE;
    if (status || !exists || (status = state_get_rollout(&a->view, &id, &row, a->err)) || !row.has_ended ||
        row.is_all || (status = state_get_host_run(&a->view, &id, (uint32_t)row.host, &run, a->err)))
        return or_absent(status);
    *ret = was_not_run(&run) ? DUE_RUN_WAS_NOT_RUN : DUE_RUN_STANDS;
    return STATUS_OK;
}

/* --- by the leader --- */

/* The policy of the job does not apply to a run that its agent decides. */
static enum status is_agents(struct apply *a, const struct job_spec *spec, int64_t due_ms, bool *ret)
{
    const char *name = spec->rules.on_all_hosts ? NULL : job_named_host(&spec->rules);
    struct host_row host;
    struct copy_row copy;
    *ret = spec->rules.is_autonomous != 0;
    if (*ret || name == NULL)
        return STATUS_OK;
    enum status status = state_find_host(&a->view, name, &host, a->err);
    if (!status)
        status = state_get_copy(&a->view, &spec->id, host.serial, &copy, a->err);
    *ret = !status && copy_covers(&copy, due_ms);
    return or_absent(status);
}

/* A report took the time for one that only its host has. If that round has ended, further hosts join as they report. */
static enum status widen_round(struct apply *a, const struct job_spec *spec, const struct id *id)
{
    struct rollout r;
    enum status status = spec->rules.on_all_hosts ? rollout_open(a, id, &r) : STATUS_NOT_FOUND;
    if (status || !r.row.is_all || !r.row.assigns_none || r.row.has_ended || r.row.stage != ROLLOUT_SELECTED)
        return or_absent(status);
    rollout_move(&r.row, ROLLOUT_SELECTING);
    return rollout_flush(&r);
}

enum status due_run_begin(struct apply *a, const struct job_spec *spec, struct job_marks *marks, struct open_run *run,
                          const struct placement_node *node, bool *ret_begun)
{
    bool is_awaited = false;
    run->execution = due_run_id(&spec->id, run->scheduled_ms);
    enum status status = run_exists(a, &run->execution, ret_begun);
    if (status || *ret_begun)
        return status ? status : widen_round(a, spec, &run->execution);
    status = is_agents(a, spec, run->scheduled_ms, &is_awaited);
    if (!status)
        status = insert_run(a, spec, marks, run, is_awaited, node);
    *ret_begun = run->phase != 0;
    return status;
}

/* --- by a report --- */

/* The job on all hosts or on this one, and with nothing that could hold the run. */
static void make_plan(struct job_spec *spec, const struct host_row *host)
{
    if (!job_runs_on_hosts(&spec->rules) || !spec->rules.on_all_hosts)
        spec->rules.hosts = texts_one(host->name);
    spec->rules.locks.size = 0;
    spec->rules.one_round_at_a_time = 0;
    spec->rules.ping_grace_ms = spec->rules.ping_every_ms = 0;
    spec->placement = PLACEMENT_ANY;
}

/* *ret_is_stale: the job had been edited by then, so other hosts may not have had that due time. */
static enum status take_version(struct apply *a, const struct job_spec *spec, const struct due_report *item,
                                struct open_run *run, bool *ret_is_stale)
{
    struct job_row job;
    *ret_is_stale = false;
    if (item->job_version == 0 || item->job_version >= spec->version)
        return STATUS_OK;
    enum status status = apply_find(a, KEY(&versions_table, spec->serial, item->job_version));
    if (!status) {
        run->job_version = item->job_version;
        memcpy(run->executor, spec->executor, sizeof run->executor);
    }
    if (or_absent(status))
        return status;
    status = apply_get(a, KEY(&versions_table, spec->serial, item->job_version + 1), &job);
    if (status == STATUS_NOT_FOUND)
        status = apply_get(a, KEY(&jobs_table, &spec->id), &job);
    *ret_is_stale = !status && job.updated_ms < item->due_ms;
    return or_absent(status);
}

enum status due_report_find_outdated(struct apply *a, uint64_t job, const struct due_report *item, int64_t *ret_ms)
{
    struct job_copies copies;
    TRY(state_get_job_copies(&a->view, &item->job, &copies, a->err));
    struct job_row version = {.updated_ms = 0};
    TRY(or_absent(apply_get(a, KEY(&versions_table, job, item->job_version), &version)));
    *ret_ms = INT64_MAX;
    if (copies.reset_ms <= version.updated_ms)
        return STATUS_OK;

    /* Only the newest change of the due times is recorded, so any edit before it may have been another one. */
    const enum status status = apply_get(a, KEY(&versions_table, job, item->job_version + 1), &version);
    *ret_ms = status ? copies.reset_ms : earlier(version.updated_ms, copies.reset_ms);
    return or_absent(status);
}

/* Whether the host has an old version of the job, and no edit since then has moved the due times. */
static enum status find_if_times_stayed(struct apply *a, const struct job_spec *spec, const struct due_report *item,
                                        bool *ret)
{
    if (!has_rule(a, RULE_OLD_COPIES) || item->job_version >= spec->version)
        return STATUS_OK;

    int64_t outdated_ms;
    TRY(due_report_find_outdated(a, spec->serial, item, &outdated_ms));
    *ret = outdated_ms == INT64_MAX;
    return STATUS_OK;
}

/* Each host starts at its own time. Other schedules have only whole seconds. */
static bool is_boot(const struct job_spec *spec, int64_t due_ms)
{
    for (uint32_t i = 0; i < spec->schedule_count; i++)
        if (strcasecmp(spec->schedules[i], "@reboot") == 0)
            return spec->schedule_count == 1 || due_ms % 1000 != 0;
    return false;
}

static enum status restrict_round(struct apply *a, const struct id *id, bool assigns_none, bool is_alone)
{
    struct rollout r;
    enum status status = rollout_open(a, id, &r);
    if (status)
        return or_absent(status);
    r.row.assigns_none = assigns_none;
    if (is_alone)
        rollout_move(&r.row, ROLLOUT_SELECTED);
    return rollout_flush(&r);
}

enum status due_run_create(struct apply *a, uint64_t job, const struct due_report *item)
{
    struct open_run run = {.execution = due_run_id(&item->job, item->due_ms),
                           .trigger = item->is_catchup ? TRIGGER_CATCHUP : TRIGGER_SCHEDULE,
                           .scheduled_ms = item->due_ms,
                           .extras.moved_from_ms = item->is_early ? 0 : item->moved_from_ms};
    struct backlog backlog;
    struct job_marks marks;
    struct job_spec spec;
    struct host_row host;
    bool exists;
    enum status status = run_exists(a, &run.execution, &exists);
    if (status || exists || (status = load_backlog(a, job, &backlog)) || (status = need_marks(a, job, &marks)) ||
        (status = load_host(a, item->host, &host)) || (status = need_spec(a, job, &spec)))
        return or_absent(status);
    const bool is_undecided = item->due_ms > marks.mark_ms && spec.enabled;
    const bool is_leaders = is_undecided && !spec.rules.is_autonomous && job_runs_on_hosts(&spec.rules) &&
                            (marks.flags & MARKS_AWAITS_HANDOVER) == 0; /* it may have other hosts to assign */
    if (is_leaders || item->due_ms <= backlog.expired_ms || marks.active >= JOB_CONCURRENT_MAX)
        return STATUS_OK;
    struct copy_row copy = {.has_left = 0};
    if (spec.rules.cron_entry.size > 0 &&
        (status = or_absent(state_get_copy(&a->view, &item->job, item->host, &copy, a->err))))
        return status;

    const bool is_own_time = !spec.rules.on_all_hosts || copy_is_in_other_zone(&copy, spec.timezone) ||
                             is_boot(&spec, item->due_ms) || item->is_early;
    bool is_due_for_all = false;
    if (!is_own_time && is_undecided && spec.rules.is_autonomous)
        TRY(find_if_times_stayed(a, &spec, item, &is_due_for_all));
    bool is_stale = false;
    if (!is_due_for_all)
        TRY(take_version(a, &spec, item, &run, &is_stale));
    const bool is_alone = is_own_time || is_stale;

    make_plan(&spec, &host);
    begin_runs_of_job(a);
    status = due_run_insert(a, &spec, &marks, &run);
    if (!status)
        status = save_marks(a, job, &marks);
    const bool is_live = is_undecided && spec.rules.is_autonomous && llabs(a->wall_ms - item->due_ms) <= LATE_MS;
    return status ? status : restrict_round(a, &run.execution, !is_live || is_alone, is_alone);
}

/* --- its dependents --- */

enum status due_run_note_delay(struct rollout *r)
{
    struct step step;
    enum status status =
        r->row.delay_ms > 0 ? load_step(r->a, &r->id, (uint64_t)r->row.serial, &step) : STATUS_NOT_FOUND;
    if (status)
        return or_absent(status);
    step.row.delay_ms = r->row.delay_ms;
    return save_step(r->a, &step);
}

enum status due_run_repair(struct rollout *r, const struct job_result *result)
{
    struct step step;
    enum status status = load_step(r->a, &r->id, (uint64_t)r->row.serial, &step);
    if (status || !step_has_result(&step.row) || step.row.end.status != RUN_SKIPPED)
        return or_absent(status);
    step.row.end = result->end;
    step.row.flags |= ROUND_IS_REPAIR | ROUND_WAITS | STEP_IS_LATE;
    step.row.delay_ms = r->row.delay_ms;
    return step_settle_stored(r->a, &step);
}
