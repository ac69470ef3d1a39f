#include "replication/lease/beats.h"

#include <stdlib.h>

#include "lib/base/clock.h"
#include "lib/base/codec.h"
#include "lib/base/logging.h"
#include "lib/base/timer.h"
#include "replication/lease/lease_internal.h"

enum { BEAT_FRAME_MAX = 64, BEAT_EVERY_MAX_MS = 1000 };

/* --- formats: each writer beside its reader --- */

static int64_t take_wall_ms(struct reader *r)
{
    int64_t wall_ms = take_i64(r);
    if (wall_ms < 0 || wall_ms > CLOCK_WALL_MAX_MS)
        r->failed = true;
    return wall_ms;
}

/* The optional end of both frames. Nodes before 0.10.0 neither send nor read it. */
struct disk_news {
    bool lacks_healthy_peer; /* only in an answer */
    struct node_stall newest;
};

static void put_news(struct buffer *out, const struct disk_news *news)
{
    if (!news->lacks_healthy_peer && news->newest.node == 0)
        return;

    put_u8(out, news->lacks_healthy_peer);
    put_u64(out, news->newest.node);
    put_i64(out, news->newest.stall.from_ms);
    put_i64(out, news->newest.stall.to_ms);
}

static struct disk_news take_news(struct reader *r)
{
    struct disk_news news = {.lacks_healthy_peer = false};
    if (reader_done(r))
        return news;

    struct reader rest = *r; /* a damaged end does not cost the node its lease */
    news.lacks_healthy_peer = take_u8(&rest) == 1;
    news.newest.node = take_u64(&rest);
    news.newest.stall.from_ms = take_wall_ms(&rest);
    news.newest.stall.to_ms = take_wall_ms(&rest);
    return rest.failed ? (struct disk_news){.lacks_healthy_peer = false} : news;
}

static void put_beat(struct buffer *out, const struct heard_beat *beat, uint64_t applied)
{
    put_u64(out, beat->seq);
    put_u64(out, beat->session);
    put_u64(out, applied);
    put_u8(out, beat->is_full);
    put_i64(out, beat->wall_ms);
    put_u8(out, (uint8_t)beat->disk);
    put_u8(out, beat->is_announced);
    put_u8(out, beat->lacks_inodes);
    put_u8(out, (uint8_t)beat->disk_fault);
}

static bool take_beat(struct bytes payload, struct heard_beat *ret, uint64_t *ret_applied, struct disk_news *ret_news)
{
    struct reader r = reader_of(payload.data, payload.size);
    struct heard_beat beat = {.seq = take_u64(&r)};
    beat.session = take_u64(&r);
    *ret_applied = take_u64(&r);
    uint8_t is_full = take_u8(&r);
    beat.is_full = is_full == 1;
    beat.wall_ms = take_wall_ms(&r);
    const uint8_t disk = take_u8(&r);
    beat.disk = (enum disk_state)disk;
    const uint8_t is_announced = take_u8(&r);
    beat.is_announced = is_announced == 1;
    beat.lacks_inodes = take_u8(&r) == 1;
    const uint8_t fault = take_u8(&r);
    beat.disk_fault = fault < DISK_FAULT_COUNT ? (enum disk_fault)fault : DISK_FAULT_NONE;
    *ret = beat;
    *ret_news = take_news(&r);
    return !r.failed && beat.session != 0 && is_full <= 1 && disk <= DISK_CRITICAL && is_announced <= 1;
}

static void put_answer(struct buffer *out, uint64_t seq, bool is_over, int64_t wall_ms, uint64_t target,
                       uint64_t commit)
{
    put_u64(out, seq);
    put_u8(out, is_over);
    put_i64(out, wall_ms);
    put_u64(out, target);
    put_u64(out, commit);
}

