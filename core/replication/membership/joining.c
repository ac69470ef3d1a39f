#include "replication/membership/joining.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/codec.h"
#include "lib/base/logging.h"
#include "replication/membership/membership_internal.h"
#include "state/tables.h"

/* --- encoding --- */

void joining_ask(struct membership *membership, struct transport_link link)
{
    /* If it is lost, the link is opened again, and the node is invited again. */
    (void)transport_answer(membership->transport, link, FRAME_COME, (struct bytes){"", 0});
}

static void answer(struct membership *membership, struct transport_link link, enum status status, const char *reason)
{
    struct buffer payload;
    buffer_init(&payload, 2 * JOINING_REASON_MAX);
    put_u16(&payload, (uint16_t)status);
    put_string(&payload, reason);
    if (payload.failed == STATUS_OK)
        (void)transport_answer(membership->transport, link, FRAME_COMES, buffer_bytes(&payload)); /* likewise */
    buffer_deinit(&payload);
    transport_flush(membership->transport); /* the node may stop before the next turn */
}

bool joining_read_answer(struct bytes payload, struct joining_answer *ret)
{
    struct reader r = reader_of(payload.data, payload.size);
    struct joining_answer got = {.status = (enum status)take_u16(&r)};
    take_string(&r, got.reason, sizeof got.reason);
    if (r.failed || got.status >= STATUS_COUNT)
        return false;
    *ret = got;
    return true;
}

/* --- whether this node may leave its cluster --- */

/* Job serials start at 1 and are never reused. */
static bool never_had_a_job(const struct membership *membership)
{
    struct state_view view;
    struct error err;
    struct bytes next;
    if (state_view_begin(applier_state(membership->config.applier), &view, &err) != STATUS_OK)
        return false;
    const bool is_first =
        row_get(&view, KEY(&meta_table, "next_serial"), &next, &err) == STATUS_OK && load_le64(next.data) == 1;
    state_view_end(&view);
    return is_first;
}

#define EMPTY_IT "stop it, empty its data directory, start it with bootstrap: false, and repeat the request"

static enum status may_leave(const struct membership *membership, struct error *err)
{
    const char *name = membership->config.node_id;
    struct raft_status status = standing(membership)->core;
    if (admission_needs_invitation(membership))
        return error_set(err, STATUS_FORBIDDEN,
                         "node \"%s\" requires tokens, and accepts no invitation without TLS; use `chronosctl node "
                         "token create`",
                         name);
    if (status.conf->count != 1 || raft_conf_find(status.conf, membership->self.node) == NULL)
        return error_set(err, STATUS_CONFLICT,
                         "node \"%s\" belongs to another cluster, of %u members: remove it there "
                         "(chronosctl node delete), then " EMPTY_IT,
                         name, status.conf->count);
    if (!standing(membership)->is_leader || standing(membership)->applied_index < status.last.index ||
        membership->config.invited == NULL || standing(membership)->is_stopping)
        return error_set(err, STATUS_BUSY, "node \"%s\" is busy with its own cluster; try again in a second", name);
    if (!never_had_a_job(membership))
        return error_set(err, STATUS_CONFLICT,
                         "node \"%s\" has its own cluster, which has or had jobs: save "
                         "those that you need there (chronosctl job export), then " EMPTY_IT,
                         name);
    if (!membership->config.is_bootstrap_default || membership->config.peer_count > 0)
        return error_set(
            err, STATUS_CONFLICT,
            "node \"%s\" founded its own cluster, as its configuration says (cluster.raft.bootstrap): " EMPTY_IT, name);
    return STATUS_OK;
}

bool joining_asked(struct membership *membership, struct transport_link link, const struct hello *remote,
                   struct bytes payload, struct error *err)
{
    struct error why = {.message = ""};
    if (payload.size != 0) {
        (void)error_set(err, STATUS_MALFORMED, "an invitation is damaged"); /* the caller returns false */
        return false;
    }
    if (membership->is_given_up || id_is_zero(&membership->self.cluster_id) ||
        id_compare(&membership->self.cluster_id, &remote->cluster_id) == 0)
        return true; /* the node is joining, or has joined */
    enum status status = may_leave(membership, &why);
    answer(membership, link, status, why.message);
    if (status != STATUS_OK) {
        LOG_WARN("refused an invitation to another cluster", LOG_STRING("by", remote->name), LOG_ERROR_FIELD(&why));
        return true;
    }
    LOG_INFO("another cluster invites this node, whose own cluster never had a job: it moves its data aside and joins",
             LOG_STRING("by", remote->name), LOG_STRING("address", remote->address));
    membership->is_given_up = true;
    consensus_give_up(membership->config.consensus);
    membership->config.invited(membership->config.superseded_arg);
    return true;
}
