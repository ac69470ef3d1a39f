/* A step can lack due times that have had no round: its first job has missed them, or is autonomous and has run them
 * during a long outage. The retry starts a round at the highest job that has not done the work. */
#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/messages/cause.h"
#include "model/scope.h"
#include "node/views/backfill/joins.h"
#include "node/views/retry/plan_internal.h"
#include "state/copies/read.h"
#include "state/jobs/selection.h"
#include "state/results/ledger.h"
#include "state/rounds/conditions.h"
#include "state/tables.h"

/* --- the first job is autonomous --- */

struct reports {
    uint32_t hosts, successes, unknown;
};

static enum status count_report(struct retry_planner *p, const struct work_key *work, const struct copy_row *copy,
                                struct reports *reports)
{
    struct ledger ledger;
    TRY(state_get_ledger(p->view, work->serial, copy->host, &ledger, p->err));

    /* The agent may have run the time, or may still catch it up. */
    const bool is_awaited =
        copy->stage == COPY_ACTIVE && copy_covers(copy, work->due_ms) && ledger_last_ms(&ledger) < work->due_ms;
    if (is_awaited) {
        plan_suggest(p, "host list");
        return error_set(p->err, STATUS_CONFLICT,
                         "a host has not reported these due times of %s yet; wait for that host, or remove it",
                         copy->name);
    }

    const struct result_range *range = ledger_find(&ledger, work->due_ms);
    /* Between two failures, the work is missing whether the host was due or not. */
    const bool is_missing = range != NULL && range->first_ms <= work->due_ms && run_status_is_failure(range->outcome);
    const enum run_status outcome = is_missing ? range->outcome : result_range_outcome(range, work->due_ms);
    reports->hosts++;
    reports->successes += outcome == RUN_SUCCESS;
    reports->unknown += outcome == RUN_PENDING || outcome == RUN_LOST;
    return STATUS_OK;
}

static enum status count_reports(struct retry_planner *p, const struct work_key *work, struct reports *ret)
{
    struct job_spec spec;
    TRY(state_get_spec(p->view, work->serial, &spec, p->err));

    for (struct copy_row copy = {.host = 0};;) {
        const enum status status = state_next_copy_of_job(p->view, &spec.id, copy.host, &copy, p->err);
        if (status)
            return or_absent(status);
        TRY(count_report(p, work, &copy, ret));
    }
}

static enum status find_plain_step(struct retry_planner *p, uint64_t first, bool *ret)
{
    struct rows children = rows_of(p->view, KEY(&children_table, first), p->err);
    struct counting_jobs jobs = {.has_plain = false};
    enum status status = STATUS_OK;
    while (!status && !jobs.has_plain && rows_next_key(&children))
        status = state_find_counting_jobs(p->view, key_number(&children.key, 1), &jobs, p->err);
    *ret = jobs.has_plain;
    return rows_end(&children, status);
}

static enum status use_reports(struct retry_planner *p, struct problem_part *part, struct missing_work *work)
{

    struct reports reports = {.hosts = 0};
    bool has_plain_step = false;
    TRY(count_reports(p, &(struct work_key){work->serial, work->values, part->due_ms}, &reports));
    TRY(find_plain_step(p, work->serial, &has_plain_step));

    const bool is_known = reports.hosts > 0 && reports.unknown == 0;
    if (!is_known)
        part->reason = REASON_NOT_REPORTED;
    work->takes_reports = true;
    work->is_harmless = is_known && reports.successes == reports.hosts && !has_plain_step;
    return STATUS_OK;
}

/* --- the first job has done the time since, without its steps --- */

static enum status find_only_parent(struct retry_planner *p, uint64_t serial, int64_t due_ms, uint64_t *ret)
{
    struct job_spec spec;
    TRY(state_get_spec(p->view, serial, &spec, p->err));
    if (spec.rules.depends_count != 1) {
        char time[TIME_TEXT_SIZE];
        time_format(due_ms, time);
        return error_set_cause(
            p->err, STATUS_CONFLICT, "cannot_repeat", NO_SUBJECT,
            "no round has the inputs of %s for %s; run the whole pipeline again (job backfill --include-done), or dismiss the problem",
            spec.name, time);
    }

    struct rows parents = rows_of(p->view, KEY(&parents_table, serial), p->err);
    TRY(rows_first_key(&parents));
    *ret = key_number(&parents.key, 1);
    if (!scope_has_job(p->view, *ret, p->request->reader->scope))
        return error_set(p->err, STATUS_FORBIDDEN, "these due times need a job outside of your scope");
    return STATUS_OK;
}

/* Moves `work` up until its parent has a success. The walk ends, because dependencies have no cycle. */
static enum status climb(struct retry_planner *p, struct missing_work *work)
{
    for (;;) {
        struct work_key key = {work->serial, work->values, work->part->due_ms};
        TRY(check_open_runs(p, &key, false));
        TRY(find_only_parent(p, work->serial, key.due_ms, &key.serial));
        TRY(find_run_of_time(p, &key, true, &work->parent_run));
        if (!id_is_zero(&work->parent_run))
            return STATUS_OK;
        work->serial = key.serial;
    }
}

/* A run that has started no steps has its outputs only in its document. NOT_FOUND: the work has no success. */
static enum status add_outputs(struct retry_planner *p, const struct work_key *work, struct buffer *out)
{
    struct id success;
    struct job_spec spec;
    struct execution_row run;
    TRY(find_run_of_time(p, work, true, &success));
    TRY(state_get_spec(p->view, work->serial, &spec, p->err));
    TRY(state_get_execution(p->view, &success, &run, p->err));

    auto_json cJSON *outputs = document_member_parse(run.json, "outputs");
    TRY(outputs_add_of_job(&spec.id, outputs, out, p->err));
    if (out->failed)
        return error_set(p->err, STATUS_CONFLICT, "the outputs of the jobs above are too large for a retry");
    return STATUS_OK;
}

enum status collect_inputs(struct retry_planner *p, const struct work_key *work, struct buffer *ret)
{
    struct link_walk above;
    enum status status = STATUS_OK;
    link_walk_init(&above, p->view, &parents_table, work->serial, p->err);
    while (!status && link_walk_next(&above))
        if (above.is_new && scope_has_job(p->view, above.to, p->request->reader->scope))
            status = or_absent(add_outputs(p, &(struct work_key){above.to, work->values, work->due_ms}, ret));
    return link_walk_end(&above, status);
}

static enum status check_round_has_ended(struct retry_planner *p, const struct id *run)
{
    struct round round;
    TRY(state_find_round(p->view, run, &round, p->err));
    if (round.row.active > 0)
        return error_set(p->err, STATUS_CONFLICT, "an open round is already doing this work; wait for its end");
    return STATUS_OK;
}

enum status find_work_above(struct retry_planner *p, const struct problem_key *step, bool is_autonomous,
                            struct problem_part *part, struct missing_work *ret)
{
    const struct work_key first = {(uint64_t)part->culprit, step->values, part->due_ms};
    *ret = (struct missing_work){.serial = first.serial, .values = first.values, .part = part, .nodes = ""};

    struct id success;
    TRY(find_run_of_time(p, &first, true, &success));
    if (id_is_zero(&success) && is_autonomous)
        return use_reports(p, part, ret);
    if (id_is_zero(&success))
        return STATUS_OK;

    TRY(check_round_has_ended(p, &success));
    ret->serial = step->serial;
    TRY(climb(p, ret));
    return check_round_has_ended(p, &ret->parent_run);
}
