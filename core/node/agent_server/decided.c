/* Attempts and ranges of due times that an agent has decided. Their output and ACK are those of reports.c. */
#include <stdio.h>
#include <stdlib.h>

#include "node/agent_server/server_internal.h"
#include "state/copies/read.h"
#include "state/jobs/selection.h"
#include "state/results/report.h"
#include "state/watched/kept_output.h"

enum {
    DECIDED_MAX = 4096, /* of one agent: running, or without an ACK */
    /* Reports of one host: a burst, then one in so many ms. */
    REPORTS_BURST = 12000,
    REPORT_EVERY_MS = 5,
    NOTE_USER_MAX = 64,
    NOTE_SIZE = sizeof KEPT_OUTPUT_NOTE + NOTE_USER_MAX + 2,
    LOOK_BACK_MAX = 512, /* more than the results that an agent sends without an ACK */
};

/* What a node does with a report on a job. */
enum verdict {
    VERDICT_PROPOSE,
    VERDICT_WAIT,   /* the row may follow from the agent's list, or the state cannot be read */
    VERDICT_RETURN, /* the agent keeps it for an import */
    VERDICT_REJECT, /* spares the log what apply would ignore */
};

/* `proposed`: the report, if it is about to be proposed; or NULL. */
static enum verdict judge(const struct agent_server *server, const struct agent *agent, const struct id *job,
                          struct assigned *proposed)
{
    struct state_view view;
    struct copy_row row;
    struct error ignored; /* the report waits */
    if (state_view_begin(cluster_state(server->config.cluster), &view, &ignored) != STATUS_OK)
        return VERDICT_WAIT;
    enum status status = state_get_copy(&view, job, agent->serial, &row, &ignored);
    if (status == STATUS_OK && row.is_line && proposed != NULL && !line_verdict_give(&view, proposed))
        status = STATUS_NOT_READY;
    state_view_end(&view);
    if (status == STATUS_OK && row.stage == COPY_UNKNOWN)
        return VERDICT_RETURN;
    if (status == STATUS_OK ? !copy_is_live(&row) && copies_is_unconfirmed(agent, job)
                            : status != STATUS_NOT_FOUND || copies_is_unconfirmed(agent, job))
        return VERDICT_WAIT;
    return status == STATUS_OK ? VERDICT_PROPOSE : VERDICT_REJECT;
}

static void give_back(struct agent_server *server, struct agent *agent, const struct id *job)
{
    agent_send(server, agent, PROTOCOL_KEEP, &(struct protocol_order){.job = *job});
}

/* `assigned`: one for a change of the state; or NULL. Returns NULL if the report is not taken. */
static struct assigned *hold(struct agent_server *server, struct agent *agent, struct assigned *assigned,
                             const struct protocol_attempt *id, const struct id *job)
{
    if (agent->decided >= DECIDED_MAX) {
        agent_refuse(server, agent, PROTOCOL_REFUSED_BUSY, "the agent has too many results without an answer");
        return NULL;
    }
    if (assigned == NULL && (assigned = assigned_new(agent, id)) == NULL) {
        channel_close(&server->channels, agent->channel); /* the next link tries again */
        return NULL;
    }
    assigned->due.job = *job;
    assigned->is_decided = assigned->is_known = true;
    agent->decided++;
    server->stats.attempts++;
    return assigned;
}

static void reject(struct agent_server *server, struct agent *agent, const struct protocol_attempt *id, bool is_result)
{
    server->stats.foreign_reports++;
    if (is_result)
        agent_send(server, agent, PROTOCOL_ACK, id);
}

/* False: the report has its answer. */
static bool admit(struct agent_server *server, struct agent *agent, const struct id *job,
                  const struct protocol_attempt *id, bool is_result)
{
    const enum verdict verdict = judge(server, agent, job, NULL);
    if (verdict == VERDICT_RETURN)
        give_back(server, agent, job);
    else if (verdict == VERDICT_REJECT)
        reject(server, agent, id, is_result);
    return verdict == VERDICT_PROPOSE || verdict == VERDICT_WAIT;
}

