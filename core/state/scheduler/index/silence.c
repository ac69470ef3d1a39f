/* The history of runs says which due times have passed. A schedule cannot say that, because an edit of the job or of a
 * calendar also changes its past times.
 *
 * A view can be ahead of the index. So a due time counts only if the index knows it as decided and has no open run for
 * it; then the index also knows whether it has done work. */
#include "state/scheduler/index/silence.h"

#include "lib/base/time_order.h"
#include "state/rounds/conditions.h"
#include "state/rounds/zone.h"
#include "state/runs/ended.h"
#include "state/scheduler/index/named_calendar.h"
#include "state/scheduler/scheduler_internal.h"
#include "state/tables.h"

enum {
    JOBS_READ_MAX = 200,    /* above a step */
    ROWS_READ_MAX = 2000,   /* of one job's history; more than the runs of one due time */
    SEARCH_HOPS_MAX = 1000, /* over the times that the calendars of steps exclude */
    WAIT_MIN_MS = 1000,
    OPEN_WAIT_MAX_MS = 10 * 1000, /* while a run is open */
    STEP_WAIT_MAX_MS = 60 * 1000, /* an edit of a job above a step does not wake the step */
    WAIT_MAX_MS = 3600 * 1000,    /* the wall clock or a time zone may change */
};

/* The functions below return the time by the wall clock at which a due time may have passed without work, or these. */
#define HAS_LAPSED INT64_MIN
#define NO_DUE_TIME INT64_MAX

struct search {
    struct scheduler *s;
    struct state_view view;
    struct error ignored; /* other reads report a damaged row */
    const struct rules *rules;
    int64_t since_ms;      /* of the silence, by the wall clock */
    int64_t open_due_ms;   /* the oldest due time with an open run or a coming step; INT64_MAX: none */
    int64_t open_lasts_ms; /* how long the oldest of these has lasted, without pauses */
    uint32_t jobs_left, work;
};

/* A job on the way from the silent job up to a schedule. */
struct path {
    struct job *job;
    int64_t after_ms;         /* only later due times count */
    const struct path *below; /* NULL: `job` is the silent one */
};

/* --- work that is going on --- */

static void add_open(struct search *search, uint64_t serial, int64_t due_ms, int64_t since_ms)
{
    struct scheduler *s = search->s;
    const int64_t paused_ms = s->pauses != NULL ? job_paused_ms(s, serial, since_ms, s->wall_ms) : 0;
    search->open_due_ms = earlier(search->open_due_ms, due_ms);
    search->open_lasts_ms = later(search->open_lasts_ms, s->wall_ms - since_ms - paused_ms);
    search->work++;
}

/* Between two steps of a round, only an event is open. */
static void add_open_work(struct search *search, const struct job *job, bool is_in_pipeline)
{
    const struct scheduler *s = search->s;
    for (const struct run *run = job->runs; run != NULL; run = run->job_next)
        if (run->trigger != TRIGGER_BACKFILL)
            add_open(search, job->serial, run->scheduled_ms, run->created_ms - s->now.stamp_ahead_ms);
    if (!is_in_pipeline)
        return;

    for (const struct pending_event *event = s->first_event; event != NULL; event = event->later, search->work++)
        if (event->serial == job->serial && event->kind != EVENT_LAST)
            add_open(search, job->serial, event->scheduled_ms, event->at_ms);
}

static enum status find_open_work(struct search *search, const struct job *job)
{
    const bool is_step = search->rules->given.depends_count > 0;
    add_open_work(search, job, is_step);
    if (!is_step)
        return STATUS_OK;

    struct link_walk above;
    link_walk_init(&above, &search->view, &parents_table, job->serial, &search->ignored);
    for (int i = 0; i < JOBS_READ_MAX && link_walk_next(&above); i++) {
        const struct job *parent = scheduler_job(search->s, above.to);
        if (parent != NULL && above.is_new)
            add_open_work(search, parent, true);
    }
    return link_walk_end(&above, STATUS_OK);
}

/* --- the steps below a schedule --- */

static const struct zone *find_step_zone(struct search *search, const struct job *source, const struct job *step)
{
    struct job_spec spec;
    bool uses_round_zone = false;
    enum status status = state_get_spec(&search->view, step->serial, &spec, &search->ignored);
    if (status == STATUS_OK)
        status = state_uses_round_zone(&search->view, &spec, &uses_round_zone, &search->ignored);
    return schedule_zone(status == STATUS_OK && uses_round_zone ? source->schedule : step->schedule);
}

/* Returns this due time if no step on the path leaves it out. Otherwise it returns a later time before which they leave
 * out all due times, or NO_DUE_TIME. */
