/* Beats and their answers between two nodes. The linker replaces the core, the links and the reads. */
#include "replication/lease/beats.h"

#include <stdlib.h>
#include <string.h>

#include "../base/check.h"
#include "../consensus/fake.h"
#include "lib/base/codec.h"
#include "replication/lease/lease_internal.h"

enum { LEADER = 1, FOLLOWER = 2, LEASE_MS = 30000, SESSION = 77, FRAMES = 400 };
/* The fields at the end of a beat that older nodes do not send: the time, the disk, whether the session is
 * announced, whether inodes are low, and the fault of the disk. */
enum { TIME_SIZE = sizeof(int64_t), DISK_SIZE = 1, ANNOUNCED_SIZE = 1, INODES_SIZE = 1, FAULT_SIZE = 1 };
enum { BEHIND_DISK = ANNOUNCED_SIZE + INODES_SIZE + FAULT_SIZE, BEHIND_TIME = DISK_SIZE + BEHIND_DISK };
/* The same for an answer, after its time: two commit indexes of the leader. */
enum { COMMIT_SIZE = sizeof(uint64_t), INDEXES_SIZE = 2 * COMMIT_SIZE };

static struct {
    struct raft_conf conf;
    uint64_t term, leader, commit;
    int64_t now_ms;
    struct {
        uint64_t to;
        enum cluster_frame type;
        uint8_t data[128];
        size_t size;
    } frames[FRAMES];
    uint32_t frame_count;
    struct {
        outcome_done done;
        void *arg;
        uint64_t token;
    } reads[FRAMES];
    uint32_t read_count;
    bool reads_refused, lives;
    /* what the callbacks of the two nodes got */
    uint32_t beats, overs, leases, silents;
    uint64_t session;
    bool is_behind, is_full, announces, is_announced;
    int64_t until_ms;
    const char *node;
} world;

struct pair {
    struct lease leader, follower;
};

bool __wrap_consensus_reaches(const struct consensus *consensus, uint64_t node);
bool __wrap_consensus_send_frame(struct consensus *consensus, uint64_t node, enum transport_channel channel,
                                 enum cluster_frame type, struct bytes payload);
enum status __wrap_consensus_read_for_beat(struct consensus *consensus, struct waiter waiter, struct error *err);

static void fill(struct raft_status *ret)
{
    *ret =
        (struct raft_status){.leader = world.leader, .term = world.term, .commit = world.commit, .conf = &world.conf};
}

bool __wrap_consensus_reaches(const struct consensus *consensus, uint64_t node)
{
    (void)consensus;
    (void)node;
    return true;
}

bool __wrap_consensus_send_frame(struct consensus *consensus, uint64_t node, enum transport_channel channel,
                                 enum cluster_frame type, struct bytes payload)
{
    (void)consensus;
    assert_int_equal(channel, CHANNEL_CONTROL);
    assert_true(world.frame_count < FRAMES && payload.size <= sizeof world.frames[0].data);
    world.frames[world.frame_count].to = node;
    world.frames[world.frame_count].type = type;
    world.frames[world.frame_count].size = payload.size;
    memcpy(world.frames[world.frame_count++].data, payload.data, payload.size);
    return true;
}

enum status __wrap_consensus_read_for_beat(struct consensus *consensus, struct waiter waiter, struct error *err)
{
    (void)consensus;
    (void)err;
    if (world.reads_refused)
        return STATUS_OVERLOADED;
    assert_true(world.read_count < FRAMES);
    world.reads[world.read_count].done = waiter.done;
    world.reads[world.read_count].arg = waiter.arg;
    world.reads[world.read_count++].token = waiter.token;
    return STATUS_OK;
}

static uint64_t monotonic_ns(void *arg)
{
    (void)arg;
    return (uint64_t)world.now_ms * 1000000;
}

/* The difference between the clocks of the two nodes. */
static int64_t wall_ms(void *arg)
{
    const int64_t *ahead_ms = arg;
    return INT64_C(1700000000000) + world.now_ms + *ahead_ms;
}

static int64_t leader_ahead_ms, follower_ahead_ms;
static const struct clock leader_clock = {.monotonic_ns = monotonic_ns, .wall_ms = wall_ms, .arg = &leader_ahead_ms};
static const struct clock follower_clock = {
    .monotonic_ns = monotonic_ns, .wall_ms = wall_ms, .arg = &follower_ahead_ms};

