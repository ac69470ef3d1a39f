/* What the hosts may have from the cluster before a restore. */
#include <stdlib.h>
#include <string.h>

#include "node/agent_server/server_internal.h"
#include "state/restore/rows.h"
#include "state/tables.h"

enum { LOOK_EVERY_MS = 1000 };

/* 0: there was none. */
static int64_t restored_ms(struct agent_server *server)
{
    struct restores restores;
    struct error ignored; /* as without a restore */
    return state_get_restores(&server->view, &restores, &ignored) == STATUS_OK ? restores_newest_ms(&restores) : 0;
}

static bool find_unreported_host(struct agent_server *server, int64_t since_ms)
{
    struct error ignored; /* the jobs go on */
    struct rows rows = rows_of(&server->view, KEY(&hosts_table), &ignored);
    struct host_row host;
    bool is_found = false;
    while (!is_found && rows_next(&rows, &host))
        is_found = restore_lacks_report(since_ms, &host);
    return rows_end(&rows, STATUS_OK) == STATUS_OK && is_found;
}

bool restore_awaits_hosts(struct agent_server *server)
{
    if (server->hosts_looked_ms != 0 && server->now_ms - server->hosts_looked_ms < LOOK_EVERY_MS)
        return server->awaits_hosts;
    const int64_t since_ms = restored_ms(server);
    server->hosts_looked_ms = server->now_ms;
    return server->awaits_hosts = restore_is_recent(since_ms, cluster_wall_ms(server->config.cluster)) &&
                                  find_unreported_host(server, since_ms);
}

/* --- the report of one host --- */

/* The results since the snapshot keep a catch-up or a retry from repeating their work. */
void restore_begin_link(struct agent_server *server, struct agent *agent, const struct host_row *row)
{
    enum { SLACK_MS = 60 * 1000 }; /* for clocks, and for the time that a snapshot takes */
    struct restores restores;
    struct error ignored; /* as without a restore */
    agent->restore = (struct agent_restore){.reported_ms = row->facts.restore_ms};
    if (state_get_restores(&server->view, &restores, &ignored) != STATUS_OK ||
        !restore_lacks_report(restores_newest_ms(&restores), row))
        return;
    const struct past_restore *last = &restores.items[restores.count - 1];
    agent->restore.recall_acked_after_ms = last->snapshot_ms - SLACK_MS;
    agent->restore.recall_runs_until_ms = last->restored_ms;
    agent->restore.owed_ms = last->restored_ms;
}

static bool is_of_old_cluster(const struct assigned *assigned)
{
    return !assigned->is_decided && id_time_ms(&assigned->id.run) <= assigned->agent->restore.owed_ms;
}

/* `or_unknown`: also on those that only the state has. */
static bool has_pending_reports(const struct agent *agent, bool or_unknown)
{
    for (struct server_place *place = agent->attempts.first; place != NULL; place = place->next) {
        const struct assigned *assigned = OWNER_OF(place, assigned, of_agent);
        const bool runs = assigned->stage == ASSIGNED_OPEN && assigned->is_started && assigned->place.queue == NULL;
        if (is_of_old_cluster(assigned) && (assigned->is_known || or_unknown) && !runs &&
            assigned->stage != ASSIGNED_DONE)
            return true;
    }
    return false;
}

bool restore_awaits_report(const struct assigned *assigned)
{
    const struct agent *agent = assigned->agent;
    return is_of_old_cluster(assigned) && (!agent->copies.is_listed || has_pending_reports(agent, false));
}

void restore_work(struct agent *agent)
{
    struct agent_restore *restore = &agent->restore;
    if (restore->owed_ms == 0)
        return;
    if (!agent->copies.is_compared || has_pending_reports(agent, true)) {
        agent->has_waiting = true;
    } else {
        *restore = (struct agent_restore){.reported_ms = restore->owed_ms};
        agent->is_new_facts = true;
    }
}

bool restore_spares(struct agent_server *server, const struct assigned *assigned)
{
    struct host_run run;
    struct error ignored; /* it is cancelled */
    if (!assigned->is_known || assigned->stage != ASSIGNED_OPEN || id_time_ms(&assigned->id.run) > restored_ms(server))
        return false;
    const enum status status =
        state_get_host_run(&server->view, &assigned->id.run, assigned->agent->serial, &run, &ignored);
    return status == STATUS_NOT_FOUND ||
           (status == STATUS_OK && (run.reason == REASON_RESTORED || run.attempt < assigned->id.number));
}

/* --- a stray gets its run before its report --- */

void strays_take(struct assigned *assigned, const struct protocol_report *message)
{
    assigned->is_stray |= message->is_recalled && is_of_old_cluster(assigned);
    if (!assigned->is_stray || assigned->stray != NULL || message->job_name[0] == '\0' ||
        (assigned->stray = malloc(sizeof *assigned->stray)) == NULL) /* without memory it gets no run */
        return;
    assigned->assigned_stamp_ms = 0;
    *assigned->stray = (struct stray){.host = assigned->agent->serial,
                                      .attempt = assigned->id.number,
                                      .execution = assigned->id.run,
                                      .work = message->work,
                                      .due_ms = message->assigned_due_ms,
                                      .is_recalled = message->is_recalled};
    memcpy(assigned->stray->job, message->job_name, sizeof assigned->stray->job);
}

void strays_encode(struct agent_server *server, struct outbox *outbox, struct buffer *out)
{
    enum { STRAYS_MAX = 64 }; /* each may create a run */
    struct stray items[STRAYS_MAX];
    struct server_place *place;
    uint32_t count = 0;
    (void)server;
    while (count < STRAYS_MAX && (place = outbox_take(outbox)) != NULL)
        items[count++] = *OWNER_OF(place, assigned, place)->stray;
    strays_command_encode(items, count, out);
}

void strays_settle(struct agent_server *server, struct server_place *place, bool has_failed)
{
    struct assigned *assigned = OWNER_OF(place, assigned, place);
    if (!has_failed) {
        free(assigned->stray);
        assigned->stray = NULL;
    }
    outbox_add(server, has_failed ? OUTBOX_STRAY : OUTBOX_REPORT, place);
}
