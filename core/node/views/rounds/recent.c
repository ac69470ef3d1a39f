#include "node/views/rounds/recent.h"

#include <assert.h>

#include "node/views/rounds/due_rounds.h"

/* Writes the counts of these rounds, and the newest of the worst. */
static enum status write_time(struct round_reader *r, const struct due_round *rounds, uint32_t count,
                              struct json_writer *w)
{
    uint32_t counts[ROUND_RANK_COUNT] = {0};
    const struct due_round *worst = &rounds[0];
    for (uint32_t i = 0; i < count; i++) {
        counts[round_rank(rounds[i].status)]++;
        if (round_rank(rounds[i].status) < round_rank(worst->status))
            worst = &rounds[i];
    }
    TRY(state_find_round(r->view, &worst->id, &r->round, r->err));
    TRY(round_survey(r, NULL));

    json_object_begin(w);
    json_key(w, "counts");
    json_object_begin(w);
    for (uint32_t rank = 0; rank < ROUND_RANK_COUNT; rank++)
        if (counts[rank] > 0)
            json_member_int(w, run_status_name(round_ranks[rank]), counts[rank]);
    json_object_end(w);

    json_key(w, "round");
    TRY(round_write_brief(r, false, w));
    json_object_end(w);
    return STATUS_OK;
}

enum status recent_rounds_write(struct round_reader *r, const uint64_t *serials, uint32_t count, struct json_writer *w)
{
    assert(count <= RECENT_JOBS_MAX);
    __attribute__((cleanup(due_rounds_deinit))) struct due_rounds due = {.times_max = RECENT_TIMES_MAX,
                                                                         .rounds_max = RECENT_ROUNDS_MAX};
    for (uint32_t i = 0; i < count; i++)
        TRY(due_rounds_add_job(&due, r, serials[i], false));
    due_rounds_sort(&due);

    json_array_begin(w);
    for (uint32_t i = 0, first = 0; i < due.time_count; first += due.times[i++].round_count)
        TRY(write_time(r, &due.rounds[first], due.times[i].round_count, w));
    json_array_end(w);
    return STATUS_OK;
}
