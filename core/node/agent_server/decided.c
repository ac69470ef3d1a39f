/* Attempts and ranges of due times that an agent has decided. Their output and ACK are those of reports.c. */
#include <stdlib.h>

#include "node/agent_server/server_internal.h"
#include "state/copies/read.h"
#include "state/results/report.h"

enum {
    DECIDED_MAX = 4096, /* of one agent: running, or without an ACK */
    /* Reports of one host: a burst, then one in so many ms. */
    REPORTS_BURST = 12000,
    REPORT_EVERY_MS = 5,
    LOOK_BACK_MAX = 512, /* more than the results that an agent sends without an ACK */
    BATCH_TEXTS_MAX = 128 * 1024,
};

/* What a node does with a report on a job. */
enum verdict {
    VERDICT_PROPOSE,
    VERDICT_WAIT,   /* the row may follow from the agent's list, or the state cannot be read */
    VERDICT_RETURN, /* the agent keeps it for an import */
    VERDICT_REJECT, /* spares the log what apply would ignore */
};

static enum verdict judge(const struct hub *hub, const struct agent *agent, const struct id *job)
{
    struct state_view view;
    struct copy_row row;
    struct error ignored; /* the report waits */
    if (state_view_begin(cluster_state(hub->config.cluster), &view, &ignored) != STATUS_OK)
        return VERDICT_WAIT;
    enum status status = state_get_copy(&view, job, agent->serial, &row, &ignored);
    state_view_end(&view);
    if (status == STATUS_OK && row.stage == COPY_UNKNOWN)
        return VERDICT_RETURN;
    if (status == STATUS_OK ? !copy_is_live(&row) && copies_is_unconfirmed(agent, job)
                            : status != STATUS_NOT_FOUND || copies_is_unconfirmed(agent, job))
        return VERDICT_WAIT;
    return status == STATUS_OK ? VERDICT_PROPOSE : VERDICT_REJECT;
}

static void give_back(struct hub *hub, struct agent *agent, const struct id *job)
{
    agent_send(hub, agent, LINK_KEEP, &(struct link_order){.job = *job});
}

/* `held`: one for a change of the state; or NULL. Returns NULL if the report is not taken. */
static struct held *hold(struct hub *hub, struct agent *agent, struct held *held, const struct link_attempt *id,
                         const struct id *job)
{
    if (agent->decided >= DECIDED_MAX) {
        agent_refuse(hub, agent, LINK_REFUSED_BUSY, "the agent has too many results without an answer");
        return NULL;
    }
    if (held == NULL && (held = held_new(agent, id)) == NULL) {
        channel_close(&hub->channels, agent->channel); /* the next link tries again */
        return NULL;
    }
    held->due.job = *job;
    held->is_decided = held->is_known = true;
    agent->decided++;
    hub->stats.attempts++;
    return held;
}

static void reject(struct hub *hub, struct agent *agent, const struct link_attempt *id, bool is_result)
{
    hub->stats.foreign_reports++;
    if (is_result)
        agent_send(hub, agent, LINK_ACK, id);
}

/* False: the report has its answer. */
static bool admit(struct hub *hub, struct agent *agent, const struct id *job, const struct link_attempt *id,
                  bool is_result)
{
    const enum verdict verdict = judge(hub, agent, job);
    if (verdict == VERDICT_RETURN)
        give_back(hub, agent, job);
    else if (verdict == VERDICT_REJECT)
        reject(hub, agent, id, is_result);
    return verdict == VERDICT_PROPOSE || verdict == VERDICT_WAIT;
}

/* Adds the attempt if it is new. NULL: the report has no effect. */
static struct held *find_attempt(struct hub *hub, struct agent *agent, const struct link_report *message)
{
    const struct link_attempt id = {message->report.execution, message->report.attempt};
    const struct id run = due_run_id(&message->job, message->due_ms);
    struct held *held = held_find(agent, &id);
    const bool is_result = message->report.kind != REPORT_STARTED;
    if (message->report.kind == REPORT_RELEASED || id_compare(&run, &id.run) != 0) {
        reject(hub, agent, &id, is_result);
        return NULL;
    }
    if ((held == NULL || !held->is_decided) && !admit(hub, agent, &message->job, &id, is_result))
        return NULL;
    if (held != NULL && (held->stage != HELD_OPEN || (held->is_known && !held->is_decided)))
        return NULL; /* a repeat; or the cluster has assigned the same attempt, which has its own ACK */
    return held != NULL && held->is_decided ? held : hold(hub, agent, held, &id, &message->job);
}

void decided_take_report(struct hub *hub, struct agent *agent, const struct link_report *message)
{
    struct link_report taken = *message;
    struct held *held = find_attempt(hub, agent, message);
    if (held == NULL)
        return;
    held->due = (struct held_due){.job = message->job,
                                  .job_version = message->job_version,
                                  .due_ms = message->due_ms,
                                  .after_ms = message->after_ms,
                                  .retry_at_ms = message->retry_at_ms,
                                  .is_catchup = message->is_catchup,
                                  .is_backlog = message->is_backlog,
                                  .has_more = message->has_more};
    /* Retention would never delete the output of a due time in the far future. */
    held->is_granted = message->due_ms < cluster_wall_ms(hub->config.cluster) + REPORT_AHEAD_MAX_MS;
    if (!held->is_granted)
        taken.stream_bytes = 0;
    hub_queue_leave(&held->of_agent); /* see result_before */
    hub_queue_add(&agent->attempts, &held->of_agent);
    reports_take(hub, agent, &taken);
    if (message->report.kind == REPORT_STARTED)
        agent_wake(hub, agent); /* it may have been cancelled */
}

