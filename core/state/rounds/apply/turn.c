#include "state/rounds/apply/turn.h"

#include "state/hosts/apply/hosts_internal.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/read.h"

enum status round_turn_find(struct apply *a, const struct job_spec *spec, const struct id *round, enum round_turn *ret)
{
    *ret = TURN_NOT_NEEDED;
    if (!spec->rules.one_round_at_a_time)
        return STATUS_OK;

    struct job_tally tally;
    TRY(load_tally(a, spec->serial, &tally));
    if (id_is_zero(&tally.turn_round))
        *ret = TURN_FREE;
    else
        *ret = id_compare(&tally.turn_round, round) == 0 ? TURN_OWN : TURN_OF_OTHER;
    return STATUS_OK;
}

enum status round_turn_take_in(struct apply *a, const struct id *round, struct round_row *row)
{
    if (row->active <= 0)
        return STATUS_OK;

    struct job_spec spec;
    const enum status status = load_spec(a, (uint64_t)row->first, &spec);
    if (status || !spec.rules.one_round_at_a_time)
        return or_absent(status);

    struct job_tally tally;
    TRY(load_tally(a, spec.serial, &tally));
    if (!id_is_zero(&tally.turn_round))
        return STATUS_OK;

    row->has_turn = 1;
    tally.turn_round = *round;
    return save_tally(a, spec.serial, &tally);
}

enum status round_turn_take(struct apply *a, const struct id *round)
{
    struct round_row row;
    TRY(or_absent(load_round(a, round, &row)));
    TRY(round_turn_take_in(a, round, &row));
    if (!row.has_turn)
        return STATUS_OK;
    return save_round(a, round, &row);
}

enum status round_turn_release(struct apply *a, struct round_row *row)
{
    if (!row->has_turn)
        return STATUS_OK;
    row->has_turn = 0;

    struct job_tally tally;
    TRY(load_tally(a, (uint64_t)row->first, &tally));
    if (id_is_zero(&tally.turn_round))
        return STATUS_OK; /* The job is deleted. */

    const bool is_usual = round_status(row) == RUN_SUCCESS && row->restarts == 0 && row->started_ms != 0;
    if (is_usual && a->wall_ms > row->started_ms)
        tally.last_round_ms = a->wall_ms - row->started_ms;
    tally.turn_round = (struct id){{0}};
    return save_tally(a, (uint64_t)row->first, &tally);
}

/* The row of a round knows the start of a run only when that has ended. A round has the id of its first run. */
static enum status is_under_way(struct apply *a, const struct round *round, bool *ret)
{
    *ret = round->row.active > 0;
    if (!*ret || round->row.started_ms != 0)
        return STATUS_OK;

    struct open_run first;
    const enum status status = load_open(a, &round->id, &first);
    *ret = !status && (first.attempt > 0 || rollout_has_begun(&first));
    return or_absent(status);
}

enum status round_turn_follow_edit(struct apply *a, const struct job_spec *before, const struct job_spec *after)
{
    const uint64_t serial = after->serial;
    if (after->rules.one_round_at_a_time <= before->rules.one_round_at_a_time)
        return STATUS_OK;

    /* A round may have the turn from an earlier time with the option. The leader forgets the tally of a job without
     * rules, so it is published again. */
    struct job_tally tally;
    TRY(load_tally(a, serial, &tally));
    if (!id_is_zero(&tally.turn_round))
        return save_tally(a, serial, &tally);

    struct round round = {.id = {{0}}};
    for (uint32_t i = 0; i < HISTORY_SEARCH_MAX; i++) {
        const struct id newer = round.id;
        const enum status status = state_previous_round(&a->view, serial, &newer, &round, a->err);
        if (status)
            return or_absent(status);

        bool gets_turn = false;
        TRY(is_under_way(a, &round, &gets_turn));
        if (gets_turn)
            return round_turn_take(a, &round.id);
    }
    return STATUS_OK;
}
