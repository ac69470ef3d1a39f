#include "state/problems/apply/problems_internal.h"

#include <string.h>

#include "lib/base/codec.h"
#include "state/jobs/selection.h"
#include "state/problems/classes.h"
#include "state/retention/history.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/values.h"
#include "state/runs/ended.h"

static enum status add_backfill(struct job_problems *p, struct problem *problem, const struct backfill_row *row)
{
    problem->since_ms = row->cursor_ms + 1;
    problem->last_ms = row->to_ms;
    problem->count = row->total - row->position;
    problem->missed = (struct problem_part){
        .count = problem->count, .due_ms = row->to_ms, .status = RUN_SKIPPED, .reason = REASON_RESTORED};
    return problem_settle(p, problem);
}

enum status problems_follow_backfill(struct apply *a, uint64_t serial, const struct id *id,
                                     const struct backfill_row *row)
{
    if (!has_rule(a, RULE_DROPPED_WORK))
        return STATUS_OK;

    const struct problem_key key = {serial, 0, PROBLEM_BACKFILL, hash64(0, id->bytes, ID_SIZE)};
    bool is_listed = false;
    TRY(apply_exists(a, KEY(&problems_table, serial, 0, key.kind, key.variant), &is_listed));
    if (is_listed == (row != NULL))
        return STATUS_OK;

    struct job_problems p;
    TRY(job_problems_open(a, serial, &p));
    if (row == NULL)
        return job_problems_close(&p, problem_delete(&p, &key));
    return job_problems_close(&p, add_backfill(&p, &(struct problem){.key = key, .backfill = *id}, row));
}

static enum status remove_recalled(struct job_problems *p, struct id at, const struct decided_range *range)
{
    for (int i = 0; i < PROBLEM_TIMES_MAX && id_time_ms(&at) >= range->first_ms; i++) {
        struct execution_row run;
        TRY(history_read_run(&p->a->view, &at, &run, p->a->err));
        at = run.previous;
        const bool is_in_range = run.scheduled_ms >= range->first_ms && run.scheduled_ms <= range->last_ms;
        const bool is_due = is_in_range && run.trigger == TRIGGER_SCHEDULE && !run.lacks_values;
        if (!is_due || run.status != RUN_SUCCESS)
            continue;
        if (work_end_of(&(struct step_end){.status = RUN_SUCCESS, .reason = ended_reason(&run)}, true) != WORK_DONE)
            continue;

        struct problem problem;
        TRY(problem_load(p, &(struct problem_key){p->serial, values_key(run.params), PROBLEM_TIMES, 0}, &problem));
        TRY(times_remove(p, &problem, run.scheduled_ms));
        TRY(problem_settle(p, &problem));
    }
    return STATUS_OK;
}

enum status problems_take_recalled(struct apply *a, uint64_t serial, const struct id *newest_run,
                                   const struct decided_range *range)
{
    if (range->reason != REASON_RESTORED || !has_rule(a, RULE_DROPPED_WORK))
        return STATUS_OK;

    struct job_problems p;
    TRY(job_problems_open(a, serial, &p));
    return job_problems_close(&p, or_absent(remove_recalled(&p, *newest_run, range)));
}

enum status problems_release_step(struct apply *a, const struct step *step)
{
    bool has_problems = false;
    TRY(job_has_problems(a, step->serial, &has_problems));
    if (!has_problems || step->row.origin == 0)
        return STATUS_OK;

    struct values_row params;
    TRY(apply_get_or_zeros(a, KEY(&round_params_table, &step->round, step->row.origin), &params));
    const struct work work = {.serial = step->serial, .values = values_key(params.list)};

    struct job_problems p;
    TRY(job_problems_open(a, step->serial, &p));
    return job_problems_close(&p, problems_unblock(&p, &work, step->row.scheduled_ms, step->row.scheduled_ms));
}

static bool text_is(struct bytes text, const char *word)
{
    return text.size == strlen(word) && memcmp(text.data, word, text.size) == 0;
}

static bool keeps_alerts(struct bytes notifier)
{
    const struct bytes config = document_member(notifier, "config");
    if (config.size == 0 || !text_is(document_member_text(notifier, "executor"), "http"))
        return false;

    const struct bytes form = document_member_text(config, "form");
    return form.size == 0 || text_is(form, "json") || text_is(form, "pagerduty");
}

static enum status close_lost_alert(struct apply *a, uint64_t serial, const struct id *id)
{
    struct job_row notifier;
    TRY(apply_need(a, KEY(&jobs_table, id), &notifier));
    if (!keeps_alerts(notifier.document))
        return STATUS_OK;

    return add_problem_event(
        a, &(struct event_row){.kind = EVENT_RECOVERED,
                               .serial = (int64_t)serial,
                               .at_ms = a->wall_ms,
                               .scheduled_ms = a->wall_ms,
                               .status = RUN_SUCCESS,
                               .count = 1,
                               .error = texts_one("no work from before the restore is missing any more"),
                               .closes = TROUBLE_FAILED | TROUBLE_MISSED,
                               .notifier = (int64_t)notifier.serial});
}

enum status problems_close_lost_alerts(struct apply *a, uint64_t serial)
{
    struct rows rows = apply_rows(a, KEY(&names_table, NOTIFIER_PREFIX));
    struct id notifier;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &notifier))
        status = close_lost_alert(a, serial, &notifier);
    return rows_end(&rows, status);
}
