/* Inputs only change the core's state; consensus_drive carries out its output. */
#include <assert.h>
#include <stdlib.h>

#include "lib/base/clock.h"
#include "lib/base/fatal.h"
#include "lib/base/logging.h"
#include "lib/base/timer.h"
#include "lib/base/turn.h"
#include "replication/consensus/consensus_internal.h"
#include "replication/consensus/frames.h"
#include "state/level.h"

enum {
    LOOK_TICKS = 1000 / CORE_TICK_MS / LOOKS_PER_SECOND,
    EXPIRE_TICK_MS = 500, /* runs only while a request with a deadline waits */
};

/* --- time --- */

uint64_t consensus_monotonic_ns(const struct consensus *consensus)
{
    return clock_read_monotonic_ns(consensus->config.clock);
}

int64_t consensus_monotonic_ms(const struct consensus *consensus)
{
    return (int64_t)(consensus_monotonic_ns(consensus) / 1000000);
}

int64_t consensus_clock_ms(const struct consensus *consensus)
{
    return clock_read_wall_ms(consensus->config.clock);
}

static void on_expire(uv_timer_t *timer);

uint64_t consensus_deadline_ns(struct consensus *consensus)
{
    if (consensus->open_handles > 0 && !uv_is_active((uv_handle_t *)&consensus->expire_timer)) /* 0: not started */
        timer_start(&consensus->expire_timer, on_expire, EXPIRE_TICK_MS, EXPIRE_TICK_MS);
    return consensus_monotonic_ns(consensus) + PROPOSE_DEADLINE_MS * UINT64_C(1000000);
}

/* --- leader changes --- */

static void look_around(struct consensus *consensus)
{
    if (consensus->transport == NULL)
        return;
    contact_look_for_removal(consensus);
    handover_look(consensus);
}

static void set_leading(struct consensus *consensus, bool leading)
{
    const struct consensus_ops *ops = &consensus->config.ops;
    consensus->is_leader = leading;
    if (leading) {
        LOG_INFO("became leader", LOG_STRING("node_id", consensus->config.node_id),
                 LOG_U64("term", raft_term(consensus->raft)), LOG_U64("index", consensus->applied_index));
    } else {
        LOG_WARN("no longer leader", LOG_STRING("node_id", consensus->config.node_id),
                 LOG_U64("term", raft_term(consensus->raft)));
    }
    look_around(consensus);
    ops->lead(ops->arg, leading);
}

static const char *leader_name(const struct consensus *consensus)
{
    const struct raft_member *leader = consensus_member(consensus, raft_leader(consensus->raft));
    return leader != NULL ? leader->name : "";
}

static void follow_leader(struct consensus *consensus)
{
    const struct consensus_ops *ops = &consensus->config.ops;
    bool is_led = contact_has_leader(consensus), is_news = is_led != consensus->is_led;
    handover_follow(consensus);
    consensus->is_led = is_led;
    if (is_news && !consensus->is_leader && is_led)
        LOG_INFO("follows a leader", LOG_STRING("leader", leader_name(consensus)),
                 LOG_U64("term", raft_term(consensus->raft)));
    else if (is_news && !consensus->is_leader && !consensus->stopping)
        LOG_WARN("no leader is known: this node is read-only", LOG_U64("term", raft_term(consensus->raft)));
    ops->led(ops->arg, is_led, is_news);
}

bool consensus_is_elected(const struct consensus *consensus)
{
    return raft_role(consensus->raft) == RAFT_LEADER && consensus->applied_index >= consensus->noop_index;
}

/* A leader decides only after it has applied its term's no-op: then its state has all earlier decisions. Below
 * LEVEL_FLOOR, its only entry is the one that raises the level (replication/membership/levels.h). */
static void follow_leadership(struct consensus *consensus)
{
    const bool leads = consensus_is_elected(consensus) && consensus->feature_level >= LEVEL_FLOOR;
    if (leads != consensus->is_leader)
        set_leading(consensus, leads);
    follow_leader(consensus);
}

/* --- ticks --- */

static bool needs_ticks(const struct consensus *consensus)
{
    struct raft_status status;
    if (raft_role(consensus->raft) != RAFT_LEADER)
        return true;
    raft_status(consensus->raft, &status);
    return status.conf->count > 1;
}

static void on_tick(uv_timer_t *timer)
{
    struct consensus *consensus = timer->data;
    const struct consensus_ops *ops = &consensus->config.ops;
    if (ops->may_campaign(ops->arg) && !slow_writes_skip_tick(consensus))
        raft_tick(consensus->raft);
    if (++consensus->ticks % LOOK_TICKS == 0) {
        contact_look(consensus);
        look_around(consensus);
        ops->look(ops->arg);
    }
    consensus_drive(consensus);
}

