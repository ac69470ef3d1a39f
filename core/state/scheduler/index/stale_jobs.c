#include "state/scheduler/index/stale_jobs.h"

#include <string.h>

#include "state/scheduler/pause_table.h"
#include "state/scheduler/scheduler_internal.h"

/* --- changes --- */

void stale_jobs_add(struct scheduler *s, uint64_t serial)
{
    s->stale_jobs.serials[s->stale_jobs.end++ % STALE_JOBS_MAX] = serial;
}

void stale_jobs_add_all(struct scheduler *s)
{
    s->stale_jobs.end += STALE_JOBS_MAX + 1;
}

/* Such a run keeps the last name of its job, which another job may have now. */
static bool has_run_of_deleted_job(const struct scheduler *s)
{
    const struct job_share *share;
    for (uint32_t cursor = 0; (share = map_next(&s->job_shares, &cursor)) != NULL;)
        if (scheduler_job(s, share->serial) == NULL)
            return true;
    return false;
}

/* Returns the job that has this name in the index, or NULL if that is not certain. The state may be ahead of the index,
 * so its answer counts only if both have the same version of the job. */
static const struct job *find_named_job(const struct scheduler *s, struct state_view *view, const char *name)
{
    struct id id;
    struct job_row row;
    struct job_spec spec;
    struct error ignored; /* whoever needs the rows reports their damage */
    if (state_find_job(view, name, strlen(name), &id, &ignored) != STATUS_OK)
        return NULL;
    if (state_get_job(view, &id, &row, &ignored) != STATUS_OK)
        return NULL;
    if (state_get_spec(view, row.serial, &spec, &ignored) != STATUS_OK)
        return NULL;

    const struct job *job = scheduler_job(s, row.serial);
    return job != NULL && job->version == spec.version ? job : NULL;
}

/* False: the pause may hold further jobs. */
static bool add_named_jobs(struct scheduler *s, const struct pause *pause)
{
    if (!pause->is_named || pause->name_count > STALE_JOBS_MAX)
        return false;
    if (s->is_loading || s->config.begin_view == NULL || has_run_of_deleted_job(s))
        return false;

    struct state_view view;
    if (!s->config.begin_view(s->config.arg, &view))
        return false;

    uint32_t found = 0;
    for (; found < pause->name_count; found++) {
        const struct job *job = find_named_job(s, &view, pause->names[found]->text);
        if (job == NULL)
            break;
        stale_jobs_add(s, job->serial);
    }
    state_view_end(&view);
    return found == pause->name_count;
}

void stale_jobs_add_pause(struct scheduler *s, const struct pause *pause)
{
    if (pause != NULL && !add_named_jobs(s, pause))
        stale_jobs_add_all(s);
}

/* --- readers --- */

uint64_t stale_jobs_end(const struct scheduler *s)
{
    return s->stale_jobs.end;
}

bool stale_jobs_take_all(const struct scheduler *s, uint64_t *position)
{
    if (s->stale_jobs.end - *position <= STALE_JOBS_MAX)
        return false;
    *position = s->stale_jobs.end;
    return true;
}

bool stale_jobs_next(const struct scheduler *s, uint64_t *position, uint64_t *ret_serial)
{
    if (*position == s->stale_jobs.end)
        return false;
    *ret_serial = s->stale_jobs.serials[(*position)++ % STALE_JOBS_MAX];
    return true;
}