static bool on_beat(void *arg, const char *node, uint64_t session, bool is_announced, bool is_behind, bool is_full)
{
    (void)arg;
    world.beats++;
    world.is_announced = is_announced;
    world.node = node;
    world.session = session;
    world.is_behind = is_behind || is_full;
    world.is_full = is_full;
    return world.lives;
}

static void on_silent(void *arg, const char *node)
{
    (void)arg;
    (void)node;
    world.silents++;
}

static uint64_t on_session(void *arg, bool *ret_is_announced)
{
    (void)arg;
    *ret_is_announced = world.announces;
    return SESSION + world.overs;
}

static void on_lease(void *arg, int64_t until_ms)
{
    (void)arg;
    world.leases++;
    world.until_ms = until_ms;
}

static void on_over(void *arg)
{
    (void)arg;
    world.overs++;
}

static void describe(struct lease *lease, uint64_t node)
{
    static const struct leader_ops leader = {.beat = on_beat, .silent = on_silent};
    static const struct runner_ops runner = {.session = on_session, .lease = on_lease, .session_over = on_over};
    lease->config.consensus = fake_consensus(node == LEADER);
    lease->config.node = node;
    NOW(&lease->config)->has_links = true;
    NOW(&lease->config)->is_led = true;
    NOW(&lease->config)->is_leader = node == LEADER;
    lease->config.clock = node == LEADER ? &leader_clock : &follower_clock;
    lease->config.clock_tolerance_ms = 5000;
    lease->config.node_id = node == LEADER ? "n1" : "n2";
    lease->config.lease_timeout_ms = LEASE_MS;
    lease->config.leader = &leader;
    lease->config.runner = &runner;
}

static int begin(void **state)
{
    struct pair *pair = calloc(1, sizeof *pair);
    memset(&world, 0, sizeof world);
    leader_ahead_ms = follower_ahead_ms = 0;
    world.now_ms = 5000;
    world.term = 3;
    world.leader = LEADER;
    world.lives = true;
    world.conf.count = 2;
    for (uint8_t i = 0; i < 2; i++)
        world.conf.members[i] = (struct raft_member){.id = i + 1u, .role = RAFT_VOTER, .name = {'n', (char)('1' + i)}};
    describe(&pair->leader, LEADER);
    describe(&pair->follower, FOLLOWER);
    *state = pair;
    return 0;
}

static int end(void **state)
{
    struct pair *pair = *state;
    free(pair);
    return 0;
}

/* The follower sends a beat, in a new term at once. Returns the frame's number. */
static uint32_t beat(struct pair *pair)
{
    uint32_t before = world.frame_count;
    world.term++;
    lease_follow(&pair->follower);
    assert_int_equal(world.frame_count, before + 1);
    assert_true(world.frames[before].to == LEADER && world.frames[before].type == FRAME_BEAT);
    return before;
}

static bool heard(struct pair *pair, const void *data, size_t size)
{
    struct error err = {.message = ""};
    const struct hello remote = {.node = FOLLOWER};
    bool taken = beats_heard(&pair->leader, &remote, (struct bytes){data, size}, &err);
    assert_true(taken || (err.code == STATUS_MALFORMED && err.message[0] != '\0'));
    return taken;
}

static bool told(struct pair *pair, uint64_t from, const void *data, size_t size)
{
    struct error err = {.message = ""};
    const struct hello remote = {.node = from};
    bool taken = beats_answered(&pair->follower, &remote, (struct bytes){data, size}, &err);
    assert_true(taken || (err.code == STATUS_MALFORMED && err.message[0] != '\0'));
    return taken;
}

static void confirm(uint32_t read, enum status status)
{
    const struct outcome outcome = {.status = status, .message = ""};
    world.reads[read].done(world.reads[read].arg, world.reads[read].token, &outcome);
}

/* Returns the frame number of the answer to the newest beat. */
static uint32_t answer(struct pair *pair)
{
    uint32_t frame = beat(pair);
    assert_true(heard(pair, world.frames[frame].data, world.frames[frame].size));
    confirm(world.read_count - 1, STATUS_OK);
    assert_true(world.frames[world.frame_count - 1].to == FOLLOWER);
    assert_int_equal(world.frames[world.frame_count - 1].type, FRAME_BEAT_ANSWER);
    return world.frame_count - 1;
}