void consensus_tick(struct consensus *consensus)
{
    if (!uv_is_active((uv_handle_t *)&consensus->tick_timer))
        timer_start(&consensus->tick_timer, on_tick, CORE_TICK_MS, CORE_TICK_MS);
}

/* --- carrying out the core's output --- */

static void follow_role(struct consensus *consensus, const struct raft_output *out)
{
    if (consensus->contact.led_term != 0 && out->role != RAFT_LEADER)
        slow_writes_step_down(consensus);
    contact_follow_role(consensus, out->role == RAFT_LEADER, out->term);
    consensus->noop_index = out->role == RAFT_LEADER ? raft_last(consensus->raft).index
                                                     : UINT64_MAX; /* a new leader has just appended its no-op */
    if (needs_ticks(consensus)) {
        consensus_tick(consensus);
    } else {
        (void)uv_timer_stop(&consensus->tick_timer); /* a single node has no peers and needs no ticks */
        contact_look(consensus); /* a last check: during an election on a slow disk the majority may have seemed lost */
    }
}

/* Messages are sent first. Unreachable peers are reported to the core afterwards, because every call into the core
 * invalidates its output. */
struct unreachable {
    uint64_t peers[RAFT_MEMBERS_MAX];
    uint32_t count;
};

static void note_unreachable(struct unreachable *list, uint64_t peer)
{
    for (uint32_t i = 0; i < list->count; i++)
        if (list->peers[i] == peer)
            return;
    if (list->count < RAFT_MEMBERS_MAX)
        list->peers[list->count++] = peer;
}

bool consensus_send(struct consensus *consensus, const struct raft_message *message)
{
    enum transport_channel channel = message->type == RAFT_SNAPSHOT ? CHANNEL_BULK : CHANNEL_CONTROL;
    if (consensus->transport == NULL)
        return false;
    buffer_clear(&consensus->wire);
    message_encode(message, &consensus->wire);
    return consensus->wire.failed == STATUS_OK &&
           transport_send(consensus->transport, message->to, channel, FRAME_MESSAGE, buffer_bytes(&consensus->wire));
}

static void send_messages(struct consensus *consensus, const struct raft_output *out, struct unreachable *lost)
{
    for (uint32_t i = 0; i < out->message_count; i++)
        if (!consensus_send(consensus, &out->messages[i]))
            note_unreachable(lost, out->messages[i].to);
}

static void serve_snapshots(struct consensus *consensus, const struct raft_output *out)
{
    for (uint32_t i = 0; i < out->chunk_wanted_count; i++)
        snapshots_send(consensus->snapshots, &out->chunks_wanted[i]);
    if (out->chunk != NULL)
        snapshots_store(consensus->snapshots, out->chunk);
    if (out->snapshot_wanted)
        install_take_for_peer(consensus);
}

/* Carries out one output; false: it was empty. */
static bool carry_out(struct consensus *consensus, const struct raft_output *out)
{
    struct unreachable lost = {.count = 0};
    bool was_busy = out->seq != 0 || out->apply_first != 0 || out->message_count > 0 || out->fetch_count > 0 ||
                    out->chunk_wanted_count > 0 || out->chunk != NULL;
    if (out->role_changed)
        follow_role(consensus, out);
    if (out->install != NULL)
        install_begin(consensus, out->install, &out->hard);
    else if (out->seq != 0)
        entries_write(consensus, out);
    serve_snapshots(consensus, out);
    send_messages(consensus, out, &lost);
    for (uint32_t i = 0; i < out->read_count; i++)
        reads_note(consensus, &out->reads[i]);
    if (out->apply_first != 0)
        entries_apply(consensus, out->apply_first, out->apply_last);
    entries_want(consensus, out);
    for (uint32_t i = 0; i < lost.count; i++)
        raft_report(consensus->raft, lost.peers[i], RAFT_UNREACHABLE);
    return was_busy;
}

void consensus_drive(struct consensus *consensus)
{
    const struct consensus_ops *ops = &consensus->config.ops;
    struct raft_output out;
    const char *why = NULL;
    do {
        raft_take(consensus->raft, &out);
        if (!raft_check(consensus->raft, &why)) {
            LOG_ERROR("an invariant of consensus is broken", LOG_STRING("invariant", why));
            abort();
        }
    } while (carry_out(consensus, &out));
    if (consensus->replaced_from !=
        0) { /* the core's output is not in use any more, so callbacks may call into the core */
        uint64_t from = consensus->replaced_from;
        consensus->replaced_from = 0;
        proposals_replaced(consensus->proposals, from);
    }
    if (consensus->contact.must_tell) {
        consensus->contact.must_tell = false;
        proposals_cut_off(consensus->proposals);
    }
    ops->driven(ops->arg);
    if (consensus->transport != NULL)
        transport_flush(consensus->transport);
}

