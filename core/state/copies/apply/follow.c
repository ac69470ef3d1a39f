/* Which host has a copy of a job, and so who decides a due time there. */
#include <stdio.h>

#include "state/copies/apply/copies.h"
#include "state/copies/apply/copies_internal.h"
#include "state/copies/read.h"
#include "state/hosts/match.h"

void copy_enter(struct job_of_copies *j, struct copy_row *copy, enum copy_stage stage)
{
    copy->was_unknown = stage != COPY_PENDING && !copy_may_report(copy);
    copy->stage = stage;
    copy->since_ms = j->a->wall_ms;
    copy->epoch = ++j->census.epoch;
    copy->is_forced = copy->is_unsent = copy->wants_document = 0;
    copy->has_left = 0;
    copy->text[0] = copy->zone[0] = '\0';
}

struct copy_row copy_begin(struct job_of_copies *j, const struct copy_row *before, const struct host_row *host,
                           int64_t start_after_ms)
{
    struct copy_row copy = {.job = j->id, .host = host->serial, .start_after_ms = start_after_ms};
    copy_enter(j, &copy, COPY_PENDING);
    copy.is_unsent = !host->is_up;
    copy.unsent_link = host->is_up ? 0 : host->link;
    memcpy(copy.name, j->spec.name, sizeof copy.name);
    if (before == NULL)
        return copy;
    copy.earlier_after_ms = before->earlier_after_ms;
    copy.earlier_last_ms = before->earlier_last_ms;
    if (before->last_due_ms > before->start_after_ms) {
        copy.earlier_after_ms = before->earlier_last_ms != 0 ? before->earlier_after_ms : before->start_after_ms;
        copy.earlier_last_ms = before->last_due_ms;
    }
    copy.start_after_ms = later_of(start_after_ms, copy.earlier_last_ms);
    return copy;
}

void copy_end(struct job_of_copies *j, struct copy_row *copy, int64_t last_due_ms)
{
    const bool is_only = j->all.is_single && j->all.awaited == 1 && copy_is_awaited(copy);
    copy_enter(j, copy, COPY_DROPPED);
    copy->is_refused = 0;
    copy->last_due_ms = later_of(last_due_ms, copy->start_after_ms);
    if (last_due_ms > copy->start_after_ms)
        j->all.last_due_ms = later_of(j->all.last_due_ms, last_due_ms);
    if (is_only)
        j->all.start_after_ms = j->left_after_ms = later_of(copy->last_due_ms, j->all.reset_ms);
}

/* The owner of the line may have meant it, so the event opens no alert. */
enum status copies_tell_of_leaving(struct job_of_copies *j, const char *host, const char *why)
{
    struct apply *a = j->a;
    char hosts[NODE_LIST_SIZE];
    if (a->state->work.notifier_count == 0)
        return STATUS_OK;
    (void)snprintf(hosts, sizeof hosts, "%s ", host);
    return add_event(a, &(struct event_row){.kind = EVENT_UNUSUAL,
                                            .serial = (int64_t)j->spec.serial,
                                            .at_ms = a->wall_ms,
                                            .status = RUN_SKIPPED,
                                            .reason = REASON_NO_LINE,
                                            .scheduled_ms = a->wall_ms,
                                            .count = 1,
                                            .error = texts_one(why),
                                            .nodes = texts_one(hosts)});
}

/* An edit that a restore has undone has moved the job to this host. */
static bool was_moved_here(const struct job_of_copies *j, const struct copy_row *copy, const struct host_row *host)
{
    return copy->stage == COPY_NEWER && j->exists && has_rule(j->a, RULE_NEWER_COPY_HOLDS) && !is_adopted(j) &&
           !j->spec.rules.on_all_hosts && (job_named_host(&j->spec.rules) == NULL || !host_matches(host, &j->spec));
}

/* A copy that no node can have sent needs no confirmation. */
void copy_order_drop(struct job_of_copies *j, struct copy_row *copy, const struct host_row *host, bool keeps_line)
{
    if (copy->is_refused ||
        (copy->is_unsent && !host->is_up && host->link == copy->unsent_link && host->since_ms <= copy->since_ms)) {
        copy_end(j, copy, 0);
        return;
    }
    if (was_moved_here(j, copy, host)) { /* the next decider must begin after this copy, whichever ends last */
        j->all.handover_ms = j->all.handover_ms != 0 ? j->all.handover_ms : j->a->wall_ms;
        j->all.is_single = 0;
    }
    copy_enter(j, copy, COPY_DROPPING);
    copy->keeps_line = keeps_line;
    copy->ordered_ms = later_of(later_of(j->a->wall_ms, j->updated_ms), copy->held.updated_ms);
}

bool copy_is_placed(const struct job_of_copies *j, const struct host_row *host)
{
    return j->spec.rules.is_autonomous && !is_adopted(j) && j->all.handover_ms == 0 && host_matches(host, &j->spec);
}

static bool is_wanted(const struct job_of_copies *j, const struct copy_row *copy, const struct host_row *host)
{
    return is_adopted(j) ? copy->is_adopted && host_matches(host, &j->spec) : copy_is_placed(j, host);
}

/* Any agent can claim any id, so an adopted job takes such a copy only if a person has imported it. */
static enum status is_imported(struct job_of_copies *j, const struct copy_row *copy, bool *ret)
{
    struct copy_document document;
    *ret = !is_adopted(j) || j->created_ms >= copy->since_ms;
    if (*ret || j->updated_ms < copy->since_ms)
        return STATUS_OK;
    enum status status = state_get_copy_document(&j->a->view, &j->id, copy->host, &document, j->a->err);
    *ret = status == STATUS_OK;
    return or_absent(status);
}