static void deliver(struct pair *pair, uint32_t frame)
{
    assert_true(told(pair, LEADER, world.frames[frame].data, world.frames[frame].size));
}

static void there_and_back(void **state)
{
    struct pair *pair = *state;
    uint32_t frame = beat(pair);
    int64_t sent_ms = world.now_ms;
    world.now_ms += 400;
    assert_true(heard(pair, world.frames[frame].data, world.frames[frame].size));
    assert_int_equal(world.beats, 0); /* not before a majority has confirmed the leader */
    confirm(0, STATUS_OK);
    assert_true(world.beats == 1 && world.session == SESSION && !world.is_behind);
    assert_string_equal(world.node, "n2");
    world.now_ms += 400;
    deliver(pair, world.frame_count - 1);
    assert_int_equal(world.leases, 1);
    assert_true(world.until_ms == sent_ms + LEASE_MS);
}

static void a_lapsed_lease_returns_after_catching_up(void **state)
{
    struct pair *pair = *state;
    world.commit = 100;
    deliver(pair, answer(pair));
    assert_int_equal(world.leases, 1); /* lagging alone costs no lease */

    world.now_ms += LEASE_MS + 1;
    deliver(pair, answer(pair));
    world.commit = 200;
    NOW(&pair->follower.config)->applied_index = 99;
    deliver(pair, answer(pair));
    assert_int_equal(world.leases, 1);

    NOW(&pair->follower.config)->applied_index = 100;
    deliver(pair, answer(pair));
    assert_int_equal(world.leases, 2);
}

static void cut_short(void **state)
{
    struct pair *pair = *state;
    uint32_t frame = beat(pair);
    for (size_t size = 0; size < world.frames[frame].size; size++)
        assert_false(heard(pair, world.frames[frame].data, size));
    assert_int_equal(world.read_count, 0);
    uint32_t back = answer(pair);
    for (size_t size = 0; size < world.frames[back].size; size++)
        assert_false(told(pair, LEADER, world.frames[back].data, size));
    assert_int_equal(world.leases, 0);
    deliver(pair, back);
    assert_int_equal(world.leases, 1);
}

static void flags_of_no_meaning(void **state)
{
    struct pair *pair = *state;
    uint32_t frame = beat(pair), back = answer(pair);
    uint8_t data[128];
    memcpy(data, world.frames[frame].data, world.frames[frame].size);
    data[world.frames[frame].size - BEHIND_TIME - TIME_SIZE - 1] = 2;
    assert_false(heard(pair, data, world.frames[frame].size));
    memcpy(data, world.frames[frame].data, world.frames[frame].size);
    data[world.frames[frame].size - BEHIND_TIME] = DISK_CRITICAL + 1;
    assert_false(heard(pair, data, world.frames[frame].size));
    memcpy(data, world.frames[frame].data, world.frames[frame].size);
    data[world.frames[frame].size - BEHIND_DISK] = 2;
    assert_false(heard(pair, data, world.frames[frame].size));
    memset(data, 0, sizeof data); /* session 0 */
    assert_false(heard(pair, data, world.frames[frame].size));
    memcpy(data, world.frames[back].data, world.frames[back].size);
    data[world.frames[back].size - INDEXES_SIZE - TIME_SIZE - 1] = 2;
    assert_false(told(pair, LEADER, data, world.frames[back].size));
    assert_true(world.leases == 0 && world.overs == 0);
}

static void not_confirmed(void **state)
{
    struct pair *pair = *state;
    uint32_t frame = beat(pair), frames = world.frame_count;
    assert_true(heard(pair, world.frames[frame].data, world.frames[frame].size));
    confirm(0, STATUS_NO_LEADER);
    assert_true(world.beats == 0 && world.frame_count == frames);
    assert_true(heard(pair, world.frames[frame].data, world.frames[frame].size));
    NOW(&pair->leader.config)->is_leader = false; /* this node stopped leading, although the read succeeded */
    confirm(1, STATUS_OK);
    assert_true(world.beats == 0 && world.frame_count == frames);
}

/* A node that is behind and applies nothing for as long as a lease gets no answer; one that lags but makes progress
 * does. */
