/* Loads the jobs of one group, and says when each is due. */
#include <stdlib.h>
#include <string.h>

#include "lib/schedule/moves.h"
#include "node/forecast/forecast_internal.h"
#include "model/lookup.h"
#include "state/hosts/match.h"
#include "state/jobs/business_days.h"
#include "state/jobs/missed.h"
#include "state/jobs/selection.h"
#include "state/policy/policy.h"
#include "state/problems/problems.h"
#include "state/rounds/holds.h"
#include "state/rounds/zone.h"
#include "state/runs/typical.h"
#include "state/scheduler/compile.h"
#include "state/sets/items.h"
#include "state/tables.h"
#include "state/trends/trends.h"

/* --- due times --- */

bool forecast_job_has_schedule(const struct forecast_job *job)
{
    return job->schedule != NULL && !schedule_is_manual(job->schedule);
}

int64_t forecast_job_next(const struct forecast_job *job, int64_t from_ms)
{
    int64_t next_ms;
    const bool has_next =
        job->schedule != NULL && schedule_next(job->schedule, later(from_ms, job->start_ms - 1), &next_ms);
    return has_next && next_ms < job->end_ms ? next_ms : NEVER;
}

bool forecast_job_is_paused(struct forecast_job *job, int64_t at_ms, int64_t *ret_until_ms)
{
    const bool has_pause = job->pauses != NULL && pause_sweep_to(job->pauses, at_ms);
    const bool is_paused = has_pause && job->pauses->from_ms <= at_ms;
    *ret_until_ms = is_paused ? job->pauses->until_ms : has_pause ? job->pauses->from_ms : NEVER;
    return is_paused;
}

const struct zone *forecast_job_zone(const struct forecast_job *job, const struct forecast_job *source)
{
    const struct forecast_job *first = source != NULL ? source : job;
    const struct forecast_job *owner = job->uses_round_zone && first->top != NULL ? first->top : job;
    return owner->schedule != NULL ? schedule_zone(owner->schedule) : NULL;
}

bool forecast_job_is_held(struct forecast_job *job, const struct forecast_job *source, int64_t due_ms, int64_t at_ms,
                          int64_t *ret_until_ms)
{
    if (forecast_job_is_paused(job, at_ms, ret_until_ms))
        return true;

    const struct zone *zone = forecast_job_zone(job, source);
    if (!forecast_job_has_calendars(job) || zone == NULL || job->ignores_hours)
        return false;

    int64_t until_ms;
    const bool is_held = calendar_rules_hold(&job->calendars, zone, due_ms, at_ms, &until_ms);
    *ret_until_ms = is_held ? until_ms : earlier(*ret_until_ms, until_ms);
    return is_held;
}

bool forecast_job_leaves_out(const struct forecast_job *job, const struct forecast_job *source, int64_t at_ms,
                             int64_t *ret_until_ms)
{
    *ret_until_ms = at_ms < job->start_ms ? job->start_ms : NEVER;
    if (at_ms < job->start_ms || at_ms >= job->end_ms)
        return true;

    const struct zone *zone = forecast_job_zone(job, source);
    const bool is_refused = forecast_job_has_calendars(job) && zone != NULL &&
                            calendar_rules_refuse(&job->calendars, zone, at_ms, ret_until_ms) >= 0;
    *ret_until_ms = earlier(*ret_until_ms, job->end_ms);
    return is_refused;
}

enum reason forecast_job_refuses(struct forecast_job *job, int64_t at_ms, int64_t *ret_until_ms)
{
    int64_t until_ms;
    if (forecast_job_is_paused(job, at_ms, ret_until_ms))
        return REASON_PAUSED;
    const bool is_left_out = forecast_job_leaves_out(job, NULL, at_ms, &until_ms);
    *ret_until_ms = earlier(*ret_until_ms, until_ms);
    return is_left_out ? REASON_CALENDAR : REASON_NONE;
}

int64_t forecast_job_takes_ms(const struct forecast_job *job, int64_t due_ms, uint32_t sets)
{
    const int64_t usual_ms = job->usual_ms[trend_day_of(due_ms) % 7];
    return usual_ms < 0 ? -1 : usual_ms * ((sets + job->sets_at_once - 1) / job->sets_at_once);
}

/* --- one job --- */

