/* Passes each change that apply publishes to the part of the index that follows such rows. */
#include "state/scheduler/deadlines.h"
#include "state/scheduler/index/index_internal.h"
#include "state/scheduler/messages/warnings.h"
#include "state/scheduler/messages/withhold.h"
#include "state/scheduler/parents/waits.h"

void scheduler_change(struct scheduler *s, const struct state_change *change)
{
    struct error err;
    struct node_row node;
    struct job *job;
    if (s->parent_waits != NULL)
        parent_waits_follow_change(s, change);

    switch (change->kind) {
    case CHANGE_JOB:
        must_be(index_put_job(s, change->serial, change->row, &change->marks, &err));
        break;
    case CHANGE_JOB_DELETED:
        job = scheduler_job(s, change->serial);
        if (job != NULL)
            index_remove_job(s, job);
        calls_follow_job(s, change->serial);
        s->events_ms = INT64_MIN;
        break;
    case CHANGE_MARKS:
        job = scheduler_job(s, change->serial);
        if (job != NULL)
            index_set_marks(s, job, &change->marks);
        break;
    case CHANGE_OPEN:
        must_be(index_put_run(s, &change->execution, change->row, &err));
        break;
    case CHANGE_CLOSED:
        s->executions++;
        s->ended_since_sweep++;
        index_remove_run(s, &change->execution);
        if (s->deadlines != NULL && change->status == RUN_SUCCESS)
            deadlines_follow_success(s);
        break;
    case CHANGE_HOST:
    case CHANGE_CENSUS:
    case CHANGE_ROLLOUT:
    case CHANGE_COPY:
        fleet_change(s, change);
        break;
    case CHANGE_DEADLINE:
        deadlines_change(s, change);
        break;
    case CHANGE_ROUND:
    case CHANGE_HOST_SETUP:
    case CHANGE_HOST_RUN:
    case CHANGE_DROPPED:
    case CHANGE_PLUGIN:
        break;
    case CHANGE_CALLS:
        must_be(calls_changed(s, change->serial, change->row));
        break;
    case CHANGE_HOME:
        must_be(home_changed(s, change->serial, change->row));
        break;
    case CHANGE_UNFIT_NODES:
        must_be(unfit_nodes_changed(s, change->serial, change->row));
        break;
    case CHANGE_TALLY:
        must_be(tally_changed(s, change->serial, change->row));
        break;
    case CHANGE_RESOURCE:
        must_be(resource_changed(s, change->row));
        must_be(team_changed(s, change->row));
        break;
    case CHANGE_PAUSED_NAME:
        must_be(paused_name_changed(s, change->row));
        break;
    case CHANGE_EVENT:
        must_be(event_changed(s, change->row));
        break;
    case CHANGE_HEALTH:
        must_be(health_changed(s, change->serial, change->row));
        job = scheduler_job(s, change->serial);
        if (job != NULL && job->disabled_itself)
            s->events_ms = INT64_MIN; /* `after_last` may have waited for the end of its problems */
        if (s->deadlines != NULL)
            deadlines_follow_success(s); /* or for a dismissal */
        break;
    case CHANGE_EARLY_WARNING:
        must_be(early_warning_changed(s, change->serial, change->row));
        break;
    case CHANGE_RUN_WARNING:
        must_be(run_warning_changed(s, change->serial, change->row));
        break;
    case CHANGE_ALERT:
        must_be(alert_changed(s, change->row));
        break;
    case CHANGE_BACKFILL:
        must_be(backfill_changed(s, change->row));
        break;
    case CHANGE_NODE_GONE:
        node_left(s, change->row);
        break;
    case CHANGE_CLOCK:
        s->clock_behind_ms = change->clock_behind_ms;
        if (s->restored_ms != change->scheduled_ms)
            s->walk.job = NULL; /* its rules have the old time */
        s->restored_ms = change->scheduled_ms;
        break;
    case CHANGE_NODE:
        must_be(node_row_decode(change->row, &node, &err));
        node_changed(s, &node);
        break;
    }
}