static void one_that_applies_nothing(void **state)
{
    struct pair *pair = *state;
    for (uint32_t i = 0; i < COMMIT_SAMPLES; i++) {
        world.commit = 100;
        lease_look(&pair->leader);
    }
    NOW(&pair->follower.config)->applied_index = 50;
    for (uint32_t round = 0; round < 2; round++) {
        for (int64_t waited = 0; waited <= LEASE_MS; waited += 1000) {
            deliver(pair, answer(pair));
            world.now_ms += 1000;
            if (round == 0)
                NOW(&pair->follower.config)->applied_index++; /* it makes progress */
        }
        assert_true(world.is_behind);
        assert_false(world.is_full);
    }
    uint32_t frame = beat(pair), reads = world.read_count, frames = world.frame_count;
    assert_true(heard(pair, world.frames[frame].data, world.frames[frame].size));
    assert_true(world.read_count == reads && world.frame_count == frames);
    NOW(&pair->follower.config)->applied_index++; /* it makes progress */
    deliver(pair, answer(pair));
    world.now_ms += LEASE_MS; /* this node did not lead meanwhile */
    deliver(pair, answer(pair));
}

/* Each node learns the other's clock, unless the other has an older version. A delayed frame counts less. */
static void clocks_are_told(void **state)
{
    struct pair *pair = *state;
    int64_t ahead_ms;
    follower_ahead_ms = 60000;
    deliver(pair, answer(pair));
    assert_true(clocks_offset(&pair->leader.clocks, FOLLOWER, wall_ms(&leader_ahead_ms), world.now_ms, &ahead_ms));
    assert_int_equal(ahead_ms, 60000);
    assert_int_equal(lease_wall_ms(&pair->follower), wall_ms(&leader_ahead_ms));
    uint32_t frame = beat(pair);
    world.now_ms += 700;
    assert_true(heard(pair, world.frames[frame].data, world.frames[frame].size));
    assert_true(clocks_offset(&pair->leader.clocks, FOLLOWER, wall_ms(&leader_ahead_ms), world.now_ms, &ahead_ms));
    assert_int_equal(ahead_ms, 60000);
    follower_ahead_ms = 300; /* a small difference: the follower keeps its own time */
    world.now_ms += CLOCK_FRESH_MS + 1;
    assert_false(clocks_offset(&pair->leader.clocks, FOLLOWER, wall_ms(&leader_ahead_ms), world.now_ms, &ahead_ms));
    deliver(pair, answer(pair));
    assert_int_equal(lease_wall_ms(&pair->follower), wall_ms(&follower_ahead_ms));
}

static int64_t jumping_wall_ms(void *arg)
{
    enum { HOUR_MS = 3600000 };
    int64_t *ahead_ms = arg;
    const int64_t read_ms = wall_ms(ahead_ms);
    *ahead_ms = *ahead_ms == 0 ? HOUR_MS : 0;
    return read_ms;
}

/* The leader's clock jumps ahead after one reading, and back after the next. Two other nodes have the right time. */
static void a_clock_that_jumps_between_readings(void **state)
{
    enum { THIRD = 3 };
    struct pair *pair = *state;
    int64_t ahead_ms = 0;
    const int64_t right_ms = wall_ms(&ahead_ms);
    world.conf.members[2] = (struct raft_member){.id = THIRD, .role = RAFT_VOTER};
    world.conf.count = 3;
    clocks_heard(&pair->leader.clocks, FOLLOWER, right_ms, world.now_ms);
    clocks_heard(&pair->leader.clocks, THIRD, right_ms, world.now_ms);

    const struct clock jumping = {.monotonic_ns = monotonic_ns, .wall_ms = jumping_wall_ms, .arg = &ahead_ms};
    pair->leader.config.clock = &jumping;
    assert_int_equal(lease_wall_ms(&pair->leader), right_ms);
    assert_int_equal(lease_wall_ms(&pair->leader), right_ms);
    pair->leader.config.clock = &leader_clock;
}

/* Times outside the valid range. */
static void times_out_of_range(void **state)
{
    struct pair *pair = *state;
    static const int64_t wrong[] = {-1, INT64_MIN, INT64_MAX, CLOCK_WALL_MAX_MS + 1};
    uint32_t frame = beat(pair), back = answer(pair);
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        store_le64(world.frames[frame].data + world.frames[frame].size - BEHIND_TIME - TIME_SIZE, (uint64_t)wrong[i]);
        assert_false(heard(pair, world.frames[frame].data, world.frames[frame].size));
        store_le64(world.frames[back].data + world.frames[back].size - INDEXES_SIZE - TIME_SIZE, (uint64_t)wrong[i]);
        assert_false(told(pair, LEADER, world.frames[back].data, world.frames[back].size));
    }
    assert_int_equal(world.leases, 0);
}

