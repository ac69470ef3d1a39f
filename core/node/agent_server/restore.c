/* What the hosts may have from the cluster before a restore. */
#include <stdlib.h>

#include "node/agent_server/server_internal.h"
#include "state/level.h"
#include "state/restore/strays.h"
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

static bool find_unlisted_host(struct agent_server *server, int64_t since_ms)
{
    struct error ignored; /* the jobs go on */
    struct rows rows = rows_of(&server->view, KEY(&hosts_table), &ignored);
    struct host_row host;
    const int64_t stamp_ms = cluster_now_ms(server->config.cluster);
    const int64_t restored_stamp_ms = since_ms + stamp_ms - cluster_wall_ms(server->config.cluster);
    bool is_found = false;
    while (!is_found && rows_next(&rows, &host))
        is_found =
            host.joined_ms < since_ms && stamp_ms < restore_awaits_until(restored_stamp_ms, restore_link_of(&host));
    return rows_end(&rows, STATUS_OK) == STATUS_OK && is_found;
}

bool restore_awaits_hosts(struct agent_server *server)
{
    if (server->hosts_looked_ms != 0 && server->now_ms - server->hosts_looked_ms < LOOK_EVERY_MS)
        return server->awaits_hosts;
    const int64_t since_ms = restored_ms(server), age_ms = cluster_wall_ms(server->config.cluster) - since_ms;
    server->hosts_looked_ms = server->now_ms;
    return server->awaits_hosts = age_ms >= 0 && age_ms < RESTORE_AWAIT_MAX_MS && find_unlisted_host(server, since_ms);
}

bool restore_spares(struct agent_server *server, const struct assigned *assigned)
{
    struct host_run run;
    struct error ignored; /* it is cancelled */
    if (!assigned->is_known || assigned->stage != ASSIGNED_OPEN || id_time_ms(&assigned->id.run) > restored_ms(server))
        return false;
    const enum status status =
        state_get_host_run(&server->view, &assigned->id.run, assigned->agent->serial, &run, &ignored);
    return status == STATUS_NOT_FOUND || (status == STATUS_OK && (run.reason == REASON_RESTORED || run.attempt == 0));
}

/* --- a stray gets its run before its report --- */

void strays_encode(struct agent_server *server, struct outbox *outbox, struct buffer *out)
{
    const struct assigned *assigned = OWNER_OF(outbox_take(outbox), assigned, place);
    outbox->is_needless = cluster_feature_level(server->config.cluster) < LEVEL_POLICY;
    if (!outbox->is_needless)
        stray_encode(assigned->agent->serial, &assigned->id.run, assigned->id.number, assigned->stray_job,
                     assigned->stray_work, assigned->stray_due_ms, out);
}

void strays_settle(struct agent_server *server, struct server_place *place, bool has_failed)
{
    struct assigned *assigned = OWNER_OF(place, assigned, place);
    if (!has_failed) {
        free(assigned->stray_job);
        assigned->stray_job = NULL;
    }
    outbox_add(server, has_failed ? OUTBOX_STRAY : OUTBOX_REPORT, place);
}