static bool take_answer(struct bytes payload, uint64_t *ret_seq, bool *ret_over, int64_t *ret_wall_ms,
                        uint64_t *ret_target, uint64_t *ret_commit, struct disk_news *ret_news)
{
    struct reader r = reader_of(payload.data, payload.size);
    *ret_seq = take_u64(&r);
    uint8_t is_over = take_u8(&r);
    *ret_over = is_over == 1;
    *ret_wall_ms = take_wall_ms(&r);
    *ret_target = take_u64(&r);
    *ret_commit = take_u64(&r);
    *ret_news = take_news(&r);
    return !r.failed && is_over <= 1;
}

/* --- this node's lease --- */

/* A new leader does not know that its predecessor has ended a session, and confirms it again. So after a lapse, the
 * node first applies what was committed meanwhile. Otherwise it would start attempts that other nodes have got. */
static bool is_current_for_lease(struct lease *lease, int64_t sent_ms, uint64_t commit)
{
    struct beats *beats = &lease->beats;
    const bool has_lapsed = lease_monotonic_ms(lease) - beats->confirmed_ms > lease->config.lease_timeout_ms;
    if (has_lapsed && commit > beats->regain_index)
        beats->regain_index = commit;
    if (sent_ms > beats->confirmed_ms)
        beats->confirmed_ms = sent_ms;

    if (standing(lease)->applied_index < beats->regain_index)
        return false;
    beats->regain_index = 0;
    return true;
}

static void answered(struct lease *lease, uint64_t seq, bool is_over, uint64_t commit)
{
    struct beats *beats = &lease->beats;
    const struct runner_ops *runner = lease->config.runner;
    if (seq <= beats->over_seq || seq > beats->seq || beats->seq - seq >= BEATS_UNANSWERED_MAX)
        return;
    if (is_over) {
        beats->over_seq = beats->seq; /* beats that are still in flight belong to the same session */
        runner->session_over(runner->arg);
    } else if (is_current_for_lease(lease, beats->sent_ms[seq % BEATS_UNANSWERED_MAX], commit)) {
        runner->lease(runner->arg, beats->sent_ms[seq % BEATS_UNANSWERED_MAX] + lease->config.lease_timeout_ms);
    }
}

/* --- on the leader --- */

/* The oldest commit index kept. */
static uint64_t a_second_ago(const struct lease *lease)
{
    return lease->beats.commits[lease->beats.samples % COMMIT_SAMPLES];
}

static void answer(struct lease *lease, const struct heard_beat *beat, bool is_over)
{
    if (beat->node == lease->config.node) {
        answered(lease, beat->seq, is_over, 0); /* a leader has applied the entries of its predecessors */
        return;
    }
    struct buffer payload;
    buffer_init(&payload, BEAT_FRAME_MAX);
    put_answer(&payload, beat->seq, is_over, lease_own_clock_ms(lease), a_second_ago(lease),
               standing(lease)->core.commit);
    put_news(&payload, &(struct disk_news){!disks_have_healthy_peer(lease, beat->node), lease->disks.newest_stall});
    /* If it is lost, the next beat gets an answer. */
    if (payload.failed == STATUS_OK)
        (void)consensus_send_frame(lease->config.consensus, beat->node, CHANNEL_CONTROL, FRAME_BEAT_ANSWER,
                                   buffer_bytes(&payload));
    buffer_deinit(&payload);
}

static void confirm(struct lease *lease, const struct heard_beat *beat)
{
    const struct leader_ops *leader = lease->config.leader;
    const struct raft_member *member = consensus_member(lease->config.consensus, beat->node);
    if (member == NULL || !standing(lease)->is_leader)
        return;
    bool lives =
        leader->beat(leader->arg, member->name, beat->session, beat->is_announced, beat->is_behind, beat->is_full);
    answer(lease, beat, !lives);
    consensus_wake(lease->config.consensus); /* runs may be waiting for a node */
}

