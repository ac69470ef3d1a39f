#include "node/views/rounds/recent.h"

#include <assert.h>

struct due_time {
    int64_t at_ms;
    uint32_t counts[RUN_STATUS_COUNT]; /* of its rounds */
    struct id worst;                   /* the newest of the worst */
    uint32_t worst_rank;
};

struct recent {
    const uint64_t *serials;
    uint32_t job_count;
    struct id heads[RECENT_JOBS_MAX]; /* the newest round of each job that is not counted; zero: none */
    struct due_time times[RECENT_TIMES_MAX];
    uint32_t time_count;
};

static const enum run_status worst_first[] = {RUN_FAILED, RUN_RUNNING, RUN_CANCELLED, RUN_SKIPPED, RUN_SUCCESS};
enum { RANK_COUNT = sizeof worst_first / sizeof *worst_first };

static uint32_t rank_of(enum run_status status)
{
    uint32_t rank = 0;
    while (rank < RANK_COUNT && worst_first[rank] != status)
        rank++;
    return rank;
}

/* Moves each head that is at this round to the round before it. Zero: to the newest round. */
static enum status move_heads(struct round_reader *r, struct recent *recent, struct id from)
{
    for (uint32_t i = 0; i < recent->job_count; i++) {
        if (id_compare(&recent->heads[i], &from) != 0)
            continue;
        const enum status status = state_previous_round(r->view, recent->serials[i], &from, &r->round, r->err);
        if (status != STATUS_OK && status != STATUS_NOT_FOUND)
            return status;
        recent->heads[i] = status == STATUS_OK ? r->round.id : (struct id){{0}};
        r->work++;
    }
    return STATUS_OK;
}

static struct id newest_head(const struct recent *recent)
{
    struct id newest = {{0}};
    for (uint32_t i = 0; i < recent->job_count; i++)
        if (id_compare(&recent->heads[i], &newest) > 0)
            newest = recent->heads[i];
    return newest;
}

/* False: it is of a further due time, for which there is no space. */
static bool count_round(struct recent *recent, const struct id *id, const struct round_row *row)
{
    const enum run_status status = round_status(row);
    uint32_t at = 0;
    while (at < recent->time_count && recent->times[at].at_ms != row->scheduled_ms)
        at++;
    if (at == RECENT_TIMES_MAX)
        return false;
    if (at == recent->time_count)
        recent->times[recent->time_count++] = (struct due_time){.at_ms = row->scheduled_ms, .worst_rank = UINT32_MAX};
    struct due_time *time = &recent->times[at];
    time->counts[status]++;
    if (rank_of(status) < time->worst_rank) {
        time->worst = *id;
        time->worst_rank = rank_of(status);
    }
    return true;
}

static enum status read_times(struct round_reader *r, struct recent *recent)
{
    struct round_row row;
    struct id id = {{0}};
    for (uint32_t count = 0; count <= RECENT_ROUNDS_MAX; count++) {
        enum status status = move_heads(r, recent, id);
        id = newest_head(recent);
        if (status != STATUS_OK || id_is_zero(&id))
            return status;
        status = state_get_round(r->view, &id, &row, r->err);
        if (status != STATUS_OK || !count_round(recent, &id, &row))
            return status;
    }
    if (recent->time_count > 1)
        recent->time_count--;
    return STATUS_OK;
}

static enum status write_time(struct round_reader *r, const struct due_time *time, struct json_writer *w)
{
    enum status status = state_find_round(r->view, &time->worst, &r->round, r->err);
    if (status == STATUS_OK)
        status = round_survey(r, NULL);
    if (status != STATUS_OK)
        return status;
    json_object_begin(w);
    json_key(w, "counts");
    json_object_begin(w);
    for (uint32_t rank = 0; rank < RANK_COUNT; rank++)
        if (time->counts[worst_first[rank]] > 0)
            json_member_int(w, run_status_name(worst_first[rank]), time->counts[worst_first[rank]]);
    json_object_end(w);
    json_key(w, "round");
    status = round_write_brief(r, false, w);
    json_object_end(w);
    return status;
}

enum status recent_rounds_write(struct round_reader *r, const uint64_t *serials, uint32_t count, struct json_writer *w)
{
    struct recent recent = {.serials = serials, .job_count = count};
    assert(count <= RECENT_JOBS_MAX);
    enum status status = read_times(r, &recent);
    json_array_begin(w);
    for (uint32_t i = 0; i < recent.time_count && status == STATUS_OK; i++)
        status = write_time(r, &recent.times[i], w);
    json_array_end(w);
    return status;
}