/* Adds the attempt if it is new. NULL: the report has no effect. */
static struct assigned *find_attempt(struct agent_server *server, struct agent *agent,
                                     const struct protocol_report *message)
{
    const struct protocol_attempt id = {message->report.execution, message->report.attempt};
    const struct id run = due_run_id(&message->job, message->due_ms);
    struct assigned *assigned = assigned_find(agent, &id);
    const bool is_result = message->report.kind != REPORT_STARTED;
    if (message->report.kind == REPORT_RELEASED || id_compare(&run, &id.run) != 0) {
        reject(server, agent, &id, is_result);
        return NULL;
    }
    if ((assigned == NULL || !assigned->is_decided) && !admit(server, agent, &message->job, &id, is_result))
        return NULL;
    if (assigned != NULL && (assigned->stage != ASSIGNED_OPEN || (assigned->is_known && !assigned->is_decided)))
        return NULL; /* a repeat; or the cluster has assigned the same attempt, which has its own ACK */
    return assigned != NULL && assigned->is_decided ? assigned : hold(server, agent, assigned, &id, &message->job);
}

static void write_note(const struct agent_server *server, const struct id *id, char out[NOTE_SIZE])
{
    struct state_view view;
    struct job_row job;
    struct error ignored; /* the note lacks the name */
    strcpy(out, KEPT_OUTPUT_NOTE "the user]\n");
    if (state_view_begin(cluster_state(server->config.cluster), &view, &ignored) != STATUS_OK)
        return;
    if (state_get_job(&view, id, &job, &ignored) == STATUS_OK) {
        const struct bytes user = document_member_text(document_member(job.document, "config"), "user");
        if (user.size > 0 && user.size <= NOTE_USER_MAX)
            (void)snprintf(out, NOTE_SIZE, KEPT_OUTPUT_NOTE "%.*s]\n", (int)user.size, (const char *)user.data);
    }
    state_view_end(&view);
}

/* Each view of the output then says where it is. The message borrows `note`. */
static void note_kept_output(const struct agent_server *server, struct protocol_report *message, char note[NOTE_SIZE])
{
    struct run_report *report = &message->report;
    note[0] = '\0';
    if (report->output_bytes > 0)
        write_note(server, &message->job, note);
    report->output_head = (struct bytes){note, strlen(note)};
    report->output_tail.size = message->stream_bytes = 0;
    report->output_truncated = false;
}

void decided_take_report(struct agent_server *server, struct agent *agent, const struct protocol_report *message)
{
    struct protocol_report taken = *message;
    char note[NOTE_SIZE];
    struct assigned *assigned = find_attempt(server, agent, message);
    if (assigned == NULL)
        return;
    assigned->due = (struct assigned_due){.job = message->job,
                                          .job_version = message->job_version,
                                          .due_ms = message->due_ms,
                                          .after_ms = message->after_ms,
                                          .retry_at_ms = message->retry_at_ms,
                                          .is_catchup = message->is_catchup,
                                          .is_backlog = message->is_backlog,
                                          .has_more = message->has_more,
                                          .keeps_output = message->keeps_output};
    if (message->keeps_output)
        note_kept_output(server, &taken, note);
    /* Retention would never delete the output of a due time in the far future. */
    assigned->is_granted = message->due_ms < cluster_wall_ms(server->config.cluster) + REPORT_AHEAD_MAX_MS;
    if (!assigned->is_granted)
        taken.stream_bytes = 0;
    server_queue_leave(&assigned->of_agent); /* see result_before */
    server_queue_add(&agent->attempts, &assigned->of_agent);
    reports_take(server, agent, &taken);
    if (message->report.kind == REPORT_STARTED)
        agent_wake(server, agent); /* it may have been cancelled */
}

/* The log may hold only reasons that all nodes know. */
static enum reason reason_of_range(const struct protocol_range *range)
{
    return range->reason < REASON_COUNT ? (enum reason)range->reason : REASON_NONE;
}

