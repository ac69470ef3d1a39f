#include "node/views/retry/advice.h"

#include "lib/base/clock.h"
#include "lib/base/messages/cause.h"
#include "state/hosts/read.h"
#include "state/problems/identity.h"
#include "state/tables.h"

#include <stdio.h>
#include <string.h>

enum {
    ADVICE_WORK_MAX = 50000, /* rows that the plans for one response may read, roughly */
    PIECE_WORK = 50,         /* for one due time, without its hosts and later runs */
    HOST_WORK = 4,
};

struct options {
    bool force, includes_lost;
};

/* --- an estimate --- */

static enum status note_if_lost(struct state_view *view, const struct problem_part *part, struct options *options,
                                struct error *err)
{
    struct rollout_row rollout;
    TRY(row_get_or_zeros(view, KEY(&rollouts_table, &part->execution), &rollout, err));
    const int64_t unknown =
        rollout.counts[RUN_LOST] + rollout.counts[HOST_STATUS_UNKNOWN] + rollout.unreported + rollout.left_out;
    options->includes_lost |= unknown > 0 || work_may_be_done(part->status, part->reason);
    return STATUS_OK;
}

static enum status estimate_lost(struct state_view *view, const struct problem *problem, struct options *options,
                                 struct error *err)
{
    TRY(note_if_lost(view, &problem->failed, options, err));
    TRY(note_if_lost(view, &problem->missed, options, err));
    TRY(note_if_lost(view, &problem->blocked, options, err));
    if (problem->key.kind != PROBLEM_TIMES)
        return STATUS_OK;

    struct rows rows = rows_of(view, KEY(&problem_times_table, problem->key.serial, problem->key.values), err);
    struct problem_time time;
    enum status status = STATUS_OK;
    for (uint32_t left = RETRY_ACTIONS_MAX; !status && left > 0 && rows_next(&rows, &time);
         left -= time.event != EVENT_NONE)
        status = note_if_lost(view, &time.part, options, err);
    return rows_end(&rows, status);
}

static enum status estimate_force(struct state_view *view, const struct problem *problem, const struct job_marks *marks,
                                  struct options *options, struct error *err)
{
    const int64_t due_ms = problem->key.kind == PROBLEM_WORK ? problem->last_ms : problem->since_ms;
    const bool has_later = marks->last_run_ms > due_ms && marks->success_ms > due_ms;
    const bool may_overwrite = has_later && problem->total == 0 && problem->key.kind <= PROBLEM_TIMES;
    struct counting_jobs jobs = {.has_plain = false};
    if (may_overwrite)
        TRY(state_find_counting_jobs(view, problem->key.serial, &jobs, err));
    options->force = jobs.has_plain || problem->blocked.count > 0;
    return STATUS_OK;
}

/* --- a plan --- */

static enum status may_plan(const struct health_reader *reader, struct state_view *view, const struct problem *problem,
                            const struct job_marks *marks, bool *ret, struct error *err)
{
    *ret = reader->advice_work == NULL;
    if (*ret)
        return STATUS_OK;

    struct job_spec spec;
    struct host_census census = {.hosts = 0};
    TRY(state_get_spec(view, problem->key.serial, &spec, err));
    if (spec.rules.on_all_hosts)
        TRY(state_get_census(view, &census, err));

    const int64_t times = problem->key.kind == PROBLEM_TIMES ? problem->count : 1;
    const uint64_t pieces = (uint64_t)(times < ADVICE_PIECES_MAX ? times : ADVICE_PIECES_MAX);
    const uint64_t calls = problem->key.kind == PROBLEM_CALLS ? (uint64_t)problem->count : 0;
    const uint64_t work =
        calls + pieces * (PIECE_WORK + HOST_WORK * (uint64_t)census.hosts + marks->executions + marks->active);
    *ret = *reader->advice_work + work <= ADVICE_WORK_MAX;
    if (*ret)
        *reader->advice_work += work;
    return STATUS_OK;
}

/* A partial plan has seen only the oldest due times, so a retry may still do the others. */
static void advise_dismissal(const struct problem *problem, const struct retry_plan *plan, struct retry_advice *advice)
{
    char id[ID_TEXT_SIZE];
    char time[TIME_TEXT_SIZE] = "";
    id_format(PROBLEM_ID_PREFIX, &problem->id, id);
    if (plan->is_partial)
        time_format(plan->first_due_ms, time);
    (void)snprintf(advice->command, sizeof advice->command, "chronosctl problem dismiss --comment reviewed %s%s%s", id,
                   plan->is_partial ? " --due " : "", time);
}

static enum status ask_planner(const struct health_reader *reader, struct state_view *view,
                               const struct problem *problem, struct options *options, struct retry_advice *advice,
                               struct error *err)
{

    /* An open run for a later time will cover a problem of the kind WORK, so the advice is to wait for that run. */
    const struct retry_request request = {.target = RETRY_OF_PROBLEM,
                                          .advised = problem,
                                          .force = problem->key.kind != PROBLEM_WORK,
                                          .includes_lost = true,
                                          .reader = reader,
                                          .zones = reader->zones};
    struct retry_plan plan;
    struct error refusal = {.code = STATUS_OK};
    const enum status status = retry_plan_init(&plan, view, &request, &refusal);
    const bool is_partial = plan.is_partial;
    *options = (struct options){plan.needs_force, plan.needs_lost};
    if (status) {
        advice->refusal = refusal;
        advice->refusal.code = status;
        memcpy(advice->command, plan.remedy, sizeof advice->command);
    }

    const struct message_cause *cause = &advice->refusal.cause;
    if (cause_is(cause, "cannot_repeat") && plan.remedy[0] == '\0')
        advise_dismissal(problem, &plan, advice);
    if (cause_is(cause, "job_quarantined"))
        (void)snprintf(advice->command, sizeof advice->command, "chronosctl job enable %.*s", JOB_NAME_TEXT_SIZE,
                       cause_subject(cause).name);
    retry_plan_deinit(&plan);

    return is_partial ? estimate_lost(view, problem, options, err) : STATUS_OK;
}

enum status retry_advise(const struct health_reader *reader, struct state_view *view, const struct problem *problem,
                         struct retry_advice *ret, struct error *err)
{
    *ret = (struct retry_advice){.command = ""};
    struct job_marks marks;
    bool plans = false;
    TRY(state_get_marks(view, problem->key.serial, &marks, err));
    TRY(may_plan(reader, view, problem, &marks, &plans, err));

    struct options options = {.force = false};
    if (plans) {
        TRY(ask_planner(reader, view, problem, &options, ret, err));
    } else {
        TRY(estimate_force(view, problem, &marks, &options, err));
        TRY(estimate_lost(view, problem, &options, err));
    }
    if (ret->refusal.code != STATUS_OK)
        return STATUS_OK;

    char id[ID_TEXT_SIZE];
    id_format(PROBLEM_ID_PREFIX, &problem->id, id);
    (void)snprintf(ret->command, sizeof ret->command, "chronosctl retry %s%s%s", id,
                   options.includes_lost ? " --include-lost" : "", options.force ? " --force" : "");
    return STATUS_OK;
}
