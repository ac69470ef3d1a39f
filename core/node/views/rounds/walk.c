/* Walks the rounds of a job; see walk.h. */
#include "node/views/rounds/walk.h"

#include "state/sets/items.h"

/* Reads an ended or open run. Of an open one, only `trigger`, `previous` and `round` are set. */
static enum status read_run(struct round_reader *r, const struct id *id, struct execution_row *ret)
{
    const enum status status = state_get_execution(r->view, id, ret, r->err);
    if (status != STATUS_NOT_FOUND)
        return status;

    struct open_run open;
    TRY(state_get_open(r->view, id, &open, r->err));
    *ret = (struct execution_row){.trigger = open.trigger, .previous = open.previous, .round = open.extras.round};
    return STATUS_OK;
}

/* Moves past one run. NOT_FOUND: it stands for no round of its own. Under `placement: all`, the first run does. */
static enum status take_run(struct round_reader *r, struct round_position *at)
{
    struct execution_row run = {.trigger = TRIGGER_SCHEDULE};
    const struct id id = at->run;
    const enum status status = read_run(r, &id, &run);
    at->run = run.previous;
    TRY(status);
    TRY(state_find_round(r->view, &id, &r->round, r->err));

    const bool is_first = id_is_zero(&run.round) || id_compare(&run.round, &id) == 0;
    const bool is_left = r->round.is_single && (run.trigger == TRIGGER_REPLAY || run.trigger == TRIGGER_DEPENDENCY);
    const bool is_elsewhere = r->round.row.is_listed || round_is_item(&r->round.row);
    if (!r->round.is_single && r->round.row.has_summaries)
        return STATUS_NOT_FOUND; /* It is in the index, or has left the index because its list had no new item. */
    return !is_elsewhere && (is_first || is_left) ? STATUS_OK : STATUS_NOT_FOUND;
}

enum status round_walk_next(struct round_reader *r, uint64_t serial, struct round_position *at, bool *ret_is_round)
{
    enum status status = state_previous_round(r->view, serial, &at->before, &r->round, r->err);
    r->work++;
    *ret_is_round = status == STATUS_OK;
    if (status == STATUS_OK && id_compare(&r->round.id, &at->run) >= 0) {
        at->before = r->round.id;
        return STATUS_OK;
    }
    if ((status != STATUS_OK && status != STATUS_NOT_FOUND) || id_is_zero(&at->run))
        return status;
    status = take_run(r, at);
    *ret_is_round = status == STATUS_OK;
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}