static void answers_that_do_not_count(void **state)
{
    struct pair *pair = *state;
    uint32_t back = answer(pair);
    uint8_t data[128];
    size_t size = world.frames[back].size;
    assert_true(told(pair, 9, world.frames[back].data, size)); /* from another node */
    memset(data, 0, sizeof data);
    assert_true(told(pair, LEADER, data, size)); /* number 0 */
    data[0] = 200;
    assert_true(told(pair, LEADER, data, size)); /* never sent */
    for (uint32_t i = 0; i < BEATS_UNANSWERED_MAX; i++)
        (void)beat(pair);
    deliver(pair, back); /* too late */
    assert_int_equal(world.leases, 0);
}

static void as_many_as_are_confirmed_at_once(void **state)
{
    struct pair *pair = *state;
    uint32_t frame = beat(pair);
    for (uint32_t i = 0; i < BEATS_HEARD_MAX + 5; i++)
        assert_true(heard(pair, world.frames[frame].data, world.frames[frame].size));
    assert_int_equal(world.read_count, BEATS_HEARD_MAX);
    confirm(3, STATUS_OK);
    world.reads_refused = true;
    assert_true(heard(pair, world.frames[frame].data, world.frames[frame].size));
    world.reads_refused = false;
    assert_true(
        heard(pair, world.frames[frame].data, world.frames[frame].size)); /* the ignored beats took no elements */
    assert_int_equal(world.read_count, BEATS_HEARD_MAX + 1);
}

static void a_state_that_lags(void **state)
{
    struct pair *pair = *state;
    NOW(&pair->follower.config)->applied_index = 10;
    world.commit = 11;
    for (uint32_t i = 0; i < COMMIT_SAMPLES - 1; i++)
        lease_look(&pair->leader);
    (void)answer(pair);
    assert_false(world.is_behind); /* by less than a second */
    lease_look(&pair->leader);
    (void)answer(pair);
    assert_true(world.is_behind);
    NOW(&pair->follower.config)->applied_index = 11;
    (void)answer(pair);
    assert_false(world.is_behind);
    NOW(&pair->follower.config)->disk = DISK_CRITICAL;
    (void)answer(pair);
    assert_true(world.is_behind);
}

/* A node knows whether it has applied what was committed one second before the leader's newest answer. */
static void a_node_that_lags(void **state)
{
    struct pair *pair = *state;
    assert_false(lease_is_behind(&pair->leader));
    assert_true(lease_is_behind(&pair->follower)); /* no answer yet */
    world.commit = 11;
    for (uint32_t i = 0; i < COMMIT_SAMPLES; i++)
        lease_look(&pair->leader);
    uint32_t back = answer(pair);
    NOW(&pair->follower.config)->applied_index = 10;
    deliver(pair, back);
    assert_true(lease_is_behind(&pair->follower));
    NOW(&pair->follower.config)->applied_index = 11;
    assert_false(lease_is_behind(&pair->follower)); /* without another answer */
    NOW(&pair->follower.config)->is_led = false;    /* during an election */
    lease_follow(&pair->follower);
    assert_false(lease_is_behind(&pair->follower));
    world.now_ms += UNLED_LONG_MS;
    NOW(&pair->follower.config)->is_led = true;
    (void)beat(pair);
    assert_false(lease_is_behind(&pair->follower));
    NOW(&pair->follower.config)->is_led = false; /* an hour without the other nodes */
    lease_follow(&pair->follower);
    world.now_ms += UNLED_LONG_MS + 1;
    NOW(&pair->follower.config)->is_led = true;
    (void)beat(pair);
    assert_true(lease_is_behind(&pair->follower));
}