void forecast_job_init(struct forecast_job *job)
{
    *job = (struct forecast_job){.due.job = job,
                                 .kind = "job",
                                 .end_ms = NEVER,
                                 .runs_left = INT64_MAX,
                                 .usual_ms = {-1, -1, -1, -1, -1, -1, -1},
                                 .concurrency = CONCURRENCY_ALLOW,
                                 .places = JOB_CONCURRENT_MAX,
                                 .sets = 1,
                                 .sets_at_once = 1,
                                 .outcome.first_ms = NEVER};
}

void forecast_job_deinit(struct forecast_job *job)
{
    if (job->pauses != NULL)
        pause_sweep_end(job->pauses);
    free(job->pauses);
    schedule_free(job->schedule);
    free(job->name);
    free(job->place);
    free(job->due_times_ms);
}

/* A calendar that does not exist leaves nothing out. */
static enum status add_calendars(struct forecast_group *g, struct forecast_job *job, struct bytes names,
                                 uint32_t *count)
{
    const uint32_t first = job->calendars.exclude_count;
    struct forecast_calendar *named;
    for (const char *name = NULL; (name = texts_next(names, name)) != NULL && *count < JOB_CALENDARS_MAX;) {
        const enum status status = forecast_model_calendar(g->model, name, &named);
        if (status)
            return status;
        job->uses_cause |= job->cause == NULL && named->edit != NULL;
        job->cause = job->cause != NULL ? job->cause : named->edit;
        if (named->calendar[g->side] != NULL)
            job->calendar_list[first + (*count)++] = named->calendar[g->side];
    }
    return STATUS_OK;
}

static void take_limits(struct forecast_group *g, struct forecast_job *job, const struct job_spec *spec)
{
    const struct job_rules *rules = &spec->rules;
    const bool is_awaited = rules->ping_grace_ms > 0;
    job->concurrency = is_awaited ? CONCURRENCY_ALLOW : spec->concurrency;
    job->places = policy_places(job->concurrency, spec->max_concurrent);
    job->sets = rules->set_count > 0 ? (uint32_t)rules->set_count : 1;
    job->sets_at_once = job_runs_sets(rules) ? policy_places(CONCURRENCY_ALLOW, spec->max_concurrent) : job->places;
    for (const char *name = NULL; (name = texts_next(rules->locks, name)) != NULL && job->lock_count < JOB_LOCKS_MAX;) {
        struct forecast_lock *lock = map_get(&g->model->locks, name, strlen(name));
        if (lock == NULL)
            continue;
        job->locks[job->lock_count++] = lock;
        job->sets_at_once = (uint32_t)later(1, earlier(job->sets_at_once, lock->capacity[g->side]));
    }
    job->start_ms = rules->start_ms;
    job->end_ms = rules->end_ms > 0 ? rules->end_ms : NEVER;
    job->runs_left = rules->max_runs > 0 ? rules->max_runs : INT64_MAX;
    job->jitter_ms =
        rules->on_all_hosts || g->model->counts_due_times ? 0 : rules->jitter_ms; /* else part of the run */
    job->timeout_ms = job_tracks_hosts(rules) || is_awaited || spec->timeout_ms == 0 ? NEVER : spec->timeout_ms;
    job->catchup_window_ms = spec->catchup_window_ms;
    job->deadline = rules->deadline;
    job->threshold = threshold_of(rules, NULL);
    job->needs_approval = rules->approval_role != 0;
    job->counts_each_run = rules->every_run_counts != 0;
    job->keeps_held_runs = missed_keeps_each_time(spec->missed_policy, spec->concurrency, job->counts_each_run);
    job->has_one_round = rules->one_round_at_a_time != 0;
    job->ignores_hours = is_awaited || rules->is_cleanup != 0;
    job->is_any_join = rules->depends_any != 0;
    job->awaits_parents = rules->awaited_count > 0;
}

static enum status take_items(struct forecast_group *g, struct forecast_job *job, const struct job_spec *spec)
{
    job->fans_out = spec->rules.fans_out != 0;
    job->gathers = spec->rules.gathers != 0;
    if (!job->fans_out)
        return STATUS_OK;

    /* Nobody knows how many items will be new. */
    if (spec->rules.only_new) {
        job->remembers = hash64(0, spec->rules.list_output.data, spec->rules.list_output.size) | 1;
        job->items = 1;
        return STATUS_OK;
    }

    int64_t count = -1;
    struct job_spec stored = *spec;
    stored.serial = job->member->serial;
    TRY(or_absent(state_expect_item_count(g->model->view, &stored, &count, g->model->err)));
    job->items = count >= 0 ? (uint32_t)count : 1;
    return STATUS_OK;
}

