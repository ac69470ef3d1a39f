/* Time zone files that change while the scheduler runs. */
#include "state/scheduler/scheduler_internal.h"

struct reload {
    struct scheduler *s;
    const struct scheduler_zone_events *events;
    bool is_changed;
};

/* Computes the next due times of the zone's jobs again. A running walk used the old rules, so it starts again. */
static void zone_changed(void *arg, const struct zone *before, const struct zone *after)
{
    struct reload *reload = arg;
    struct scheduler *s = reload->s;
    struct job *job;
    for (uint32_t cursor = 0; (job = job_table_next(&s->jobs, &cursor)) != NULL;) {
        const struct zone *zone = job->schedule != NULL ? schedule_zone(job->schedule) : NULL;
        if (zone != before && zone != after) /* `after`: a job before has changed the schedule that they share */
            continue;
        schedule_set_zone(job->schedule, after);
        if (s->walk.job == job)
            s->walk.job = NULL;
        job_aim(s, job);
        scheduler_queue_job(s, job);
    }
    resources_rezone(s, before, after);
    reload->is_changed = true;
    reload->events->changed(reload->events->arg, zone_name(after));
}

static void zone_failed(void *arg, const char *name, const struct error *err)
{
    const struct reload *reload = arg;
    reload->events->failed(reload->events->arg, name, err);
}

/* As after an edit: compiles the schedule; due times since the job's mark are missed. */
static void schedule_again(struct scheduler *s, const struct job *job, const struct job_spec *spec)
{
    struct buffer row;
    buffer_init(&row, ENTRY_SIZE_MAX);
    job_spec_encode(spec, &row);
    const uint16_t flags =
        (job->awaits_handover ? MARKS_AWAITS_HANDOVER : 0) | (job->disabled_itself ? MARKS_DISABLED_ITSELF : 0) |
        (job->is_quarantined ? MARKS_IS_QUARANTINED : 0) | (job->has_dependents ? MARKS_HAS_DEPENDENTS : 0);
    const struct job_marks marks = {.flags = flags,
                                    .mark_ms = job->mark_ms,
                                    .last_run_ms = job->last_run_ms,
                                    .active = job->active + job->asks,
                                    .waiting = job->waiting + job->asks,
                                    .asking = job->asks};
    const struct state_change change = {
        .kind = CHANGE_JOB, .serial = job->serial, .row = buffer_bytes(&row), .marks = marks};
    if (row.failed == STATUS_OK)
        scheduler_change(s, &change);
    buffer_deinit(&row);
}

/* Jobs that are held because their zone was missing. */
static void look_at_held(struct reload *reload, struct state_view *view)
{
    struct scheduler *s = reload->s;
    struct job *job;
    for (uint32_t cursor = 0; s->stats.jobs_held > 0 && (job = job_table_next(&s->jobs, &cursor)) != NULL;) {
        struct job_spec spec;
        struct error err;
        const struct zone *zone;
        /* With another version, the job's change is still pending, and will compile it. */
        if (job->schedule != NULL || state_get_spec(view, job->serial, &spec, &err) != STATUS_OK ||
            spec.version != job->version)
            continue;
        if (!zone_table_has_file(s->zones, spec.timezone) ||
            zone_table_get(s->zones, spec.timezone, &zone, &err) != STATUS_OK)
            continue;
        schedule_again(s, job, &spec);
        if (job->schedule == NULL)
            continue; /* held for another reason */
        reload->is_changed = true;
        reload->events->released(reload->events->arg, spec.name, spec.timezone);
    }
}

bool scheduler_reload_zones(struct scheduler *s, struct state_view *view, int64_t now_ms,
                            const struct scheduler_zone_events *events)
{
    struct reload reload = {.s = s, .events = events};
    const struct zone_refresh refresh = {.changed = zone_changed, .failed = zone_failed, .arg = &reload};
    zone_table_refresh(s->zones, now_ms / 1000, &refresh);
    look_at_held(&reload, view);
    return reload.is_changed;
}