static void on_confirmed(void *arg, uint64_t token, const struct outcome *outcome)
{
    struct lease *lease = arg;
    struct heard_beat beat = lease->beats.heard[token];
    lease->beats.heard[token].node = 0;
    if (outcome->status == STATUS_OK)
        confirm(lease, &beat);
}

static void hear(struct lease *lease, const struct heard_beat *beat)
{
    struct error err;
    for (uint32_t i = 0; i < BEATS_HEARD_MAX; i++) {
        if (lease->beats.heard[i].node != 0)
            continue;
        if (consensus_read_for_beat(lease->config.consensus, (struct waiter){on_confirmed, lease, i}, &err) ==
            STATUS_OK)
            lease->beats.heard[i] = *beat;
        return;
    }
}

static struct beat_progress *progress_of(struct beats *beats, uint64_t node)
{
    struct beat_progress *oldest = &beats->progress[0];
    for (uint32_t i = 0; i < beats->progress_count; i++) {
        if (beats->progress[i].node == node)
            return &beats->progress[i];
        if (beats->progress[i].heard_ms < oldest->heard_ms)
            oldest = &beats->progress[i];
    }
    struct beat_progress *place =
        beats->progress_count < RAFT_MEMBERS_MAX ? &beats->progress[beats->progress_count++] : oldest;
    *place = (struct beat_progress){.node = node};
    return place;
}

/* True for a node that is behind and has applied nothing for as long as a lease, for example because its disk is
 * full. It does not see the runs that it was given, so its lease ends as if it were silent, and other nodes get
 * them. A node that lags but makes progress keeps its lease. */
static bool is_stuck(struct lease *lease, const struct hello *remote, uint64_t applied, bool is_behind)
{
    struct beat_progress *progress = progress_of(&lease->beats, remote->node);
    int64_t now_ms = lease_monotonic_ms(lease);
    bool is_news = now_ms - progress->heard_ms > DISK_FRESH_MS; /* another node led in between */
    if (!is_behind || applied != progress->applied || is_news)
        *progress = (struct beat_progress){.node = remote->node, .applied = applied, .since_ms = now_ms};
    progress->heard_ms = now_ms;
    bool is_over = now_ms - progress->since_ms > lease->config.lease_timeout_ms;
    if (is_over && !progress->is_stuck && standing(lease)->is_leader)
        LOG_WARN("a node sends heartbeats but applies nothing: its lease ends, and other nodes get its runs",
                 LOG_STRING("node", remote->name), LOG_U64("applied", applied), LOG_HINT("check its disk and its log"));
    progress->is_stuck = is_over;
    return is_over;
}

bool beats_heard(struct lease *lease, const struct hello *remote, struct bytes payload, struct error *err)
{
    struct heard_beat beat;
    uint64_t applied;
    struct disk_news news;
    if (!take_beat(payload, &beat, &applied, &news)) {
        (void)error_set(err, STATUS_MALFORMED, "a heartbeat is damaged"); /* the caller returns false */
        return false;
    }
    beat.node = remote->node;
    clocks_told(lease, remote, beat.wall_ms);
    disks_note_stall(&lease->disks, &news.newest);
    beat.is_behind = applied < a_second_ago(lease);
    disks_heard(&lease->disks, &(struct disk_seen){.node = beat.node,
                                                   .heard_ms = lease_monotonic_ms(lease),
                                                   .state = beat.disk,
                                                   .fault = beat.disk_fault,
                                                   .lacks_inodes = beat.lacks_inodes,
                                                   .is_behind = beat.is_behind});
    if (!is_stuck(lease, remote, applied, beat.is_behind) && standing(lease)->is_leader)
        hear(lease, &beat);
    return true;
}