/* End of a turn: writes all its proposals in one batch. */
static void on_flush(uv_prepare_t *prepare)
{
    struct consensus *consensus = prepare->data;
    consensus_drive(consensus);
    follow_leadership(consensus);
}

/* --- results of the threads --- */

static void handle_applied(struct consensus *consensus, struct applied *applied)
{
    const struct consensus_ops *ops = &consensus->config.ops;
    consensus->applied_index = applied->position.index;
    stamps_seen(consensus, applied->last_stamp_ms);
    consensus->feature_level = applied->feature_level;
    raft_applied(consensus->raft, consensus->applied_index);
    ops->changes(ops->arg, &applied->changes, applied->position);
    follow_leadership(consensus);
    uint64_t now_ns = consensus_monotonic_ns(consensus);
    for (uint32_t i = 0; i < applied->count; i++)
        proposals_decide(consensus->proposals, &applied->results[i],
                         raft_term_at(consensus->raft, applied->results[i].index), now_ns);
    ops->answered(ops->arg);
    applier_recycle(consensus->config.applier, applied);
}

/* A snapshot install has no list of changes, so all modules reload. */
void consensus_replaced(struct consensus *consensus)
{
    const struct consensus_ops *ops = &consensus->config.ops;
    struct error err;
    consensus->applied_index = state_applied(applier_state(consensus->config.applier)).index;
    stamps_follow_state(consensus);
    if (consensus_start_applier(consensus, &err) != STATUS_OK)
        fatal("the applier cannot be started", &err);
    raft_installed(consensus->raft, true);
    entries_forget_log(consensus);
    entries_write_held(consensus);
    ops->replaced(ops->arg);
}

/* The state is rebuilt from the newest snapshot and the entries after it. */
static void allow_cut(struct consensus *consensus, uint64_t wanted)
{
    struct snapshot_file newest = {.index = 0};
    (void)snapshots_list(consensus->snapshots, &newest, 1);
    uint64_t kept = newest.index;
    uint64_t cut = wanted == 0 ? 0 : raft_compact(consensus->raft, wanted < kept ? wanted : kept, TRAILING_ENTRIES);
    log_cut(consensus->config.log, kept, cut);
}

static void look_at_disk(struct consensus *consensus)
{
    struct log_stats log;
    struct applier_stats state;
    if (!applier_is_started(consensus->config.applier))
        return; /* a snapshot is being installed */
    log_stats(consensus->config.log, &log);
    applier_stats(consensus->config.applier, &state);
    int64_t least = consensus->config.min_free_bytes, left = log.disk_free_bytes;
    enum disk_state disk = left >= 0 && left < least ? DISK_LOW : DISK_OK;
    if ((left >= 0 && left < least / 4) || log.out_of_space || state.out_of_space)
        disk = DISK_CRITICAL;
    if (log.lacks_inodes && !consensus->lacks_inodes)
        LOG_WARN("the disk has few free inodes", LOG_HINT("delete files on it; df -i shows the free inodes"));
    consensus->lacks_inodes = log.lacks_inodes;
    consensus->disk_free_bytes = left;
    consensus->disk_directory = log.disk;
    allow_cut(consensus, log.cut_wanted);
    if (disk == consensus->disk)
        return;
    if (disk > consensus->disk)
        LOG_WARN(disk == DISK_LOW ? "disk low: client writes are refused" : "disk critical: no runs are scheduled",
                 LOG_INT("free_bytes", left), LOG_INT("min_free_bytes", least));
    else
        LOG_INFO("disk space returned", LOG_INT("free_bytes", left), LOG_BOOL("client_writes", disk == DISK_OK));
    consensus->disk = disk;
}

/* In a long turn, further transactions wait for the next one. */
static void take_applied(struct consensus *consensus)
{
    struct applied *applied;
    while ((applied = applier_take(consensus->config.applier)) != NULL) {
        handle_applied(consensus, applied);
        if (turn_is_long()) {
            consensus_notify(consensus);
            return;
        }
    }
}

static void on_progress(uv_async_t *async)
{
    struct consensus *consensus = async->data;
    const struct consensus_ops *ops = &consensus->config.ops;
    entries_take_durable(consensus);
    entries_take_fetched(consensus);
    consensus_drive(consensus);
    take_applied(consensus);
    follow_leadership(consensus);
    reads_answer(consensus);
    install_step(consensus);
    entries_recycle(consensus);
    look_at_disk(consensus);
    ops->progressed(ops->arg);
    ops->settled(ops->arg);
}

