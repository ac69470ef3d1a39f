/* What an edit of a job means for the rounds that are open. */
#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/read.h"
#include "state/sets/items.h"

enum { RUNS_READ_MAX = 2 * JOB_WAITING_MAX }; /* of all jobs above the edited one */

int64_t round_asked_ms(const struct id *id, const struct round_row *round)
{
    return round->repeated_ms != 0 ? round->repeated_ms : id_time_ms(id);
}

static enum status expect_in_round(struct apply *a, const struct id *round, uint64_t ancestor, uint64_t serial)
{
    struct step above, step;
    bool is_reached = false;
    enum status status = load_step(a, round, serial, &step);
    if (status != STATUS_NOT_FOUND)
        return status;
    status = load_step(a, round, ancestor, &above);
    if (status || (above.row.flags & (STEP_IS_ALONE | STEP_IS_COMPLETING)) != 0 ||
        (step_has_result(&above.row) && above.row.followed == INT64_MAX))
        return or_absent(status);
    if (has_rule(a, RULE_ITEMS)) {
        struct job_spec spec;
        TRY(need_spec(a, serial, &spec));
        TRY(state_round_admits(&a->view, round, &spec, &is_reached, a->err));
        if (!is_reached)
            return STATUS_OK;
    }
    status = round_reaches(a, &above, serial, &is_reached);
    if (status || !is_reached)
        return status;
    step.row = (struct step_row){.scheduled_ms = above.row.scheduled_ms,
                                 .origin = above.row.origin,
                                 .source = above.row.source,
                                 .flags = above.row.flags & ROUND_INHERITED};
    status = step_set_waiting(a, &step, true);
    return status ? status : save_step(a, &step);
}

/* Between two steps a round has no open run, so the newest round counts in any case. */
static enum status expect_below(struct apply *a, uint64_t ancestor, uint64_t serial, uint32_t *budget)
{
    struct round newest;
    struct open_run run;
    uint32_t count = 0;
    enum status status = state_previous_round(&a->view, ancestor, &(struct id){{0}}, &newest, a->err);
    if (!status && newest.row.active > 0)
        status = expect_in_round(a, &newest.id, ancestor, serial);
    if (or_absent(status) || (status = list_open_runs(a, ancestor, &count)))
        return status;
    for (uint32_t i = 0; i < count && !status && *budget > 0; i++, --*budget)
        if (!(status = need_open(a, &a->state->open_runs[i].execution, &run)))
            status = expect_in_round(a, run_round(&run), ancestor, serial);
    return status;
}

enum status rounds_expect_job(struct apply *a, uint64_t serial)
{
    struct ancestors above;
    uint32_t budget = RUNS_READ_MAX;
    enum status status = find_ancestors(a, serial, &above);
    for (uint32_t i = 0; i < above.count && !status; i++)
        status = expect_below(a, above.serials[i], serial, &budget);
    return status;
}