bool beats_answered(struct lease *lease, const struct hello *remote, struct bytes payload, struct error *err)
{
    uint64_t seq;
    bool is_over;
    int64_t wall_ms;
    uint64_t target, commit;
    struct disk_news news;
    if (!take_answer(payload, &seq, &is_over, &wall_ms, &target, &commit, &news)) {
        (void)error_set(err, STATUS_MALFORMED, "an answer to a heartbeat is damaged"); /* the caller returns false */
        return false;
    }
    if (remote->node != lease->beats.leader || lease->config.lease_timeout_ms == 0)
        return true;
    clocks_told(lease, remote, wall_ms);
    disks_note_stall(&lease->disks, &news.newest);
    lease->disks.lacks_healthy_peer = news.lacks_healthy_peer;
    lease->beats.target = target;
    lease->beats.is_target_known = true;
    answered(lease, seq, is_over, commit);
    return true;
}

void lease_look(struct lease *lease)
{
    lease->beats.commits[lease->beats.samples++ % COMMIT_SAMPLES] = standing(lease)->core.commit;
    disks_follow_progress(lease);
}

bool lease_is_behind(const struct lease *lease)
{
    const struct beats *beats = &lease->beats;
    if (standing(lease)->is_leader || !standing(lease)->has_links || lease->config.lease_timeout_ms == 0)
        return false; /* the node is up to date, or `target` is unknown */
    return !beats->is_target_known || standing(lease)->applied_index < beats->target;
}

static void silence(struct lease *lease, const struct raft_member *member)
{
    const struct leader_ops *leader = lease->config.leader;
    if (standing(lease)->is_leader && lease->config.lease_timeout_ms > 0 && member != NULL)
        leader->silent(leader->arg, member->name);
}

void lease_link_lost(struct lease *lease, uint64_t node)
{
    silence(lease, consensus_member(lease->config.consensus, node));
}

/* A new leader gives no runs to members that it cannot reach, until they send a beat. */
static void silence_unreachable(struct lease *lease)
{
    struct raft_status status = standing(lease)->core;
    for (uint8_t i = 0; i < status.conf->count; i++) {
        const struct raft_member *member = &status.conf->members[i];
        bool is_up = consensus_reaches(lease->config.consensus, member->id);
        if (member->id != lease->config.node && !is_up)
            silence(lease, member);
    }
}

/* --- sending --- */

static bool is_alone(const struct lease *lease)
{
    struct raft_status status = standing(lease)->core;
    return standing(lease)->is_leader && status.conf->count == 1;
}

/* A single node needs no answers, because no other node could take over its runs. Once another node joins, its lease
 * counts. */
static bool beat_alone(struct lease *lease, const struct heard_beat *beat)
{
    const struct leader_ops *leader = lease->config.leader;
    const struct runner_ops *runner = lease->config.runner;
    bool was_alone = lease->beats.is_alone;
    lease->beats.is_alone = is_alone(lease);
    if (!lease->beats.is_alone) {
        if (was_alone)
            runner->lease(runner->arg, lease_monotonic_ms(lease) + lease->config.lease_timeout_ms);
        return false;
    }
    if (leader->beat(leader->arg, lease->config.node_id, beat->session, beat->is_announced, false, false))
        runner->lease(runner->arg, INT64_MAX);
    else
        runner->session_over(runner->arg);
    return true;
}

static void send_beat(struct lease *lease)
{
    struct beats *beats = &lease->beats;
    const struct runner_ops *runner = lease->config.runner;
    struct heard_beat beat = {.node = lease->config.node,
                              .is_full = standing(lease)->disk == DISK_CRITICAL,
                              .lacks_inodes = standing(lease)->lacks_inodes,
                              .disk_fault = lease->disks.own_fault,
                              .disk = disks_tell(&lease->disks, standing(lease)->disk, lease_monotonic_ms(lease)),
                              .wall_ms = lease_own_clock_ms(lease)};
    beat.session = runner->session(runner->arg, &beat.is_announced);
    if (beat_alone(lease, &beat) || beats->leader == 0)
        return;
    beat.seq = ++beats->seq;
    beats->sent_ms[beat.seq % BEATS_UNANSWERED_MAX] = lease_monotonic_ms(lease);
    if (beats->leader == lease->config.node) {
        hear(lease, &beat);
        return;
    }
    struct buffer payload;
    buffer_init(&payload, BEAT_FRAME_MAX);
    put_beat(&payload, &beat, standing(lease)->applied_index);
    put_news(&payload, &(struct disk_news){.newest = lease->disks.newest_stall});
    /* If it is lost, the next one follows soon. */
    if (payload.failed == STATUS_OK)
        (void)consensus_send_frame(lease->config.consensus, beats->leader, CHANNEL_CONTROL, FRAME_BEAT,
                                   buffer_bytes(&payload));
    buffer_deinit(&payload);
}

