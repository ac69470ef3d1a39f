/* Simulates each group that an edit concerns twice, and compares its jobs. */
#include "node/forecast/effects.h"

#include <string.h>

#include "lib/base/codec.h"
#include "node/forecast/effects_internal.h"

enum {
    WORK_MAX = 8 * 1000 * 1000, /* about a second */
    DAYS = 28,
    LARGE_GROUP = 1000, /* jobs; of more, only a week is simulated */
    LARGE_GROUP_DAYS = 7,
    FREQUENT_EVENTS = 1000 * 1000, /* that all jobs share */
    FREQUENT_EVENTS_MIN = 200,     /* of one job */
};

static bool has_edited_calendar(const struct forecast_model *m, struct bytes names)
{
    for (const char *name = NULL; (name = texts_next(names, name)) != NULL;) {
        const struct forecast_calendar *calendar = map_get(&m->calendars, name, strlen(name));
        if (calendar != NULL && calendar->edit != NULL)
            return true;
    }
    return false;
}

static bool uses_edited_resource(void *arg, const struct job_spec *spec)
{
    const struct forecast_model *m = arg;
    for (const char *name = NULL; (name = texts_next(spec->rules.locks, name)) != NULL;) {
        const struct forecast_lock *lock = map_get(&m->locks, name, strlen(name));
        if (lock != NULL && lock->edit != NULL)
            return true;
    }
    return has_edited_calendar(m, spec->rules.exclude) || has_edited_calendar(m, spec->rules.only);
}

/* --- what an edit of a job changes --- */

/* Each includes the one before it. */
enum difference { DIFFERS_IN_WORK, DIFFERS_IN_RULES, DIFFERS_IN_TIMES };

static bool have_same_times(const struct job_spec *a, const struct job_spec *b)
{
    bool is_same = a->enabled == b->enabled && a->schedule_count == b->schedule_count &&
                   strcmp(a->timezone, b->timezone) == 0 && a->rules.step_zone == b->rules.step_zone &&
                   a->dst_gap == b->dst_gap && a->dst_overlap == b->dst_overlap && a->day_match == b->day_match &&
                   a->rules.on_excluded == b->rules.on_excluded && a->rules.awaited_count == b->rules.awaited_count &&
                   a->rules.start_ms == b->rules.start_ms && a->rules.end_ms == b->rules.end_ms &&
                   texts_equal(a->rules.exclude, b->rules.exclude) && texts_equal(a->rules.only, b->rules.only);
    for (uint32_t i = 0; is_same && i < a->schedule_count; i++)
        is_same = strcmp(a->schedules[i], b->schedules[i]) == 0;
    return is_same;
}

static bool have_same_rules(const struct job_spec *a, const struct job_spec *b)
{
    const struct job_rules *x = &a->rules, *y = &b->rules;
    return a->concurrency == b->concurrency && a->max_concurrent == b->max_concurrent &&
           a->timeout_ms == b->timeout_ms && x->max_runs == y->max_runs && x->jitter_ms == y->jitter_ms &&
           x->deadline == y->deadline && x->set_count == y->set_count && x->depends_any == y->depends_any &&
           x->every_run_counts == y->every_run_counts && x->fans_out == y->fans_out && x->gathers == y->gathers &&
           texts_equal(x->list, y->list) && x->only_new == y->only_new && texts_equal(x->list_output, y->list_output) &&
           texts_equal(x->locks, y->locks);
}

/* The same for the same parents and conditions in any order. */
static uint64_t hash_ties(const struct forecast_model *m, uint32_t first, uint32_t count)
{
    uint64_t sum = 0;
    for (uint32_t i = first; i < first + count; i++)
        sum += hash64(m->ties[i].on, &m->ties[i].parent, sizeof m->ties[i].parent);
    return sum;
}

static enum status find_difference(struct forecast_model *m, const struct forecast_member *member, enum difference *ret)
{
    const struct forecast_edit *edit = member->edit;
    struct job_spec before, after;
    enum status status = forecast_model_spec(m, member, AFTER, &after);
    *ret = DIFFERS_IN_TIMES;
    if (status || (status = forecast_model_spec(m, member, BEFORE, &before)))
        return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    if (!have_same_times(&before, &after) ||
        hash_ties(m, member->first_tie, member->tie_count) != hash_ties(m, edit->first_tie, edit->tie_count))
        return STATUS_OK;
    const bool may_meet_pause = m->pauses != NULL; /* by its tags */
    *ret = have_same_rules(&before, &after) && !may_meet_pause && !uses_edited_resource(m, &after) ? DIFFERS_IN_WORK
                                                                                                   : DIFFERS_IN_RULES;
    return STATUS_OK;
}

/* --- one group --- */

static struct forecast_member *next_member(const struct forecast_model *m, const struct forecast_member *member)
{
    return member->next != 0 ? &m->members[member->next] : NULL;
}

static enum status tell_of_edited(struct forecast_comparison *c, struct forecast_pair job)
{
    enum difference difference;
    const enum status status = find_difference(&c->model, job.after->member, &difference);
    if (status)
        return status;
    forecast_tell_runs(c, job, difference == DIFFERS_IN_TIMES);
    if (difference == DIFFERS_IN_TIMES)
        forecast_tell_clock_changes(c, job);
    return STATUS_OK;
}

