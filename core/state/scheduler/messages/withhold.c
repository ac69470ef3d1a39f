#include "state/scheduler/messages/withhold.h"

#include <string.h>

#include "lib/base/cleanup.h"
#include "state/health/delivery.h"
#include "state/hosts/rollout.h"
#include "state/runs/ended.h"
#include "state/tables.h"

/* An edit of a job above a step can end the step's failures in a row, and changes nothing that the leader watches. */
enum { STREAK_REVIEW_MS = 60 * 1000 };

static struct threshold threshold_for(const struct scheduler *s, const struct rules *notifier, uint64_t serial)
{
    const struct job *job = scheduler_job(s, serial);
    return threshold_of_alert(&notifier->given, serial, job != NULL && job->rules != NULL ? &job->rules->given : NULL);
}

static bool begin_view(const struct scheduler *s, struct state_view *ret)
{
    return s->config.begin_view != NULL && s->config.begin_view(s->config.arg, ret);
}

/* --- mutes --- */

static void load_mutes(struct scheduler *s, struct state_view *view)
{
    struct error ignored; /* the next use tries again */
    mutes_deinit(&s->mutes);
    s->are_mutes_stale = mutes_load(view, 0, &s->mutes, &ignored) != STATUS_OK;
}

/* Removes a mute from those in memory. Returns its job; zero: any, or not known. */
static struct id remove_mute(struct scheduler *s, const char *id)
{
    struct mutes *mutes = &s->mutes;
    for (uint32_t i = 0; i < mutes->count; i++) {
        if (strcmp(mutes->items[i].id, id) != 0)
            continue;
        const struct id job = mutes->items[i].job;
        memmove(&mutes->items[i], &mutes->items[i + 1], (--mutes->count - i) * sizeof *mutes->items);
        return job;
    }
    return (struct id){{0}};
}

/* Returns the job of the mute in this row; zero: any, or not known. An edit may have replaced the job. */
static struct id job_of_new_mute(struct bytes row)
{
    struct resource_row resource;
    struct mute mute;
    struct error ignored; /* whoever needs the row reports its damage */
    if (row_decode(&resources_table, row, &resource, &ignored) != STATUS_OK || resource.version != 1)
        return (struct id){{0}};
    return mute_read(resource.document, &mute) ? mute.job : (struct id){{0}};
}

/* Has this job looked at. It also loads the mutes, so that their jobs are known when they are deleted. False: the job
 * was not found. */
static bool review_muted_job(struct scheduler *s, const struct id *job)
{
    struct state_view view;
    if (id_is_zero(job) || s->is_loading || !begin_view(s, &view))
        return false;
    if (s->are_mutes_stale)
        load_mutes(s, &view);

    struct job_row row;
    struct error ignored; /* whoever needs the row reports its damage */
    const bool is_found = state_get_job(&view, job, &row, &ignored) == STATUS_OK;
    if (is_found)
        watched_look_at(s, watched_find(s, row.serial), INT64_MIN);
    state_view_end(&view);
    return is_found;
}

void withhold_follow_mute(struct scheduler *s, const char *id, struct bytes row)
{
    struct pending_event *event;
    for (uint32_t cursor = 0; (event = map_next(&s->events, &cursor)) != NULL;)
        event->muting = MUTING_UNKNOWN;
    s->events_ms = INT64_MIN;

    const struct id job = row.size > 0 ? job_of_new_mute(row) : remove_mute(s, id);
    if (row.size > 0 || id_is_zero(&job)) {
        mutes_deinit(&s->mutes);
        s->are_mutes_stale = true;
    }
    if (!review_muted_job(s, &job))
        watched_all_changed(s);
}

static bool may_have_mutes(const struct scheduler *s)
{
    return s->are_mutes_stale || s->mutes.count > 0;
}

void withhold_select_mutes(struct scheduler *s, struct state_view *view, uint64_t serial, int64_t at_ms,
                           struct job_mutes *ret)
{
    if (s->are_mutes_stale)
        load_mutes(s, view);
    mutes_select(&s->mutes, view, serial, at_ms, ret);
}