static void on_timer(uv_timer_t *timer)
{
    struct lease *lease = timer->data;
    const struct leader_ops *leader = lease->config.leader;
    send_beat(lease);
    clocks_look(lease);
    disks_look(lease);
    if (standing(lease)->is_leader && !standing(lease)->is_stopping && leader->watch(leader->arg))
        consensus_wake(lease->config.consensus); /* other nodes are to get its runs */
}

void lease_start(struct lease *lease)
{
    (void)uv_timer_init(lease->config.loop, &lease->beats.timer); /* cannot fail */
    lease->beats.timer.data = lease;
    lease->beats.confirmed_ms = lease_monotonic_ms(lease);
    uv_unref((uv_handle_t *)&lease->beats.timer);
    uint64_t every = (uint64_t)(lease->config.lease_timeout_ms / BEATS_PER_LEASE);
    if (every > BEAT_EVERY_MAX_MS)
        every = BEAT_EVERY_MAX_MS; /* a silent or lagging node is noticed sooner */
    if (every > 0)
        timer_start(&lease->beats.timer, on_timer, every, every);
}

void lease_follow(struct lease *lease)
{
    struct beats *beats = &lease->beats;
    const struct consensus_status *status = standing(lease);
    uint64_t term = status->core.term;
    uint64_t leader = status->is_leader ? lease->config.node : status->is_led ? status->core.leader : 0;
    if (lease->config.lease_timeout_ms == 0)
        return;

    if (beats->leader == leader && beats->term == term) {
        /* The endless lease must end before the new member can vote. A supervisor would keep it after a crash. */
        if (beats->is_alone && status->core.conf->count > 1)
            send_beat(lease);
        return;
    }
    if (leader == 0)
        beats->unled_ms = lease_monotonic_ms(lease);
    else if (beats->leader == 0 && lease_monotonic_ms(lease) - beats->unled_ms > UNLED_LONG_MS)
        beats->is_target_known = false;
    beats->leader = leader;
    beats->term = term;
    if (standing(lease)->is_leader)
        silence_unreachable(lease);
    send_beat(lease);
}

/* --- start and stop --- */

int64_t lease_monotonic_ms(const struct lease *lease)
{
    return clock_read_monotonic_ms(lease->config.clock);
}

enum status lease_open(const struct lease_config *config, struct lease **ret, struct error *err)
{
    struct lease *lease = calloc(1, sizeof *lease);
    if (lease == NULL)
        return error_no_memory(err);
    lease->config = *config;
    *ret = lease;
    return STATUS_OK;
}

void lease_free(struct lease *lease)
{
    free(lease);
}

static void on_closed(uv_handle_t *handle)
{
    struct lease *lease = handle->data;
    lease->closed(lease->closed_arg);
}

void lease_close(struct lease *lease, void (*closed)(void *arg), void *arg)
{
    lease->closed = closed;
    lease->closed_arg = arg;
    uv_close((uv_handle_t *)&lease->beats.timer, on_closed);
}

bool lease_receive(struct lease *lease, const struct hello *remote, enum cluster_frame type, struct bytes payload,
                   struct error *err)
{
    return type == FRAME_BEAT ? beats_heard(lease, remote, payload, err) : beats_answered(lease, remote, payload, err);
}