/* Any thread. */
void consensus_notify(void *arg)
{
    struct consensus *consensus = arg;
    (void)uv_async_send(&consensus->progress); /* fails only on a closed handle, and the threads end before that */
}

void consensus_wake(struct consensus *consensus)
{
    consensus_notify(consensus);
}

static void on_expire(uv_timer_t *timer)
{
    struct consensus *consensus = timer->data;
    const struct consensus_ops *ops = &consensus->config.ops;
    uint64_t now = consensus_monotonic_ns(consensus);
    bool waits = proposals_expire(consensus->proposals, now);
    waits |= ops->expire(ops->arg, now);
    waits |= handover_expire(consensus, now);
    waits |= reads_expire(consensus, now);
    waits |= snapshots_expire(consensus->snapshots, now);
    if (!waits && !consensus->stopping)
        (void)uv_timer_stop(timer);
    ops->settled(ops->arg);
}

/* --- other nodes --- */

void consensus_connect(struct consensus *consensus, struct transport *transport)
{
    consensus->transport = transport;
    if (transport != NULL && consensus->is_leader)
        consensus_tick(consensus); /* a leader without links has stopped its ticks */
}

void consensus_link_lost(struct consensus *consensus, uint64_t node)
{
    raft_report(consensus->raft, node, RAFT_LINK_DOWN);
}

bool consensus_send_frame(struct consensus *consensus, uint64_t node, enum transport_channel channel,
                          enum cluster_frame type, struct bytes payload)
{
    return consensus->transport != NULL && transport_send(consensus->transport, node, channel, (uint8_t)type, payload);
}

bool consensus_reaches(const struct consensus *consensus, uint64_t node)
{
    return consensus->transport != NULL && transport_is_up(consensus->transport, node, CHANNEL_CONTROL);
}

bool consensus_receive(struct consensus *consensus, struct transport_link link, const struct hello *remote,
                       struct bytes payload, struct error *err)
{
    struct raft_message message;
    bool has_diverged = false;
    enum status status = message_decode(payload, remote->node, &consensus->room, &message, err);
    if (status == STATUS_NO_MEMORY)
        return true; /* dropped, like a lost message */
    if (status != STATUS_OK)
        return false;
    if (message.to != consensus->node)
        return true; /* addressed to this node before its disk was emptied */
    status = raft_step(consensus->raft, &message, &has_diverged);
    if (has_diverged && consensus_member(consensus, remote->node) != NULL)
        losses_diverged(consensus, link, remote->name, message.term);
    if (message.type == RAFT_HEARTBEAT || message.type == RAFT_HEARTBEAT_RESPONSE)
        losses_look(consensus);
    if (message.type == RAFT_HEARTBEAT_RESPONSE && consensus->reads.has_called_roll)
        consensus_wake(consensus);
    if (status == STATUS_INVALID || status == STATUS_CORRUPT) {
        (void)error_set(err, status, "an invalid message of consensus of type %u", message.type);
        return false;
    }
    if (message.from == raft_leader(consensus->raft) && message.term == raft_term(consensus->raft))
        contact_heard(consensus);
    return true; /* OK, or dropped for lack of memory: the sender repeats it */
}

/* --- start --- */

void consensus_open_handles(struct consensus *consensus)
{
    uv_loop_t *loop = consensus->config.loop;
    uv_handle_t *handles[] = {(uv_handle_t *)&consensus->progress, (uv_handle_t *)&consensus->flush,
                              (uv_handle_t *)&consensus->tick_timer, (uv_handle_t *)&consensus->expire_timer};
    int failed = uv_async_init(loop, &consensus->progress, on_progress);
    failed |= uv_prepare_init(loop, &consensus->flush);
    failed |= uv_timer_init(loop, &consensus->tick_timer);
    failed |= uv_timer_init(loop, &consensus->expire_timer);
    failed |= uv_prepare_start(&consensus->flush, on_flush);
    assert(failed == 0); /* the loop already has the descriptors that this needs */
    consensus->open_handles = (int)(sizeof handles / sizeof handles[0]);
    for (int i = 0; i < consensus->open_handles; i++) {
        handles[i]->data = consensus;
        uv_unref(handles[i]);
    }
}

void consensus_run(struct consensus *consensus)
{
    consensus_tick(consensus);
    snapshots_start(consensus->snapshots);
    consensus_drive(consensus);
    look_at_disk(consensus);
}
