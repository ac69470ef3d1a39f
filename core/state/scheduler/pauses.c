/* Pauses: follows their rows, says when they hold a job, and deletes those that ended long ago. */
#include <string.h>

#include "state/scheduler/index/stale_jobs.h"
#include "state/scheduler/pause_table.h"
#include "state/scheduler/scheduler_internal.h"

#define PAUSE_KEPT_MS ((int64_t)PAUSE_KEPT_DAYS * 86400 * 1000)

/* --- changes --- */

enum status pause_put(struct scheduler *s, const char *id, const struct resource_row *row)
{
    if (s->pauses == NULL)
        s->pauses = pause_table_new();
    if (s->pauses == NULL)
        return STATUS_NO_MEMORY;

    stale_jobs_add_pause(s, pause_table_get(s->pauses, id)); /* it may lose jobs */
    TRY(pause_table_put(s->pauses, id, row));
    stale_jobs_add_pause(s, pause_table_get(s->pauses, id));
    return STATUS_OK;
}

void pause_remove(struct scheduler *s, const char *id)
{
    if (s->pauses == NULL)
        return;

    stale_jobs_add_pause(s, pause_table_get(s->pauses, id));
    pause_table_remove(s->pauses, id);
    if (pause_table_list(s->pauses)->count > 0)
        return;
    pause_table_unref(s->pauses);
    s->pauses = NULL;
}

enum status paused_name_changed(struct scheduler *s, struct bytes change)
{
    struct reader r = reader_of(change.data, change.size);
    const struct bytes before = take_blob(&r), name = {r.at, (size_t)(r.end - r.at)};
    s->pauses_ms = s->events_ms = INT64_MIN; /* looked at anew */
    s->walk.job = NULL;
    return s->pauses != NULL ? pause_table_rename(s->pauses, before, name) : STATUS_OK;
}

/* --- jobs --- */

void job_sweep_begin(struct scheduler *s, uint64_t serial, int64_t from_ms, struct pause_sweep *ret)
{
    struct job_label job = {.tags = NULL};
    const struct job *known = scheduler_job(s, serial);
    job.is_watched = known != NULL && known->rules != NULL && known->rules->given.watched;
    if (s->config.read_label != NULL && pause_table_chooses(s->pauses, from_ms))
        s->config.read_label(s->config.arg, serial, &job);
    pause_sweep_begin(ret, s->pauses, &job);
}

bool job_is_paused(struct scheduler *s, uint64_t serial, int64_t at_ms, int64_t *ret_until_ms)
{
    struct pause_sweep sweep;
    *ret_until_ms = INT64_MAX;
    if (s->pauses == NULL)
        return false;
    job_sweep_begin(s, serial, at_ms, &sweep);
    const bool has_span = pause_sweep_to(&sweep, at_ms), is_paused = has_span && sweep.from_ms <= at_ms;
    if (has_span)
        *ret_until_ms = is_paused ? sweep.until_ms : sweep.from_ms;
    pause_sweep_end(&sweep);
    return is_paused;
}

int64_t job_paused_ms(struct scheduler *s, uint64_t serial, int64_t from_ms, int64_t to_ms)
{
    struct pause_sweep sweep;
    int64_t paused_ms = 0;
    job_sweep_begin(s, serial, from_ms, &sweep);
    for (; from_ms < to_ms && pause_sweep_to(&sweep, from_ms) && sweep.from_ms < to_ms; from_ms = sweep.until_ms)
        paused_ms +=
            (sweep.until_ms < to_ms ? sweep.until_ms : to_ms) - (sweep.from_ms > from_ms ? sweep.from_ms : from_ms);
    pause_sweep_end(&sweep);
    return paused_ms;
}

/* --- time --- */

/* When the pause begins, ends, or is to be deleted. */
static int64_t next_of_pause(const struct pause *pause, int64_t now_ms)
{
    if (now_ms < pause->from_ms)
        return pause->from_ms;
    return now_ms < pause->until_ms ? pause->until_ms : pause->until_ms + PAUSE_KEPT_MS;
}

