#include "state/rounds/apply/turn.h"
#include "state/rows/members.h"
#include "state/runs/apply/runs_internal.h"

enum status gate_pass(struct apply *a, const struct job_spec *spec, struct open_run *run, bool *ret)
{
    enum round_turn turn;
    TRY(round_turn_find(a, spec, run_round(run), &turn));
    *ret = turn != TURN_OF_OTHER;
    if (!*ret)
        return STATUS_OK;

    TRY(take_locks(a, spec, run, ret));
    if (!*ret || turn != TURN_FREE)
        return STATUS_OK;
    return round_turn_take(a, run_round(run));
}

enum status gate_look(struct apply *a, const struct job_spec *spec, struct gate *ret)
{
    const struct bytes locks = spec->rules.locks;
    *ret = (struct gate){.state = GATE_OPEN, .lock = texts_next(locks, NULL)};

    enum round_turn turn;
    TRY(round_turn_find(a, spec, &(struct id){{0}}, &turn));
    if (turn == TURN_OF_OTHER)
        ret->state = GATE_ROUND_OPEN;
    if (turn == TURN_OF_OTHER || locks.size == 0)
        return STATUS_OK;

    bool is_held = false;
    for (const char *lock = ret->lock; lock != NULL; lock = texts_next(locks, lock)) {
        TRY(rows_exist(&a->view, KEY(&holders_table, lock), &is_held, a->err));
        if (is_held) {
            *ret = (struct gate){.state = GATE_LOCKED, .lock = lock};
            return STATUS_OK;
        }
    }

    TRY(rows_exist(&a->view, KEY(&holders_table), &is_held, a->err));
    if (is_held)
        ret->state = GATE_MAYBE_CLAIMED;
    return STATUS_OK;
}
