/* A message must name each repeated start, and each job that has moved without a drain. */
#include "stack_internal.h"

static bool has_listener(struct sim *sim, const struct open_run *open)
{
    const struct model_job *notifier = model_job_of(sim, sim->model->duties.notifier);
    if (!sim->options.leases || notifier == NULL)
        return false;

    const bool is_newer = model_find(sim, &open->execution)->created_at > notifier->created_at;
    return is_newer && open->trigger != TRIGGER_NOTIFICATION;
}

void notices_open(struct sim *sim, const struct open_run *open)
{
    struct model_job *job = model_job_of(sim, open->serial);
    const bool is_away = open->extras.absent_nodes.size > 0 && !open->pinned;
    const bool is_planned = texts_have(open->extras.absent_nodes, "drained");
    if (!is_away || is_planned || job->has_moved)
        return;

    job->has_moved = true;
    job->owes_move = has_listener(sim, open);
}

void notices_start(struct sim *sim, const struct open_run *open)
{
    if (open->history_count == 0 || !has_listener(sim, open))
        return;

    /* The model knows of the earlier start even if its node never reported it. */
    struct model_run *run = model_find(sim, &open->execution);
    const struct attempt_record *last = &open->history[open->history_count - 1];
    const bool had_started = (run->started[last->attempt / 64] >> last->attempt % 64 & 1) != 0;
    const bool is_retry = last->outcome == RUN_FAILED || last->outcome == RUN_TIMEOUT;
    run->untold_repetitions += had_started && !is_retry;
}

void notices_told(struct model_job *job, struct model_run *run, enum reason reason)
{
    if (reason == REASON_NODE_ABSENT)
        job->has_told_move = true;
    else if (run != NULL)
        run->untold_repetitions--;
}

void notices_end(struct sim *sim)
{
    const struct model *model = sim->model;
    for (const struct model_run *run = model->first_run; run != NULL; run = run->next)
        if (run->untold_repetitions > 0)
            sim_fail(sim, "notices: a run of %s started again in silence", model_job_of(sim, run->serial)->name);

    for (const struct model_job *job = model->jobs; job < model->jobs + model->job_count; job++)
        if (job->owes_move && !job->has_told_move)
            sim_fail(sim, "notices: %s moved in silence", job->name);
}
