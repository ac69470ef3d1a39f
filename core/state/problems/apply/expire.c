/* With `executions_kept: 0`, a problem outlives its runs. SWEEP then deletes the texts that it has from them. */
#include <stdio.h>

#include "state/problems/apply/problems_internal.h"
#include "state/retention/apply_internal.h"
#include "state/sets/sets.h"

/* An empty text would stand for the defaults. */
static const char values_deleted[] = "values deleted by retention";
static const char error_deleted[] = "retention has deleted the run and its error";

static void replace(char *text, size_t size, const char *by, bool *is_changed)
{
    if (text[0] == '\0' || strcmp(text, by) == 0)
        return;
    (void)snprintf(text, size, "%s", by); /* fits */
    *is_changed = true;
}

static enum status expire_error(struct apply *a, const struct sweep *sweep, struct problem_part *part, bool *is_changed)
{
    bool is_deleted = false;
    const enum status status = sweep_has_deleted(a, sweep, &part->execution, &is_deleted);
    if (is_deleted)
        replace(part->error, sizeof part->error, error_deleted, is_changed);
    return status;
}

/* The values of a set stay, because the job has them too. */
static enum status expire_values(struct apply *a, const struct sweep *sweep, struct problem *problem, bool *is_changed)
{
    enum job_event ignored;
    const struct id *run = &problem_shown_part(problem, &ignored)->execution;
    struct job_spec spec;
    bool is_old = problem->last_ms < sweep->before_ms;
    enum status status = id_is_zero(run) ? STATUS_OK : sweep_has_deleted(a, sweep, run, &is_old);
    if (status || !is_old || (status = load_spec(a, problem->key.serial, &spec)))
        return or_absent(status);
    if (!sets_find(spec.rules.sets, problem->key.values, NULL))
        replace(problem->values, sizeof problem->values, values_deleted, is_changed);
    return STATUS_OK;
}

enum status problem_expire_texts(struct apply *a, const struct sweep *sweep, struct rows *rows)
{
    struct problem problem;
    struct job_problems p;
    bool is_changed = false;
    if (!rows_decode(rows, &problem))
        return rows->status;
    const bool is_work = problem_is_work(problem.key.kind);
    if (!is_work && problem.key.kind != PROBLEM_DEADLINE)
        return STATUS_OK;
    struct problem_part *const parts[] = {&problem.failed, &problem.missed, &problem.blocked};
    enum status status = expire_values(a, sweep, &problem, &is_changed);
    for (size_t i = 0; i < COUNT(parts) && is_work && !status; i++)
        status = expire_error(a, sweep, parts[i], &is_changed);
    if (status || !is_changed)
        return status;
    status = job_problems_open(a, problem.key.serial, &p);
    return job_problems_close(&p, status ? status : problem_save(&p, &problem));
}

enum status problem_time_expire_text(struct apply *a, const struct sweep *sweep, struct rows *rows)
{
    struct problem_time time;
    bool is_changed = false;
    if (!rows_decode(rows, &time))
        return rows->status;
    const enum status status = expire_error(a, sweep, &time.part, &is_changed);
    return status || !is_changed ? status : apply_put(a, &rows->key, &time);
}