/* The cluster's version replaces the agent's. */
static void take_over(struct job_of_copies *j, struct copy_row *copy)
{
    copy_enter(j, copy, COPY_PENDING);
    copy->ordered_ms = copy->held.updated_ms;
}

static enum status follow_live(struct job_of_copies *j, struct copy_row *copy, const struct host_row *host)
{
    enum status status = STATUS_OK;
    bool is_ours = false;
    if (copy->stage == COPY_NEWER && j->exists &&
        (j->updated_ms > copy->held.updated_ms || j->updated_ms > copy->since_ms))
        is_ours = true;
    else if (copy->stage == COPY_UNKNOWN && is_wanted(j, copy, host))
        status = is_imported(j, copy, &is_ours);
    if (copy->stage != COPY_DROPPING && copy->epoch < j->all.dropped_epoch)
        copy_order_drop(j, copy, host, j->all.keeps_line != 0);
    else if (is_ours && was_moved_here(j, copy, host))
        copy_order_drop(j, copy, host, false);
    else if (is_ours)
        take_over(j, copy);
    if (copy->stage != COPY_DROPPING && copy_is_awaited(copy) && !is_wanted(j, copy, host))
        copy_order_drop(j, copy, host, false);
    if (copy->stage == COPY_DROPPING && j->all.is_forcing && !copy->is_forced) {
        copy->is_forced = 1;
        copy->last_due_ms = copy->since_ms;
    }
    if (j->exists && copy_is_awaited(copy))
        memcpy(copy->name, j->spec.name, sizeof copy->name);
    return status;
}

/* `before`: NULL, or not live. */
static enum status place_copy(struct job_of_copies *j, const struct copy_row *before, const struct host_row *host)
{
    uint32_t live = 0;
    int64_t changed_ms = 0;
    enum status status = state_count_host_copies(&j->a->view, host->serial, &live, j->a->err);
    if (!status)
        status = host_changed_at(j, host->serial, &changed_ms);
    const bool is_full = live >= HOST_COPIES_MAX;
    if (status || (before != NULL ? before->is_refused && is_full : !copies_have_room(j)))
        return status;
    struct copy_row copy =
        copy_begin(j, before, host, later_of(j->all.start_after_ms, later_of(changed_ms, host->joined_ms)));
    if (is_full) {
        copy.stage = COPY_FAILED;
        copy.is_refused = 1;
        strcpy(copy.text, "the host has too many autonomous jobs, so the cluster starts this one");
    }
    return write_copy(j, before, &copy);
}

static bool has_expired(const struct job_of_copies *j, const struct copy_row *copy)
{
    return !j->exists || copy->is_refused ||
           j->a->wall_ms - later_of(copy->since_ms, copy->last_due_ms) > INT64_C(86400000) * COPY_DROPPED_KEPT_DAYS;
}

enum status copy_follow(struct job_of_copies *j, uint32_t serial, const struct host_row *host)
{
    struct copy_row stored, copy;
    const struct copy_row *before;
    enum status status = load_copy(j, serial, &stored, &before);
    if (status || host == NULL)
        return status || before == NULL ? status : write_copy(j, before, NULL);
    if (before != NULL && copy_is_live(before)) {
        if (before->is_line)
            return STATUS_OK;
        copy = stored;
        status = follow_live(j, &copy, host);
        if (!status &&
            (copy.epoch != stored.epoch || copy.is_forced != stored.is_forced || strcmp(copy.name, stored.name) != 0))
            status = write_copy(j, before, &copy);
        if (status || copy_is_live(&copy))
            return status;
        before = &copy;
    }
    if (copy_is_placed(j, host))
        return place_copy(j, before, host);
    return before != NULL && has_expired(j, before) ? write_copy(j, before, NULL) : STATUS_OK;
}

/* --- the decider --- */

static enum status find_in_job(struct job_of_copies *j, const struct host_row *host, int64_t due_ms, enum decider *ret)
{
    struct copy_row stored;
    const struct copy_row *copy;
    enum status status = load_copy(j, host->serial, &stored, &copy);
    if (!status && (copy == NULL || !copy_is_live(copy)) && copy_is_placed(j, host)) {
        status = place_copy(j, copy, host);
        if (!status)
            status = load_copy(j, host->serial, &stored, &copy);
    }
    if (!status && copy != NULL && copy_covers(copy, due_ms))
        *ret = DECIDER_AGENT;
    else if (*ret == DECIDER_CLUSTER)
        j->all.start_after_ms = later_of(j->all.start_after_ms, due_ms);
    return status;
}

enum status copy_find_decider(struct apply *a, const struct job_spec *plan, const struct host_row *host, int64_t due_ms,
                              enum decider *ret)
{
    struct job_of_copies j;
    struct copy_row copy;
    *ret = plan->rules.cron_entry.size > 0 && plan->rules.is_autonomous ? DECIDER_NONE : DECIDER_CLUSTER;
    if (job_runs_once(&plan->rules))
        return STATUS_OK;
    enum status status = state_get_copy(&a->view, &plan->id, host->serial, &copy, a->err);
    if (!status && copy_covers(&copy, due_ms) && !copy_is_in_other_zone(&copy, plan->timezone) &&
        !(copy.stage == COPY_PENDING && has_rule(a, RULE_LINES_FOLLOW) && copy_left_time_to_cron(&copy, due_ms)))
        *ret = DECIDER_AGENT;
    if (or_absent(status) || *ret != DECIDER_CLUSTER)
        return or_absent(status);
    status = state_get_job_copies(&a->view, &plan->id, &j.all, a->err);
    if (status || j.all.serial == 0)
        return status;
    status = copies_open(a, &plan->id, &j);
    if (!status)
        status = find_in_job(&j, host, due_ms, ret);
    return status ? status : copies_close(&j);
}
