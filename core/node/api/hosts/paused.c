/* Finds the paused rollouts, which somebody may have forgotten. */
#include "node/api/hosts/hosts.h"

#include <string.h>

#include "node/api/request/answer.h"
#include "node/api/request/job_scope.h"
#include "node/views/host_runs.h"
#include "state/tables.h"

enum { PAUSED_SHOWN_MAX = 20 };

/* NOT_FOUND: the run is no paused rollout of the scope that holds hosts. */
static enum status write_paused(struct state_view *view, const struct scope *scope, const struct id *execution,
                                const char *before, struct buffer *out, struct error *err)
{
    struct json_writer w = json_writer_on(out);
    struct hosts_parent parent;
    struct rollout_row rollout;
    char id[ID_TEXT_SIZE];
    enum status status = state_get_rollout(view, execution, &rollout, err);
    if (status != STATUS_OK)
        return status;
    if (!rollout.is_paused || rollout.counts[RUN_PENDING] == 0 || !scope_has_run(view, execution, scope))
        return STATUS_NOT_FOUND;
    if ((status = hosts_parent_read(view, execution, &parent, err)) != STATUS_OK)
        return status;
    id_format(EXECUTION_ID_PREFIX, execution, id);
    buffer_append_string(out, before);
    json_object_begin(&w);
    json_member_string(&w, "execution", id);
    json_member_string(&w, "job_name", parent.job_name);
    json_member_int(&w, "pending", rollout.counts[RUN_PENDING]);
    json_object_end(&w);
    return STATUS_OK;
}

enum status hosts_append_paused(struct state_view *view, const struct scope *scope, struct buffer *out,
                                struct error *err)
{
    struct host_census census;
    uint32_t count = 0;
    enum status status = state_get_census(view, &census, err);
    if (status != STATUS_OK || census.open_runs == 0)
        return status;
    struct rows rows = rows_of(view, KEY(&open_table), err);
    for (uint32_t i = 0; i < SCAN_ROWS_MAX && count < PAUSED_SHOWN_MAX && status == STATUS_OK && rows_next_key(&rows);
         i++) {
        const struct id execution = key_id(&rows.key, 0);
        status = write_paused(view, scope, &execution, count > 0 ? "," : ",\"paused_rollouts\":[", out, err);
        count += status == STATUS_OK;
        status = status == STATUS_NOT_FOUND ? STATUS_OK : status;
    }
    buffer_append_string(out, count > 0 ? "]" : "");
    return rows_end(&rows, status);
}