static int64_t steps_allow_from(struct search *search, const struct path *source, int64_t due_ms)
{
    for (const struct path *step = source->below; step != NULL; step = step->below) {
        struct job *job = step->job;
        const struct job_rules *given = &job->rules->given;
        if (given->end_ms > 0 && due_ms >= given->end_ms)
            return NO_DUE_TIME;
        if (due_ms < given->start_ms)
            return given->start_ms;
        if (job->schedule == NULL || !job_rules_have_calendars(given))
            continue;

        const struct zone *zone = find_step_zone(search, source->job, job);
        int64_t until_ms = 0;
        if (calendar_rules_refuse(job_calendars(search->s, job->rules), zone, due_ms, &until_ms) >= 0)
            return until_ms;
    }
    return due_ms;
}

/* Whether the silent job should have worked for this due time. `reason` says why it had no run, or how that ended. */
static bool was_wanted(struct search *search, const struct path *source, int64_t due_ms, enum reason reason)
{
    /* After a restore, the old cluster may have done the work. */
    const bool was_left_out = reason == REASON_CALENDAR || reason == REASON_PAUSED || reason == REASON_RESTORED ||
                              reason == REASON_CLOCK_AHEAD;
    if (was_left_out || due_ms <= source->after_ms)
        return false;

    int64_t ignored;
    for (const struct path *step = source->below; step != NULL; step = step->below)
        if (job_is_paused(search->s, step->job->serial, due_ms, &ignored))
            return false;
    return steps_allow_from(search, source, due_ms) == due_ms;
}

/* --- due times that have passed --- */

static bool has_ended_run(struct search *search, const struct path *source, int64_t until_ms)
{
    struct job_marks marks;
    if (state_get_marks(&search->view, source->job->serial, &marks, &search->ignored) != STATUS_OK)
        return false;

    struct id at = marks.newest;
    for (int i = 0; i < ROWS_READ_MAX && id_time_ms(&at) > search->since_ms; i++, search->work++) {
        struct execution_row run;
        if (state_get_execution(&search->view, &at, &run, &search->ignored) != STATUS_OK) {
            struct open_run open;
            if (state_get_open(&search->view, &at, &open, &search->ignored) != STATUS_OK)
                return false;
            at = open.previous;
            continue;
        }

        const bool is_due_time = run.trigger == TRIGGER_SCHEDULE || run.trigger == TRIGGER_CATCHUP;
        const bool is_over = is_due_time && run.scheduled_ms <= until_ms;
        if (is_over && was_wanted(search, source, run.scheduled_ms, ended_reason(&run)))
            return true;
        at = run.previous;
    }
    return false;
}

/* A range knows only its first and its last due time. */
static bool has_missed_time(struct search *search, const struct path *source, int64_t until_ms)
{
    const int64_t since_ms = search->since_ms;
    struct rows rows = rows_backward(&search->view, KEY(&ranges_table, source->job->serial), NULL, &search->ignored);
    struct dropped_range range;
    bool is_found = false;
    for (int i = 0; !is_found && i < ROWS_READ_MAX && rows_next(&rows, &range) && range.last_ms > since_ms; i++) {
        const int64_t ends[] = {range.first_ms, range.last_ms};
        for (size_t j = 0; j < sizeof ends / sizeof *ends && !is_found; j++)
            is_found = ends[j] > since_ms && ends[j] <= until_ms && was_wanted(search, source, ends[j], range.reason);
        search->work++;
    }
    return rows_end(&rows, STATUS_OK) == STATUS_OK && is_found;
}

/* --- due times that are to come --- */

/* A pause ends, so it leaves a job its due times. */
static int64_t find_next_due_time(struct search *search, const struct path *source)
{
    struct job *job = source->job;
    int64_t due_ms = job->next_ms;
    if (!job->enabled || due_ms == INT64_MAX)
        return NO_DUE_TIME;

    for (int i = 0; i < SEARCH_HOPS_MAX && job_skip_excluded(search->s, job, &due_ms); i++, search->work++) {
        const int64_t allowed_ms = steps_allow_from(search, source, due_ms);
        if (allowed_ms == due_ms)
            return due_ms;
        if (allowed_ms == NO_DUE_TIME || !job_next_due_time(job, allowed_ms - 1, &due_ms))
            break;
    }
    return NO_DUE_TIME;
}

/* --- one job on the path --- */