/* The most important effects come first, because an edit has a limited number of them. */
static enum status tell_of_group(struct forecast_comparison *c, struct forecast_group groups[SIDES])
{
    static void (*const tellers[])(struct forecast_comparison *, struct forecast_pair) = {
        forecast_tell_items, forecast_tell_deadline, forecast_tell_overlap, forecast_tell_lock,
        forecast_tell_alert_delay};
    struct forecast_job *before = groups[BEFORE].jobs, *after = groups[AFTER].jobs;
    const uint32_t count = groups[AFTER].count;
    enum status status = STATUS_OK;
    c->group_edit = NULL;
    for (uint32_t i = 0; i < count && !status; i++) {
        const struct forecast_pair job = {&before[i], &after[i]};
        c->group_edit = c->group_edit != NULL ? c->group_edit : after[i].cause;
        if (after[i].member->edit != NULL)
            status = tell_of_edited(c, job);
        else
            forecast_note_reach(c, job);
    }
    for (uint32_t i = 0; i < count; i++)
        if (after[i].member->edit != NULL)
            forecast_tell_reach(c, after[i].member->edit);
    for (size_t k = 0; k < sizeof tellers / sizeof *tellers; k++)
        for (uint32_t i = 0; i < count; i++)
            if (after[i].exists)
                tellers[k](c, (struct forecast_pair){&before[i], &after[i]});
    return status;
}

static enum status simulate_twice(struct forecast_comparison *c, uint32_t first, uint32_t events_per_job)
{
    struct forecast_group groups[SIDES] = {{.count = 0}, {.count = 0}};
    enum status status = STATUS_OK;
    c->days = c->model.members[first].size > LARGE_GROUP ? LARGE_GROUP_DAYS : DAYS;
    const struct forecast_span span = {c->now_ms + 1, c->now_ms + 1 + (int64_t)c->days * DAY_MS, events_per_job, NULL};
    for (enum forecast_side side = BEFORE; side < SIDES && !status; side++)
        if (!(status = forecast_group_load(&groups[side], &c->model, first, side)))
            status = forecast_simulate(&groups[side], &span);
    if (!status)
        status = tell_of_group(c, groups);
    forecast_group_deinit(&groups[BEFORE]);
    forecast_group_deinit(&groups[AFTER]);
    return status;
}

/* TOO_LARGE: the work is used up. Edits that change only the work of jobs need no simulation. */
static enum status compare_group(struct forecast_comparison *c, uint32_t first, uint32_t events_per_job)
{
    struct forecast_model *m = &c->model;
    enum difference difference = DIFFERS_IN_WORK;
    enum status status = STATUS_OK;
    for (const struct forecast_member *at = &m->members[first]; at != NULL && !status; at = next_member(m, at)) {
        if (at->edit != NULL && !(status = forecast_tell_hosts(c, at)) && difference == DIFFERS_IN_WORK)
            status = find_difference(m, at, &difference);
        else if (at->edit == NULL && at->is_wanted)
            difference = DIFFERS_IN_RULES;
    }
    if (status || difference == DIFFERS_IN_WORK)
        return status;
    return m->work > m->work_max ? STATUS_TOO_LARGE : simulate_twice(c, first, events_per_job);
}

static enum status compare_groups(struct forecast_comparison *c)
{
    struct forecast_model *m = &c->model;
    const uint32_t events_per_job =
        (uint32_t)later(FREQUENT_EVENTS_MIN, FREQUENT_EVENTS / (forecast_model_count_wanted(m) + 1));
    bool lacks_users = false;
    for (uint32_t i = 0; i < m->count; i++) {
        const enum status status = m->members[i].has_wanted ? compare_group(c, i, events_per_job) : STATUS_OK;
        if (status && status != STATUS_TOO_LARGE)
            return status;
        for (const struct forecast_member *at = &m->members[i]; status && at != NULL; at = next_member(m, at)) {
            lacks_users |= at->is_wanted;
            if (at->edit != NULL)
                at->edit->is_left_out = true;
        }
    }
    for (uint32_t i = 0; i < c->edits->count; i++) {
        if (c->edits->items[i]->is_job)
            continue;
        c->edits->items[i]->is_left_out = lacks_users;
        forecast_tell_reach(c, c->edits->items[i]);
    }
    return STATUS_OK;
}

enum status forecast_effects_find(struct forecast_edits *edits, struct state_view *view,
                                  const struct forecast_asker *asker, struct error *err)
{
    struct forecast_comparison c = {
        .model = {.view = view, .err = err, .asker = asker, .edits = edits, .work_max = WORK_MAX},
        .edits = edits,
        .now_ms = asker->now_ms};
    if (edits->count == 0)
        return STATUS_OK;
    enum status status = forecast_model_load(&c.model, uses_edited_resource, &c.model);
    if (!status)
        status = compare_groups(&c);
    forecast_effects_finish(edits);
    forecast_hosts_deinit(&c.hosts);
    forecast_model_deinit(&c.model);
    return !status && edits->lacks_memory ? error_no_memory(err) : status;
}