void decided_take_range(struct agent_server *server, struct agent *agent, const struct protocol_range *range)
{
    const struct protocol_attempt id = {range->job, range->number};
    if (range->outcome >= RUN_STATUS_COUNT) {
        reject(server, agent, &id, true);
        return;
    }
    struct assigned *assigned =
        admit(server, agent, &range->job, &id, true) ? hold(server, agent, NULL, &id, &range->job) : NULL;
    if (assigned == NULL)
        return;
    assigned->due = (struct assigned_due){.job = range->job,
                                          .job_version = range->job_version,
                                          .due_ms = range->first_ms,
                                          .after_ms = range->after_ms,
                                          .last_ms = range->last_ms,
                                          .count = (int64_t)range->count,
                                          .failed = (int64_t)range->failed,
                                          .skipped = (int64_t)range->skipped,
                                          .is_backlog = range->has_more || range->count > 1,
                                          .has_more = range->has_more};
    assigned->report = (struct run_report){
        .outcome = (enum run_status)range->outcome, .reason = reason_of_range(range), .exit_code = -1};
    assigned->stage = ASSIGNED_REPORTING;
    assigned->is_stale = false;
    server->stats.reports++;
    decided_propose(server, assigned);
}

/* The newest result of the same job that came before this one, and has no ACK yet. NULL: none. */
static const struct assigned *result_before(const struct assigned *assigned)
{
    const struct server_place *place = assigned->of_agent.previous;
    for (int i = 0; i < LOOK_BACK_MAX && place != NULL; i++, place = place->previous) {
        const struct assigned *other = OWNER_OF(place, assigned, of_agent);
        if (other->is_decided && other->stage != ASSIGNED_OPEN && id_compare(&other->due.job, &assigned->due.job) == 0)
            return other;
    }
    return NULL;
}

/* The results of a job keep their order, because the last one of a backlog causes the message about all. */
static bool try_propose(struct agent_server *server, struct assigned *assigned)
{
    const struct outbox *backlog = &server->outboxes[OUTBOX_BACKLOG];
    const struct assigned *before = assigned->stage != ASSIGNED_OPEN ? result_before(assigned) : NULL;
    if (before != NULL && before->place.queue == NULL)
        return false;
    const enum verdict verdict = judge(server, assigned->agent, &assigned->due.job, assigned);
    if (verdict == VERDICT_WAIT || verdict == VERDICT_RETURN)
        return false;
    assigned->due.is_backlog |=
        before != NULL && (before->place.queue == &backlog->waiting || before->place.queue == &backlog->sent);
    outbox_add(server, assigned->due.is_backlog ? OUTBOX_BACKLOG : OUTBOX_DECIDED, &assigned->place);
    return true;
}

void decided_propose(struct agent_server *server, struct assigned *assigned)
{
    struct agent *agent = assigned->agent;
    int64_t spent_ms = agent->spent.reports_ms;
    assigned->is_deferred =
        !agent_server_may_spend(server, &spent_ms, REPORTS_BURST, REPORT_EVERY_MS) || !try_propose(server, assigned);
    agent->has_waiting |= assigned->is_deferred;
    if (!assigned->is_deferred)
        agent->spent.reports_ms = spent_ms;
}

bool decided_give_back(struct agent_server *server, struct assigned *assigned)
{
    if (!assigned->is_decided || !(assigned->is_deferred || assigned->stage == ASSIGNED_FETCHING) ||
        !copies_is_unknown(assigned->agent, &assigned->due.job) ||
        judge(server, assigned->agent, &assigned->due.job, NULL) != VERDICT_RETURN)
        return false;
    give_back(server, assigned->agent, &assigned->due.job);
    assigned_free(server, assigned);
    return true;
}

void decided_settle(struct agent_server *server, struct server_place *place, bool has_failed)
{
    struct assigned *assigned = OWNER_OF(place, assigned, place);
    if (has_failed) {
        outbox_add(server, assigned->due.is_backlog ? OUTBOX_BACKLOG : OUTBOX_DECIDED, place);
    } else if (assigned->stage == ASSIGNED_REPORTING) {
        agent_send(server, assigned->agent, PROTOCOL_ACK, &assigned->id);
        assigned_free(server, assigned);
    }
}