static enum muting muting_of(struct scheduler *s, struct state_view *view, const struct pending_event *event)
{
    /* No problem stands for these, so they would be lost for good. */
    if (event->kind == EVENT_APPROVAL || event->is_of_lost_line)
        return MUTING_NONE;

    struct job_mutes mutes;
    withhold_select_mutes(s, view, event->serial, event->at_ms, &mutes);
    if (mutes.count == 0)
        return MUTING_NONE;

    struct problem problem;
    struct error ignored;
    enum status status = STATUS_NOT_FOUND;
    if (event->names_problem)
        status = state_find_problem(view, &event->problem, &problem, &ignored);

    const bool is_success = event->kind == EVENT_SUCCESS || event->kind == EVENT_UNUSUAL;
    const struct mute *mute = status == STATUS_OK
                                  ? mute_of_problem(&mutes, view, &problem)
                                  : mute_of_run(&mutes, view, event->serial, &event->execution, is_success);
    return mute != NULL ? MUTING_ALL : MUTING_OTHER_HOSTS;
}

/* A run on all hosts has its output in groups. */
static enum status find_output(struct state_view *view, const struct id *execution, bool *ret, struct error *err)
{
    struct execution_row run;
    auto_free char *own = NULL;
    TRY(state_get_execution(view, execution, &run, err));
    TRY(ended_text(&run, ENDED_OUTPUT, &own, err));
    *ret = own != NULL && own[0] != '\0';

    struct rows rows = rows_of(view, KEY(&output_groups_table, execution), err);
    struct output_group group;
    while (!*ret && rows_next(&rows, &group))
        *ret = group.head.size + group.tail.size > 0;
    return rows_end(&rows, STATUS_OK);
}

static enum printed printed_by(struct state_view *view, const struct pending_event *event)
{
    bool has_output = true;
    struct error ignored;
    const enum status status = find_output(view, &event->execution, &has_output, &ignored);
    return status != STATUS_OK || has_output ? PRINTED_OUTPUT : PRINTED_NOTHING;
}

void withhold_mark_events(struct scheduler *s)
{
    bool needs_view = may_have_mutes(s);
    for (const struct rules *notifier = s->notifiers; notifier != NULL; notifier = notifier->next_notifier)
        needs_view |= notifier->given.skips_empty != 0;

    struct state_view view;
    if (!needs_view || !begin_view(s, &view))
        return;

    struct pending_event *event;
    for (uint32_t cursor = 0; (event = map_next(&s->events, &cursor)) != NULL;) {
        if (event->muting == MUTING_UNKNOWN && job_event_is_message(event->kind))
            event->muting = muting_of(s, &view, event);
        if (event->printed == PRINTED_UNKNOWN && event->kind == EVENT_SUCCESS)
            event->printed = printed_by(&view, event);
    }
    state_view_end(&view);
}

/* --- events --- */

enum threshold_verdict withhold_judge(const struct scheduler *s, const struct rules *notifier,
                                      const struct pending_event *event)
{
    if (event->muting == MUTING_ALL)
        return THRESHOLD_BELOW;

    const struct alert *alert = alert_find(watched_find(s, event->serial), notifier->job->serial);
    const int64_t told_ms = alert != NULL ? alert->told_ms : 0;
    return threshold_judge(threshold_for(s, notifier, event->serial), event->age, event->at_ms, told_ms);
}

bool withhold_applies(const struct scheduler *s, const struct rules *notifier, const struct pending_event *event)
{
    if (job_sends_messages(scheduler_job(s, event->serial)))
        return true;
    if (trouble_worst(notifier->given.tells) == EVENT_NONE) /* it has asked for recoveries alone */
        return event->muting == MUTING_ALL;
    return event->muting > MUTING_NONE || threshold_is_set(threshold_for(s, notifier, event->serial));
}

/* --- what is owed --- */

struct review {
    struct scheduler *s;
    struct watched *watched;
    struct state_view view;
    struct threshold threshold;
    struct job_mutes mutes;
    const struct alert *alert; /* NULL: none */
    int64_t told_ms;
    int64_t withheld, released, fresh; /* troubles; `fresh` ones have lasted long enough only since told_ms */
};