static void what_a_beat_tells(void **state)
{
    struct pair *pair = *state;
    struct disks *disks = &pair->leader.disks;
    (void)answer(pair);
    assert_false(world.is_announced);
    assert_int_equal(disks_find(disks, FOLLOWER, world.now_ms)->state, DISK_OK);
    world.announces = true;
    NOW(&pair->follower.config)->disk = DISK_LOW;
    NOW(&pair->follower.config)->lacks_inodes = true;
    lease_set_disk_fault(&pair->follower, DISK_FAULT_MISSING, false);
    (void)answer(pair);
    assert_int_equal(lease_disk_fault(&pair->leader, FOLLOWER), DISK_FAULT_MISSING);
    assert_true(disks_find(disks, FOLLOWER, world.now_ms)->lacks_inodes);
    assert_true(world.is_announced && !world.is_behind);
    assert_int_equal(disks_find(disks, FOLLOWER, world.now_ms)->state, DISK_LOW);
    NOW(&pair->follower.config)->disk = DISK_CRITICAL;
    (void)beat(pair);
    (void)answer(pair);
    assert_true(world.is_behind && world.is_full);
    assert_int_equal(disks_find(disks, FOLLOWER, world.now_ms)->state, DISK_CRITICAL);
}

static void a_follower_learns_whether_another_node_is_healthy(void **state)
{
    struct pair *pair = *state;
    NOW(&pair->follower.config)->disk = DISK_CRITICAL;
    uint32_t back = answer(pair);
    assert_true(told(pair, LEADER, world.frames[back].data, world.frames[back].size));
    assert_int_equal(lease_evacuation(&pair->follower), EVACUATION_ADVISED);

    NOW(&pair->leader.config)->disk = DISK_CRITICAL;
    back = answer(pair);
    assert_true(told(pair, LEADER, world.frames[back].data, world.frames[back].size));
    assert_int_equal(lease_evacuation(&pair->follower), EVACUATION_NONE);
}

static void all_nodes_learn_the_newest_stall(void **state)
{
    struct pair *pair = *state;
    lease_note_stall(&pair->follower, (struct past_stall){1000, 2000});
    (void)answer(pair);
    assert_int_equal(lease_past_stall(&pair->leader, FOLLOWER).from_ms, 1000);
    assert_int_equal(lease_past_stall(&pair->leader, LEADER).to_ms, 0);

    lease_note_stall(&pair->leader, (struct past_stall){1500, 3000});
    const uint32_t back = answer(pair);
    assert_true(told(pair, LEADER, world.frames[back].data, world.frames[back].size));
    assert_int_equal(lease_past_stall(&pair->follower, LEADER).to_ms, 3000);
    assert_int_equal(lease_past_stall(&pair->follower, FOLLOWER).to_ms, 2000);
}

/* Several beats may be on their way when the session ends; the next session is not affected. */
static void a_session_is_over_once(void **state)
{
    struct pair *pair = *state;
    world.lives = false;
    uint32_t first = answer(pair), second = answer(pair);
    deliver(pair, first);
    deliver(pair, second);
    assert_int_equal(world.overs, 1);
    uint32_t third = answer(pair);
    assert_int_equal(world.session, SESSION + 1);
    deliver(pair, third);
    assert_int_equal(world.overs, 2);
    assert_int_equal(world.leases, 0);
}

static void alone_and_not_alone(void **state)
{
    struct pair *pair = *state;
    world.conf.count = 1;
    lease_follow(&pair->leader);
    assert_true(world.until_ms == INT64_MAX && world.read_count == 0);
    world.conf.count = 2; /* a join begins no new term */
    lease_follow(&pair->leader);
    assert_true(world.until_ms == world.now_ms + LEASE_MS);
    lease_follow(&pair->leader);
    assert_int_equal(world.read_count, 1); /* from here on its own beats count */
    world.now_ms += 500;
    confirm(0, STATUS_OK);
    assert_true(world.until_ms == world.now_ms - 500 + LEASE_MS);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, begin, end)
    const struct CMUnitTest tests[] = {
        TEST(there_and_back),
        TEST(a_lapsed_lease_returns_after_catching_up),
        TEST(cut_short),
        TEST(flags_of_no_meaning),
        TEST(not_confirmed),
        TEST(a_follower_learns_whether_another_node_is_healthy),
        TEST(all_nodes_learn_the_newest_stall),
        TEST(a_state_that_lags),
        TEST(answers_that_do_not_count),
        TEST(what_a_beat_tells),
        TEST(answers_that_do_not_count),
        TEST(a_node_that_lags),
        TEST(answers_that_do_not_count),
        TEST(alone_and_not_alone),
        TEST(as_many_as_are_confirmed_at_once),
        TEST(a_session_is_over_once),
        TEST(clocks_are_told),
        TEST(one_that_applies_nothing),
        TEST(times_out_of_range),
        TEST(a_clock_that_jumps_between_readings),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