/* The move marks are about the stored schedule, so a job with a new one does without them. */
static enum status take_moves(struct forecast_group *g, struct forecast_job *job, const struct job_spec *spec)
{
    const struct forecast_model *m = g->model;
    if (job->schedule == NULL)
        return STATUS_OK;
    if (!schedule_set_moves(&job->schedule, (enum on_excluded)spec->rules.on_excluded, &job->calendars))
        return error_no_memory(m->err);
    if (job->member->serial == 0)
        return STATUS_OK;

    struct job_spec stored;
    TRY(state_get_spec(m->view, job->member->serial, &stored, m->err));
    if (!specs_have_same_schedule(&stored, spec))
        return STATUS_OK;

    struct job_tally tally;
    TRY(state_get_tally(m->view, job->member->serial, &tally, m->err));
    schedule_set_move_marks(job->schedule, &tally.moves);
    return STATUS_OK;
}

static enum status take_spec(struct forecast_group *g, struct forecast_job *job, const struct job_spec *spec)
{
    char place[PLACE_SIZE];
    struct error ignored; /* the job is held: it is due at no time */
    TRY(forecast_place_of(g->model, spec, place));
    job->exists = true;
    job->is_enabled = spec->enabled;
    job->id = spec->id;
    job->name = strdup(spec->name);
    job->place = strdup(place);
    if (job->name == NULL || job->place == NULL ||
        (spec->schedule_count > 0 && spec_compile(g->model->zones, spec, &job->schedule, &ignored) == STATUS_NO_MEMORY))
        return error_no_memory(g->model->err);
    if (!spec->enabled && job->member->serial != 0) {
        const struct row_key *stopped = KEY(&problems_table, job->member->serial, 0, PROBLEM_STOPPED, 0);
        TRY(row_exists(g->model->view, stopped, &job->has_stopped, g->model->err));
    }
    job->is_step = spec_is_step(spec);
    TRY(state_uses_round_zone(g->model->view, spec, &job->uses_round_zone, g->model->err));
    take_limits(g, job, spec);
    TRY(take_items(g, job, spec));
    uint32_t excluded = 0;
    enum status status = add_calendars(g, job, spec->rules.exclude, &excluded);
    job->calendars = (struct calendar_rules){job->calendar_list, job->calendar_list + excluded, excluded, 0};
    TRY(status);
    TRY(add_calendars(g, job, spec->rules.only, &job->calendars.only_count));
    return spec_has_moves(spec) ? take_moves(g, job, spec) : STATUS_OK;
}

/* Pauses and scopes choose jobs by name and tags. A rename takes the job's pauses along. */
static enum status take_label(struct forecast_group *g, struct forecast_job *job)
{
    const struct forecast_model *m = g->model;
    const struct forecast_edit *edit = g->side == AFTER ? job->member->edit : NULL;
    struct job_label label = {.tags = NULL};
    enum status status = STATUS_OK;
    TRY(forecast_take_threshold(g, job));
    job->is_visible = scope_is_all(m->asker->scope);
    if (job->is_visible && m->pauses == NULL)
        return STATUS_OK;
    if (job->member->serial != 0)
        status = state_read_label(m->view, job->member->serial, &label, m->err);
    else
        strcpy(label.name, job->name);
    if (!status && edit != NULL) {
        job_label_deinit(&label);
        label.tags = edit->document.size > 0 ? cJSON_ParseWithLength(edit->document.data, edit->document.size) : NULL;
    }
    job->is_visible |= !job_name_is_hidden(job->name) && scope_matches(m->asker->scope, job->name, label.tags);
    if (!status && m->pauses != NULL && (job->pauses = malloc(sizeof *job->pauses)) == NULL)
        status = error_no_memory(m->err);
    if (job->pauses != NULL)
        pause_sweep_begin(job->pauses, m->pauses, &label);
    else
        job_label_deinit(&label);
    return status;
}