/* The failure of a disabled job is reported at once. If the job is enabled again, its threshold begins to apply. */
static bool is_newest_message(const struct alert *alert, const struct problem *problem, enum job_event kind)
{
    return alert != NULL && alert->delivered.event == kind && alert->told_problem == alert_problem_hash(&problem->id);
}

static void review_trouble(struct review *r, const struct problem *problem, struct trouble_age trouble,
                           int64_t muted_until_ms)
{
    const int64_t now_ms = r->s->wall_ms, bit = INT64_C(1) << trouble.kind;
    const struct delivery_facts facts = {
        .trouble = trouble, .threshold = r->threshold, .muted_until_ms = muted_until_ms};
    const struct delivery delivery = delivery_judge(&facts, now_ms);
    if (delivery.state == DELIVERY_DUE) {
        r->released |= bit;
        const bool is_fresh = threshold_reached_ms(r->threshold, trouble) > r->told_ms;
        r->fresh |= is_fresh && !is_newest_message(r->alert, problem, trouble.kind) ? bit : 0;
        return;
    }

    r->withheld |= bit;
    if (delivery.until_ms != INT64_MAX)
        watched_look_at(r->s, r->watched, delivery.until_ms);

    const struct job *job = scheduler_job(r->s, r->watched->serial);
    const bool is_step = job != NULL && job->rules != NULL && job->rules->given.depends_count > 0;
    if (is_step && delivery.failures > 0)
        watched_look_at(r->s, r->watched, now_ms + STREAK_REVIEW_MS);
}

static bool review_problem(void *arg, const struct problem *problem)
{
    enum { SKEW_MAX_MS = 60 * 1000 };
    struct review *r = arg;
    struct trouble_age trouble = {.opened_ms = id_time_ms(&problem->id)};
    if (trouble.opened_ms > r->s->wall_ms + SKEW_MAX_MS)
        trouble.opened_ms = 0; /* The clock was set back, so the age is unknown. */

    struct error ignored;
    if (problem_streak(&r->view, problem, r->s->now.feature_level, &trouble.streak, &ignored) != STATUS_OK)
        trouble.streak = 0;

    const struct mute *mute = mute_of_problem(&r->mutes, &r->view, problem);
    const bool has_lost_hosts = problem->key.kind == PROBLEM_HOSTS_LOST && !problem->is_dismissed;
    const int64_t troubles = has_lost_hosts ? 1 << EVENT_HOSTS_LOST : problem->troubles;
    for (trouble.kind = EVENT_FAILED; trouble.kind < EVENT_COUNT; trouble.kind++)
        if ((troubles >> trouble.kind & 1) != 0)
            review_trouble(r, problem, trouble, mute != NULL ? mute->until_ms : 0);
    return true;
}

int64_t withhold_owed(struct scheduler *s, const struct rules *notifier, struct watched *watched, int64_t owed)
{
    const struct threshold threshold = threshold_for(s, notifier, watched->serial);
    const struct alert *alert = alert_find(watched, notifier->job->serial);
    const bool may_withhold = owed != 0 && (threshold_is_set(threshold) || may_have_mutes(s));
    const bool may_add = alert != NULL && threshold.wait_ms > 0;
    if (!may_withhold && !may_add)
        return owed;

    struct review r = {.s = s, .watched = watched, .threshold = threshold, .alert = alert, .told_ms = INT64_MAX};
    if (may_add && notifier_chooses(s, notifier, watched->serial))
        r.told_ms = alert->told_ms;
    if (!begin_view(s, &r.view))
        return owed;

    struct error ignored;
    withhold_select_mutes(s, &r.view, watched->serial, s->wall_ms, &r.mutes);
    const enum status status = state_walk_problems(&r.view, watched->serial, review_problem, &r, &ignored);
    state_view_end(&r.view);
    if (status != STATUS_OK)
        return owed;

    const int64_t delivered = may_add ? alert->delivered.troubles & watched->troubles & ~watched->untold : 0;
    return (owed & (r.released | ~r.withheld)) | (r.fresh & delivered);
}