/* False: no command can be begun now. */
static bool delete_pause(struct scheduler *s, struct pause *pause)
{
    struct resource_put command = {.kind = RESOURCE_PAUSE};
    union flight_item item = {.execution = {{0}}};
    struct flight *flight = flight_begin(s, COMMAND_RESOURCE_DELETE);
    if (flight == NULL)
        return false;
    (void)id_parse(PAUSE_ID_PREFIX, pause->id, strlen(pause->id), &item.execution); /* names of pauses are ids */
    pause->in_flight = flight_add(flight, item);
    memcpy(command.name, pause->id, strlen(pause->id) + 1);
    resource_put_encode(&command, &s->arena);
    flight_end(s, flight);
    return true;
}

void pause_clear_in_flight(struct scheduler *s, const struct id *id)
{
    char name[ID_TEXT_SIZE];
    id_format(PAUSE_ID_PREFIX, id, name);
    struct pause *pause = s->pauses != NULL ? pause_table_get(s->pauses, name) : NULL;
    if (pause != NULL)
        pause->in_flight = false;
    s->pauses_ms = INT64_MIN; /* looked at anew */
}

/* These two functions have all steps that follow a change of pauses or calendars, apart from the pause pass. Both
 * accept NULL. */
static void review_run(struct scheduler *s, struct ruled_run *ruled)
{
    if (ruled == NULL)
        return;

    warning_watch(s, ruled);
    hours_watch(s, ruled);
}

static void review_watched(struct scheduler *s, struct watched *watched)
{
    watched_look_at(s, watched, INT64_MIN);
}

/* This includes the runs of deleted jobs, and the problems that belong to no job. */
static void review_all_jobs(struct scheduler *s)
{
    s->stale_jobs.of_pauses = stale_jobs_end(s);
    runs_follow_pauses(s);

    struct ruled_run *ruled;
    for (uint32_t cursor = 0; (ruled = map_next(&s->ruled, &cursor)) != NULL;)
        review_run(s, ruled);

    struct watched *watched;
    for (uint32_t cursor = 0; (watched = map_next(&s->watched, &cursor)) != NULL;)
        review_watched(s, watched);
}

/* The pause pass reads the stale jobs itself. */
static void review_stale_jobs(struct scheduler *s)
{
    for (uint64_t serial = 0; stale_jobs_next(s, &s->stale_jobs.of_pauses, &serial);) {
        const struct job *job = scheduler_job(s, serial);
        for (const struct run *run = job != NULL ? job->runs : NULL; run != NULL; run = run->job_next)
            review_run(s, ruled_of(s, run));
        review_watched(s, watched_find(s, serial));
    }
}

void pauses_follow(struct scheduler *s, int64_t now_ms)
{
    const struct pause_list *all = pause_table_list(s->pauses);
    const bool is_due = s->pauses_ms <= now_ms;
    if (!is_due && !s->stale_jobs.is_new)
        return;

    s->stale_jobs.is_new = false;
    s->pauses_ms = INT64_MAX;
    for (uint32_t i = 0; i < all->count; i++) {
        struct pause *pause = all->items[i];
        int64_t next_ms = next_of_pause(pause, now_ms);
        if (next_ms <= now_ms && !pause->in_flight && !delete_pause(s, pause))
            s->pauses_ms = INT64_MIN;
        else if (next_ms > now_ms && next_ms < s->pauses_ms)
            s->pauses_ms = next_ms;
    }

    s->put_off.is_stale = true; /* the silence of a job also depends on the jobs above it */
    if (is_due || stale_jobs_take_all(s, &s->stale_jobs.of_pauses))
        review_all_jobs(s);
    else
        review_stale_jobs(s);
}

/* --- readers --- */

struct pause_table *scheduler_pause_table(const struct scheduler *s)
{
    return s->pauses;
}

uint32_t scheduler_pauses(const struct scheduler *s, int64_t now_ms, struct scheduler_pause *out, uint32_t most)
{
    const struct pause_list *all = pause_table_list(s->pauses);
    uint32_t count = 0;
    for (uint32_t i = all->count; i > 0; i--) {
        const struct pause *pause = all->items[i - 1];
        if (!pause_is_in_force(pause, now_ms))
            continue;
        if (count < most)
            out[count] = (struct scheduler_pause){pause->id, pause->from_ms, pause->until_ms, pause->is_of_all};
        count++;
    }
    return count;
}