/* What the job has done so far. An edit that enables it begins anew, as does another max_runs. */
static enum status take_history(struct forecast_group *g, struct forecast_job *job)
{
    const struct forecast_model *m = g->model;
    const uint64_t serial = job->member->serial;
    struct job_spec stored;
    struct job_marks marks;
    struct job_tally tally = {.runs = 0};
    bool keeps_count = job->runs_left != INT64_MAX, keeps_mark = true;
    enum status status = state_get_marks(m->view, serial, &marks, m->err);
    if (!status && g->side == AFTER && job->member->edit != NULL &&
        !(status = state_get_spec(m->view, serial, &stored, m->err))) {
        keeps_count &= stored.enabled && stored.rules.max_runs == job->runs_left;
        keeps_mark = stored.enabled && spec_counts_from_end(&stored);
    }
    if (!status && keeps_count)
        status = state_get_tally(m->view, serial, &tally, m->err);
    if (status)
        return status;
    job->runs_left -= tally.runs;
    job->mark_ms = keeps_mark ? marks.mark_ms : job->mark_ms;
    if (m->counts_due_times || id_is_zero(&marks.newest))
        return STATUS_OK;
    job->has_open_above = marks.active > 0;
    return typical_week(m->view, serial, m->asker->now_ms, job->usual_ms, m->err);
}

static enum status load_job(struct forecast_group *g, struct forecast_member *member)
{
    struct forecast_job *job = &g->jobs[g->count++];
    struct job_spec spec;
    forecast_job_init(job);
    job->member = member;
    job->cause = member->edit;
    job->mark_ms = g->model->asker->now_ms;
    enum status status = forecast_model_spec(g->model, member, g->side, &spec);
    if (status)
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    if ((status = take_spec(g, job, &spec)) || (status = take_label(g, job)))
        return status;
    job->is_shown = member->is_wanted && job->is_visible;
    return member->serial != 0 ? take_history(g, job) : STATUS_OK;
}

/* --- dependencies --- */

static const struct forecast_tie *ties_of(const struct forecast_group *g, const struct forecast_member *member,
                                          uint32_t *ret_count)
{
    const struct forecast_edit *edit = g->side == AFTER ? member->edit : NULL;
    *ret_count = edit != NULL ? edit->tie_count : member->tie_count;
    return *ret_count > 0 ? &g->model->ties[edit != NULL ? edit->first_tie : member->first_tie] : NULL;
}

/* An edit that keeps the parents of a join also keeps what it has collected. */
static enum status take_collection(struct forecast_group *g, struct forecast_job *job)
{
    const struct forecast_model *m = g->model;
    struct job_tally tally;
    if (job->parent_count < 2 || job->parent_count != job->member->tie_count)
        return STATUS_OK;
    const struct forecast_tie *ties = &m->ties[job->member->first_tie];
    const enum status status = state_get_tally(m->view, job->member->serial, &tally, m->err);
    for (uint32_t i = 0; i < job->parent_count && !status; i++) {
        struct forecast_link *link = g->jobs[m->members[ties[i].parent].position].children;
        if (link == NULL || link->child != job)
            continue;
        link->collected = ties[i].collected;
        link->collected.is_there &= ties[i].collection == tally.round;
        job->collected += link->collected.is_there;
        job->has_waited = tally.has_waited != 0;
    }
    return status;
}

/* The oldest job learns of a result first, and so gets a lock first. */
static void reverse_children(struct forecast_job *job)
{
    struct forecast_link *rest = job->children;
    job->children = NULL;
    for (struct forecast_link *link; (link = rest) != NULL; job->children = link) {
        rest = link->next_child;
        link->next_child = job->children;
    }
}

static enum status link_jobs(struct forecast_group *g)
{
    size_t total = 0;
    enum status status = STATUS_OK;
    for (uint32_t i = 0; i < g->count; i++)
        total += ties_of(g, g->jobs[i].member, &g->jobs[i].parent_count) != NULL ? g->jobs[i].parent_count : 0;
    if (total == 0)
        return STATUS_OK;
    struct forecast_link *link = g->links = calloc(total, sizeof *g->links);
    if (link == NULL)
        return error_no_memory(g->model->err);
    for (struct forecast_job *job = g->jobs; job < g->jobs + g->count && !status; job++) {
        const struct forecast_tie *ties = ties_of(g, job->member, &job->parent_count);
        job->parents = link;
        for (uint32_t i = 0; i < job->parent_count; i++, link++) {
            struct forecast_job *parent = &g->jobs[g->model->members[ties[i].parent].position];
            struct forecast_link **list = job->awaits_parents ? &parent->waiters : &parent->children;
            *link = (struct forecast_link){.parent = parent, .child = job, .next_child = *list, .on = ties[i].on};
            *list = link;
        }
        if (job->awaits_parents) {
            job->awaited = job->parents;
            job->awaited_count = job->parent_count;
            job->parent_count = 0;
        }
        status = take_collection(g, job);
    }
    for (struct forecast_job *job = g->jobs; job < g->jobs + g->count; job++)
        reverse_children(job);
    return status;
}

