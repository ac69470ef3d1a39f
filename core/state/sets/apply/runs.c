/* Creates the runs of a due time or trigger, one for each set. */
#include "state/rounds/apply/rounds_internal.h"
#include "state/runs/apply/runs_internal.h"
#include "state/sets/apply/sets_internal.h"

bool set_walk_next(struct set_walk *walk)
{
    const struct job_rules *rules = &walk->spec->rules;
    bool is_picked = false;
    if (walk->count == 0)
        buffer_init(&walk->params, 2 * RUN_PARAMS_BYTES_MAX);
    while (!is_picked && sets_next(rules->sets, &walk->set))
        is_picked = set_is_picked(rules, &walk->set, walk->given, &walk->params);
    if (!is_picked && walk->count > 0)
        return false;
    if (!is_picked)
        buffer_append(&walk->params, walk->given.data, walk->given.size);
    walk->count++;
    return !walk->params.failed;
}

enum status set_walk_end(struct apply *a, struct set_walk *walk, enum status status)
{
    if (!status && walk->params.failed)
        status = apply_buffer_failed(a, &walk->params, "the parameters of a set");
    buffer_deinit(&walk->params);
    return status;
}

/* Under `placement: all`, the runs of a set share the round that its run on the first node has begun. */
static enum status join_siblings(struct apply *a, const struct job_spec *spec, const struct job_marks *marks,
                                 const struct set_time *time, uint32_t index, struct open_run *run)
{
    struct siblings of_set = {time->siblings->left, set_run_id(&time->siblings->round, index)};
    return run->pinned ? round_join(a, spec, marks, run, &of_set, time->following) : STATUS_OK;
}

enum status sets_begin_runs(struct apply *a, const struct job_spec *spec, struct job_marks *marks,
                            struct set_time *time)
{
    const struct open_run *model = time->model;
    struct set_walk walk = {.spec = spec, .given = model->extras.params};
    enum status status = STATUS_OK;
    for (uint32_t index = 0; !status && set_walk_next(&walk); index++) {
        struct open_run run = *model;
        run.execution = set_run_id(&model->execution, index);
        run.extras.params = buffer_bytes(&walk.params);
        if (sets_done_have(time->done_sets, run.scheduled_ms, values_key(run.extras.params)))
            continue;
        status = join_siblings(a, spec, marks, time, index, &run);
        if (!status)
            status = begin_run(a, spec, marks, &run, false, NULL);
        time->begun += run.phase != 0;
        time->skipped += run.phase == 0;
    }
    if (time->siblings->left > 0)
        time->siblings->left--;
    else if (model->pinned)
        *time->siblings = (struct siblings){time->following, model->execution};
    return set_walk_end(a, &walk, status);
}

void set_flag_run(const struct job_spec *spec, struct open_run *run)
{
    if (run->trigger == TRIGGER_CALL)
        return;
    const bool is_set = run->overrides.size == 0 && sets_find(spec->rules.sets, values_key(run->extras.params), NULL);
    run->extras.round_flags |= ROUND_OF_SET | (is_set ? RUN_IS_SET : 0);
}
