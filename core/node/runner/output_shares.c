/* Keeps the output of one team from filling the disk. The node counts what it has stored for each owner (see
 * history_owner_find) since its start. The default share follows the free space, so it also holds over restarts. */
#include <stdlib.h>

#include "lib/base/logging.h"
#include "node/runner/runner_internal.h"
#include "replication/cluster/cluster.h"
#include "state/retention/excess.h"

enum {
    PERIODS = 8,       /* of output.retention; a period counts until all its output has expired */
    OWNERS_MAX = 4096, /* further ones have no share */
    SAY_MS = 60 * 1000,
};

struct output_use {
    struct scope owner; /* the key */
    int64_t period;     /* the newest one */
    int64_t bytes[PERIODS + 1];
    int64_t said_ms; /* 0: never */
};

void output_shares_deinit(struct runner *runner)
{
    uint32_t cursor = 0;
    for (struct output_use *use; (use = map_next(&runner->output_uses, &cursor)) != NULL;)
        free(use);
    map_deinit(&runner->output_uses);
}

static enum status find_owner(struct state_view *view, const struct teams *teams, const struct id *run,
                              const struct id *job, struct history_owner *ret, struct error *err)
{
    static struct open_run open; /* large; only the loop comes here */
    struct job_row row;
    if (state_get_open(view, run, &open, err) == STATUS_OK)
        return history_owner_find(view, teams, open.serial, false, ret, err);
    const enum status status = state_get_job(view, job, &row, err);
    return status ? status : history_owner_find(view, teams, row.serial, false, ret, err);
}

/* NULL: the job has no share. *ret_given: by its team; 0: the default. */
static struct output_use *find_use(struct runner *runner, const struct id *run, const struct id *job,
                                   int64_t *ret_given)
{
    struct history_owner owner;
    struct state_view view;
    struct error ignored; /* the next attempt reports it */
    if (runner_load_teams(runner, &ignored) != STATUS_OK ||
        state_view_begin(cluster_state(runner->cluster), &view, &ignored) != STATUS_OK)
        return NULL;
    const enum status status = find_owner(&view, &runner->teams, run, job, &owner, &ignored);
    state_view_end(&view);
    if (status != STATUS_OK || scope_is_all(&owner.scope))
        return NULL;
    *ret_given = owner.team != NULL ? owner.team->shares[SHARE_OUTPUT_BYTES] : 0;
    struct output_use *use = map_get(&runner->output_uses, &owner.scope, sizeof owner.scope);
    if (use != NULL || runner->output_uses.count == OWNERS_MAX || (use = calloc(1, sizeof *use)) == NULL)
        return use;
    memcpy(&use->owner, &owner.scope, sizeof owner.scope);
    if (map_put(&runner->output_uses, &use->owner, sizeof use->owner, use, NULL) == STATUS_OK)
        return use;
    free(use);
    return NULL;
}

static int64_t sum_unexpired(struct output_use *use, int64_t period)
{
    int64_t sum = 0;
    for (int64_t at = use->period + 1; at <= period && at <= use->period + PERIODS + 1; at++)
        use->bytes[at % (PERIODS + 1)] = 0;
    use->period = period;
    for (int i = 0; i <= PERIODS; i++)
        sum += use->bytes[i];
    return sum;
}

bool runner_take_output_share(struct runner *runner, const struct id *run, const struct id *job, uint64_t size)
{
    const int64_t now_ms = runner_now_ms(runner), period_ms = runner->config.output_retention_ms / PERIODS;
    const int64_t period = period_ms > 0 ? now_ms / period_ms : 0;
    char owner[SCOPE_TEXT_SIZE];
    struct cluster_status cluster;
    int64_t given = 0;
    struct output_use *use = find_use(runner, run, job, &given);
    if (use == NULL)
        return true;
    cluster_status_get(runner->cluster, &cluster);
    const int64_t free_bytes =
        cluster.disk_free_bytes < 0 ? SHARE_MOST : cluster.disk_free_bytes - runner->config.min_free_bytes;
    const int64_t most = share_of(SHARE_OUTPUT_BYTES, given, free_bytes).most, used = sum_unexpired(use, period);
    if (used + (int64_t)size <= most) {
        use->bytes[period % (PERIODS + 1)] += (int64_t)size;
        return true;
    }
    if (use->said_ms == 0 || now_ms - use->said_ms >= SAY_MS) {
        use->said_ms = now_ms;
        LOG_WARN("a team has used up shares.output_bytes, so only the beginning and end of its output are kept",
                 LOG_STRING("team", scope_text(&use->owner, owner)), LOG_U64("used", (uint64_t)used),
                 LOG_U64("share", (uint64_t)most));
    }
    return false;
}