/* Its parents are ordered. A job has an origin if each round of that job, and nothing else, gives it one result. */
static void inherit(struct forecast_job *job)
{
    const bool has_schedule = job->is_enabled && forecast_job_has_schedule(job);
    job->is_ordered = true;
    job->top = job->is_step && job->parent_count > 0 ? job->parents[0].parent->top : job;
    job->origin = job->parent_count == 0 ? job : job->parents[0].parent->origin;
    if (job->fans_out)
        job->fan_out = job;
    else if (!job->gathers && job->parent_count > 0)
        job->fan_out = job->parents[0].parent->fan_out;
    for (uint32_t i = 0; i < job->parent_count; i++) {
        const struct forecast_link *link = &job->parents[i];
        if (link->parent->origin != job->origin || has_schedule || (job->is_any_join && job->parent_count > 1))
            job->origin = NULL;
        job->has_open_above |= link->parent->has_open_above;
        job->cause = job->cause != NULL ? job->cause : link->parent->cause;
    }
}

/* Finds whether `concurrency` covers the job's rounds, as state_choose_hold does. It ignores the teams of the steps. */
static enum status take_cover(struct forecast_group *g, struct forecast_job *job)
{
    job->may_stay_open = job->needs_approval || job->remembers != 0;
    for (const struct forecast_link *link = job->children; link != NULL; link = link->next_child)
        job->may_stay_open |= link->child->may_stay_open;

    const bool is_first = job->exists && job->parent_count == 0 && job->children != NULL;
    if (!is_first || job->may_stay_open)
        return STATUS_OK;

    const struct forecast_edit *edit = g->side == AFTER ? job->member->edit : NULL;
    if (edit != NULL) {
        job->covers_rounds = edit->covers_rounds;
    } else {
        struct job_spec spec;
        struct job_row row;
        TRY(state_get_spec(g->model->view, job->member->serial, &spec, g->model->err));
        TRY(state_get_job(g->model->view, &spec.id, &row, g->model->err));
        job->covers_rounds = job_covers_rounds(&spec, row.document);
    }
    job->has_one_round |= job->covers_rounds;
    return STATUS_OK;
}

/* Visits parents before their children. */
static enum status order_jobs(struct forecast_group *g)
{
    uint32_t *queue = malloc(2 * sizeof *queue * g->count), count = 0;
    if (queue == NULL)
        return error_no_memory(g->model->err);
    uint32_t *awaited = queue + g->count;
    for (uint32_t i = 0; i < g->count; i++)
        if ((awaited[i] = g->jobs[i].parent_count) == 0)
            queue[count++] = i;
    for (uint32_t i = 0; i < count; i++) {
        inherit(&g->jobs[queue[i]]);
        for (const struct forecast_link *link = g->jobs[queue[i]].children; link != NULL; link = link->next_child)
            if (--awaited[link->child - g->jobs] == 0)
                queue[count++] = (uint32_t)(link->child - g->jobs);
    }

    enum status status = STATUS_OK;
    while (count > 0 && !status)
        status = take_cover(g, &g->jobs[queue[--count]]);
    free(queue);
    return status;
}

/* --- the group --- */

enum status forecast_group_load(struct forecast_group *ret, struct forecast_model *m, uint32_t first,
                                enum forecast_side side)
{
    enum { WORK_PER_JOB = 50 };
    *ret =
        (struct forecast_group){.model = m, .side = side, .jobs = malloc(m->members[first].size * sizeof *ret->jobs)};
    enum status status = ret->jobs != NULL ? load_job(ret, &m->members[first]) : error_no_memory(m->err);
    for (uint32_t at = m->members[first].next; at != 0 && !status; at = m->members[at].next)
        status = load_job(ret, &m->members[at]);
    m->work += (uint64_t)ret->count * WORK_PER_JOB;
    return status || (status = link_jobs(ret)) ? status : order_jobs(ret);
}

void forecast_group_deinit(struct forecast_group *group)
{
    for (uint32_t i = 0; i < group->count; i++)
        forecast_job_deinit(&group->jobs[i]);
    free(group->jobs);
    free(group->links);
    *group = (struct forecast_group){.count = 0};
}