void decided_take_range(struct hub *hub, struct agent *agent, const struct link_range *range)
{
    const struct link_attempt id = {range->job, range->number};
    if (range->outcome >= RUN_STATUS_COUNT) {
        reject(hub, agent, &id, true);
        return;
    }
    struct held *held = admit(hub, agent, &range->job, &id, true) ? hold(hub, agent, NULL, &id, &range->job) : NULL;
    if (held == NULL)
        return;
    held->due = (struct held_due){.job = range->job,
                                  .job_version = range->job_version,
                                  .due_ms = range->first_ms,
                                  .after_ms = range->after_ms,
                                  .last_ms = range->last_ms,
                                  .count = (int64_t)range->count,
                                  .failed = (int64_t)range->failed,
                                  .skipped = (int64_t)range->skipped,
                                  .is_backlog = range->has_more || range->count > 1,
                                  .has_more = range->has_more};
    held->report =
        (struct run_report){.outcome = (enum run_status)range->outcome,
                            .reason = range->reason < REASON_COUNT ? (enum reason)range->reason : REASON_NONE,
                            .exit_code = -1};
    held->stage = HELD_REPORTING;
    held->is_stale = false;
    hub->stats.reports++;
    decided_propose(hub, held);
}

/* The newest result of the same job that came before this one, and has no ACK yet. NULL: none. */
static const struct held *result_before(const struct held *held)
{
    const struct hub_place *place = held->of_agent.previous;
    for (int i = 0; i < LOOK_BACK_MAX && place != NULL; i++, place = place->previous) {
        const struct held *other = OWNER_OF(place, held, of_agent);
        if (other->is_decided && other->stage != HELD_OPEN && id_compare(&other->due.job, &held->due.job) == 0)
            return other;
    }
    return NULL;
}

/* The results of a job keep their order, because the last one of a backlog causes the message about all. */
static bool try_propose(struct hub *hub, struct held *held)
{
    const struct lane *backlog = &hub->lanes[LANE_BACKLOG];
    const struct held *before = held->stage != HELD_OPEN ? result_before(held) : NULL;
    if (before != NULL && before->place.queue == NULL)
        return false;
    const enum verdict verdict = judge(hub, held->agent, &held->due.job);
    if (verdict == VERDICT_WAIT || verdict == VERDICT_RETURN)
        return false;
    held->due.is_backlog |=
        before != NULL && (before->place.queue == &backlog->waiting || before->place.queue == &backlog->sent);
    lane_add(hub, held->due.is_backlog ? LANE_BACKLOG : LANE_DECIDED, &held->place);
    return true;
}

void decided_propose(struct hub *hub, struct held *held)
{
    struct agent *agent = held->agent;
    int64_t spent_ms = agent->spent.reports_ms;
    held->is_deferred = !hub_may_spend(hub, &spent_ms, REPORTS_BURST, REPORT_EVERY_MS) || !try_propose(hub, held);
    agent->has_waiting |= held->is_deferred;
    if (!held->is_deferred)
        agent->spent.reports_ms = spent_ms;
}

bool decided_give_back(struct hub *hub, struct held *held)
{
    if (!held->is_decided || !(held->is_deferred || held->stage == HELD_FETCHING) ||
        !copies_is_unknown(held->agent, &held->due.job) || judge(hub, held->agent, &held->due.job) != VERDICT_RETURN)
        return false;
    give_back(hub, held->agent, &held->due.job);
    held_free(hub, held);
    return true;
}

static struct due_report describe(const struct held *held)
{
    const struct held_due *due = &held->due;
    struct due_report item = {.kind = due->count > 0             ? DUE_RANGE
                                      : held->stage == HELD_OPEN ? DUE_STARTED
                                      : due->retry_at_ms != 0    ? DUE_RETRIES
                                                                 : DUE_ENDED,
                              .host = held->agent->serial,
                              .job = due->job,
                              .job_version = due->job_version,
                              .due_ms = due->due_ms,
                              .after_ms = due->after_ms,
                              .last_ms = due->last_ms,
                              .count = due->count,
                              .failed = due->failed,
                              .skipped = due->skipped,
                              .is_catchup = due->is_catchup,
                              .has_more = due->has_more,
                              .has_output = held->stage == HELD_OPEN || held->has_output,
                              .report = held->report};
    const int64_t ended_ms = held->report.started_ms + held->report.duration_ms;
    if (item.kind == DUE_RETRIES)
        item.report.retry_after_ms = due->retry_at_ms > ended_ms ? due->retry_at_ms - ended_ms : 0;
    return item;
}

void decided_encode(struct hub *hub, struct lane *lane, struct buffer *out)
{
    struct due_report *items = malloc(DUE_REPORTS_MAX * sizeof *items);
    struct hub_place *place;
    uint32_t count = 0;
    for (size_t size = 0;
         items != NULL && count < DUE_REPORTS_MAX && size < BATCH_TEXTS_MAX && (place = lane_take(lane)) != NULL;) {
        const struct run_report *report = &items[count].report;
        items[count] = describe(OWNER_OF(place, held, place));
        size += report->error.size + report->output_head.size + report->output_tail.size;
        count += due_report_is_possible(&items[count]);
    }
    if (count > 0)
        due_reports_encode(cluster_node_id(hub->config.cluster), items, count, out);
    lane->is_needless = items != NULL && count == 0;
    free(items);
}

void decided_settle(struct hub *hub, struct hub_place *place, bool has_failed)
{
    struct held *held = OWNER_OF(place, held, place);
    if (has_failed) {
        lane_add(hub, held->due.is_backlog ? LANE_BACKLOG : LANE_DECIDED, place);
    } else if (held->stage == HELD_REPORTING) {
        agent_send(hub, held->agent, LINK_ACK, &held->id);
        held_free(hub, held);
    }
}