static int64_t find_lapse_of_schedule(struct search *search, const struct path *source)
{
    const struct job *job = source->job;
    if (job->schedule == NULL || schedule_is_manual(job->schedule))
        return NO_DUE_TIME;

    const int64_t until_ms = earlier(job->mark_ms, search->open_due_ms - 1);
    if (has_ended_run(search, source, until_ms) || has_missed_time(search, source, until_ms))
        return HAS_LAPSED;

    const int64_t now_ms = search->s->wall_ms;
    const int64_t most_ms = search->rules->given.max_silence_ms;
    const bool awaits_run = search->open_due_ms <= job->mark_ms || job_awaits_end(job);
    if (awaits_run && search->open_lasts_ms >= most_ms)
        return HAS_LAPSED;
    if (awaits_run)
        return now_ms + earlier(search->open_lasts_ms / 10, OPEN_WAIT_MAX_MS);

    /* The leader decides no due time of a job that waits for its hosts to hand it over. */
    const int64_t next_ms = find_next_due_time(search, source);
    return job->awaits_handover && next_ms <= now_ms - most_ms ? HAS_LAPSED : next_ms;
}

static int64_t find_lapse(struct search *search, const struct path *path);

/* A join that has all its results may wait for a parent's run that is nearer in time. Returns the newest due time that
 * it has collected, or 0 if it does not wait like this. */
static int64_t find_collected_ms(struct search *search, uint64_t serial, const struct job_tally *tally)
{
    if (!tally->has_waited)
        return 0;

    int64_t collected_ms = 0;
    struct link_row link;
    struct rows rows = rows_of(&search->view, KEY(&parents_table, serial), &search->ignored);
    for (int i = 0; i < JOBS_READ_MAX && rows_next(&rows, &link); i++)
        if (link.round == tally->round)
            collected_ms = later(collected_ms, link.scheduled_ms);
    return rows_end(&rows, STATUS_OK) == STATUS_OK ? collected_ms : 0;
}

/* A join needs a due time of each parent that has any; with `depends_match: any`, one parent is enough. */
static int64_t find_lapse_of_parents(struct search *search, const struct path *step)
{
    const uint64_t serial = step->job->serial;
    struct job_tally tally;
    if (row_get_or_zeros(&search->view, KEY(&tallies_table, serial), &tally, &search->ignored) != STATUS_OK)
        return NO_DUE_TIME;
    const int64_t collected_ms = find_collected_ms(search, serial, &tally);

    int64_t lapse_ms = NO_DUE_TIME;
    struct link_row link;
    struct rows rows = rows_of(&search->view, KEY(&parents_table, serial), &search->ignored);
    while (search->jobs_left > 0 && rows_next(&rows, &link)) {
        const struct path parent = {.job = scheduler_job(search->s, key_number(&rows.key, 1)),
                                    .after_ms = later(step->after_ms, collected_ms),
                                    .below = step};
        search->jobs_left--;
        const bool is_collected = collected_ms != 0 && link.round == tally.round;
        if (parent.job == NULL || is_collected)
            continue;

        const int64_t parent_ms = find_lapse(search, &parent);
        if (step->job->rules->given.depends_any || lapse_ms == NO_DUE_TIME)
            lapse_ms = earlier(lapse_ms, parent_ms);
        else if (parent_ms != NO_DUE_TIME)
            lapse_ms = later(lapse_ms, parent_ms);
    }
    return rows_end(&rows, STATUS_OK) == STATUS_OK ? lapse_ms : NO_DUE_TIME;
}

/* The recursion is at most JOBS_READ_MAX deep. */
static int64_t find_lapse(struct search *search, const struct path *path)
{
    const struct job *job = path->job;
    const int64_t own_ms = find_lapse_of_schedule(search, path);
    const bool follows_parents = job->enabled && job->rules != NULL && job->rules->given.depends_count > 0;
    if (own_ms == HAS_LAPSED || !follows_parents)
        return own_ms;
    return earlier(own_ms, find_lapse_of_parents(search, path));
}

int64_t silence_wait_ms(struct scheduler *s, struct job *job, uint32_t *work)
{
    if (s->config.begin_view == NULL)
        return 0;

    struct search search = {.s = s, .rules = job->rules, .open_due_ms = INT64_MAX, .jobs_left = JOBS_READ_MAX};
    search.since_ms = job->rules->since_ms - s->now.stamp_ahead_ms;
    if (!s->config.begin_view(s->config.arg, &search.view))
        return WAIT_MIN_MS;

    const enum status status = find_open_work(&search, job);
    const int64_t lapse_ms = status == STATUS_OK ? find_lapse(&search, &(struct path){.job = job}) : NO_DUE_TIME;
    state_view_end(&search.view);
    *work += search.work;
    if (lapse_ms == HAS_LAPSED || lapse_ms == NO_DUE_TIME)
        return 0;

    const int64_t most_ms = job->rules->given.depends_count > 0 ? STEP_WAIT_MAX_MS : WAIT_MAX_MS;
    return earlier(later(lapse_ms - s->wall_ms, 0) + WAIT_MIN_MS, most_ms);
}
