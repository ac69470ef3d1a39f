/* Requests to the leader and their answers. The linker replaces the modules around them by functions of this test. */
#include "replication/forward/forward_internal.h"

#include <stdio.h>
#include <stdlib.h>

#include "../base/check.h"
#include "../consensus/fake.h"
#include "replication/consensus/open_edits.h"
#include "lib/base/codec.h"
#include "lib/base/limits.h"

enum { SELF = 1, LEADER = 2, OTHER = 3 };

static struct {
    uint64_t leader;       /* the leader that the core knows */
    struct raft_conf conf; /* configuration of entry 10 */
    bool is_removed;       /* the core knows that this node was removed */
    bool is_up, is_full;   /* state of the link */
    uint64_t draining;     /* member that is draining; 0: none */
    enum status refusal;   /* status when no leader can be asked */
    uint32_t sent;
    uint64_t to;
    enum cluster_frame type;
    struct buffer payload; /* of the newest frame */
    /* calls on the leader's side */
    uint32_t proposed;
    enum status outcome;
    outcome_done done;
    void *arg;
    uint64_t tokens[FORWARDS_MAX];
    char joined[NODE_NAME_MAX + 1];
} world;
static struct open_edits open_edits; /* edits that the leader has appended */

bool __wrap_consensus_reaches(const struct consensus *consensus, uint64_t node);
bool __wrap_consensus_send_frame(struct consensus *consensus, uint64_t node, enum transport_channel channel,
                                 enum cluster_frame type, struct bytes payload);
enum status __wrap_forward_propose(struct forward *forward, enum proposal_class class, struct bytes command,
                                   struct waiter waiter, struct error *err);
uint64_t __wrap_consensus_deadline_ns(struct consensus *consensus);
enum status __wrap_consensus_refuse(const struct consensus *consensus, struct error *err);
uint64_t __wrap_consensus_find_edit(const struct consensus *consensus, struct bytes edit);

static void fill(struct raft_status *ret)
{
    *ret = (struct raft_status){
        .leader = world.leader, .conf = &world.conf, .conf_index = 10, .removed = world.is_removed};
}

enum status __wrap_consensus_refuse(const struct consensus *consensus, struct error *err)
{
    (void)consensus;
    return error_set(err, world.refusal, "nobody leads");
}

uint64_t __wrap_consensus_find_edit(const struct consensus *consensus, struct bytes edit)
{
    return open_edits_find(&open_edits, edit, ((const struct consensus_status *)(uintptr_t)consensus)->applied_index);
}

bool __wrap_consensus_reaches(const struct consensus *consensus, uint64_t node)
{
    (void)consensus;
    return node == LEADER && world.is_up;
}

bool __wrap_consensus_send_frame(struct consensus *consensus, uint64_t node, enum transport_channel channel,
                                 enum cluster_frame type, struct bytes payload)
{
    (void)consensus;
    assert_int_equal(channel, CHANNEL_CONTROL);
    if (world.is_full)
        return false;
    world.sent++;
    world.to = node;
    world.type = type;
    buffer_clear(&world.payload);
    buffer_append(&world.payload, payload.data, payload.size);
    return true;
}

static enum status take_errand(struct waiter waiter, struct error *err)
{
    if (world.outcome != STATUS_OK)
        return error_set(err, world.outcome, "not now");
    world.done = waiter.done;
    world.arg = waiter.arg;
    world.tokens[world.proposed++] = waiter.token;
    return STATUS_OK;
}

enum status __wrap_forward_propose(struct forward *forward, enum proposal_class class, struct bytes command,
                                   struct waiter waiter, struct error *err)
{
    (void)forward;
    assert_int_equal(class, PROPOSE_CLIENT);
    assert_true(command.size >= COMMAND_HEADER_SIZE);
    return take_errand(waiter, err);
}

static const struct requester ana = {"n1", "ana", "10.0.0.7", "req_1"};

static enum status on_asked(void *arg, const struct member_request *request, struct waiter waiter, struct error *err)
{
    (void)arg;
    if (request->kind == REQUEST_REMOVE) {
        assert_memory_equal(request->requester, &ana, sizeof ana);
        return take_errand(waiter, err);
    }
    assert_string_equal(request->requester->node, "");
    assert_int_equal(request->kind, REQUEST_JOIN);
    assert_int_equal(request->id, 99);
    assert_string_equal(request->address, "10.0.0.9:7000");
    (void)snprintf(world.joined, sizeof world.joined, "%s", request->name);
    return take_errand(waiter, err);
}

static bool is_draining(void *arg, uint64_t node)
{
    (void)arg;
    return node != 0 && node == world.draining;
}

uint64_t __wrap_consensus_deadline_ns(struct consensus *consensus)
{
    (void)consensus;
    return 1000;
}

/* --- both sides --- */

struct noted {
    uint32_t calls;
    enum status status;
    struct apply_result result;
    char message[128];
};

static struct noted outcomes[FORWARDS_MAX + 1];

static void on_done(void *arg, uint64_t token, const struct outcome *outcome)
{
    assert_ptr_equal(arg, outcomes);
    outcomes[token].calls++;
    outcomes[token].status = outcome->status;
    outcomes[token].result = outcome->result;
    (void)snprintf(outcomes[token].message, sizeof outcomes[token].message, "%s", outcome->message);
}

static struct forward *node_of(uint64_t id)
{
    const struct forward_config config = {
        .consensus = fake_consensus(id != SELF), .node = id, .ops = {.ask = on_asked, .is_draining = is_draining}};
    struct forward *forward = NULL;
    struct error err;
    assert_int_equal(forward_open(&config, &forward, &err), STATUS_OK);
    return forward;
}

static int begin(void **state)
{
    memset(&world, 0, sizeof world);
    memset(&open_edits, 0, sizeof open_edits);
    memset(outcomes, 0, sizeof outcomes);
    world.leader = LEADER;
    world.refusal = STATUS_NO_LEADER;
    world.is_up = true;
    buffer_init(&world.payload, 1 << 21);
    *state = node_of(SELF);
    return 0;
}

static int end(void **state)
{
    struct forward *forward = *state;
    forward_free(forward);
    buffer_deinit(&world.payload);
    return 0;
}

static const struct hello leader = {.node = LEADER}, other = {.node = OTHER};

static const uint8_t command[COMMAND_HEADER_SIZE] = {COMMAND_NOOP, COMMAND_FORMAT};

static enum status ask(struct forward *forward, uint64_t token, uint64_t deadline)
{
    struct error err;
    return forward_send(forward, PROPOSE_CLIENT, (struct bytes){command, sizeof command},
                        (struct waiter){on_done, outcomes, token}, deadline, &err);
}

/* The leader handles the newest request; its answer becomes the newest frame. */
static void answered_by(struct forward *asker, struct forward *server, enum status status, uint64_t index)
{
    struct buffer request = world.payload;
    struct error err;
    buffer_init(&world.payload, 1 << 21);
    NOW(&server->config)->is_leader = true;
    assert_int_equal(world.type, FRAME_REQUEST);
    assert_true(forward_requested(server, &(struct hello){.node = SELF}, buffer_bytes(&request), &err));
    buffer_deinit(&request);
    struct outcome outcome = {.status = status,
                              .message = status == STATUS_OK ? "" : "no",
                              .result = {.index = index,
                                         .version = 7,
                                         .stale_count = 2,
                                         .replayed_status = 201,
                                         .id = {{1, 2}},
                                         .status = STATUS_VERSION_MISMATCH,
                                         .sweep_deleted = 5}};
    world.done(world.arg, world.tokens[world.proposed - 1], &outcome);
    assert_int_equal(world.type, FRAME_ANSWER);
    assert_int_equal(world.to, SELF);
    (void)asker; /* the caller returns the error */
}

static void deliver(struct forward *forward, const struct hello *from)
{
    struct error err;
    assert_true(forward_answered(forward, from, buffer_bytes(&world.payload), &err));
}

/* --- tests --- */

static void an_answer_waits_until_it_is_applied_here(void **state)
{
    struct forward *forward = *state, *server = node_of(LEADER);
    NOW(&forward->config)->applied_index = 9;
    assert_int_equal(ask(forward, 4, 0), STATUS_OK);
    assert_int_equal(world.to, LEADER);
    answered_by(forward, server, STATUS_OK, 10);
    deliver(forward, &leader);
    assert_int_equal(outcomes[4].calls, 0);
    NOW(&forward->config)->applied_index = 10;
    forward_applied(forward);
    assert_int_equal(outcomes[4].calls, 1);
    assert_int_equal(outcomes[4].status, STATUS_OK);
    const struct apply_result *result = &outcomes[4].result;
    assert_true(result->index == 10 && result->version == 7 && result->stale_count == 2 &&
                result->replayed_status == 201 && result->id.bytes[1] == 2);
    assert_true(result->status == STATUS_VERSION_MISMATCH && result->sweep_deleted == 5);
    deliver(forward, &leader); /* the same again: no request waits */
    assert_int_equal(outcomes[4].calls, 1);
    assert_int_equal(forward_count(forward), 0);
    forward_free(server);
}

static void a_refusal_is_told_at_once(void **state)
{
    struct forward *forward = *state, *server = node_of(LEADER);
    assert_int_equal(ask(forward, 4, 0), STATUS_OK);
    answered_by(forward, server, STATUS_DISK_FULL, 0);
    deliver(forward, &other); /* from a node that was not asked */
    assert_int_equal(outcomes[4].calls, 0);
    deliver(forward, &leader);
    assert_int_equal(outcomes[4].status, STATUS_DISK_FULL);
    assert_string_equal(outcomes[4].message, "no");
    forward_free(server);
}

static void nobody_to_ask(void **state)
{
    struct forward *forward = *state;
    world.leader = 0;
    assert_int_equal(ask(forward, 0, 0), STATUS_NO_LEADER);
    world.leader = SELF; /* this node leads, but has not applied its no-op yet */
    assert_int_equal(ask(forward, 0, 0), STATUS_NO_LEADER);
    world.leader = LEADER;
    world.is_up = false;
    assert_int_equal(ask(forward, 0, 0), STATUS_NO_LEADER);
    world.refusal = STATUS_NO_QUORUM;
    assert_int_equal(ask(forward, 0, 0), STATUS_NO_QUORUM);
    world.is_up = world.is_full = true; /* a reachable leader decides instead */
    assert_int_equal(ask(forward, 0, 0), STATUS_OVERLOADED);
    assert_int_equal(forward_count(forward), 0);
    assert_int_equal(outcomes[0].calls, 0); /* refused, so the callback is not called */
}

static void a_lost_leader_leaves_it_open(void **state)
{
    struct forward *forward = *state;
    for (uint64_t i = 0; i < 3; i++)
        assert_int_equal(ask(forward, i, 0), STATUS_OK);
    forward_link_lost(forward, OTHER);
    assert_int_equal(outcomes[0].calls, 0);
    forward_link_lost(forward, LEADER);
    for (uint64_t i = 0; i < 3; i++) {
        assert_int_equal(outcomes[i].calls, 1);
        assert_int_equal(outcomes[i].status, STATUS_OUTCOME_UNKNOWN);
    }
}

static void ask_removal(struct forward *forward, uint64_t token, const char *name)
{
    struct error err;
    world.conf.count = 3;
    for (uint8_t i = 0; i < 3; i++)
        world.conf.members[i] =
            (struct raft_member){.id = SELF + i, .role = RAFT_VOTER, .name = {'n', (char)('1' + i)}};
    NOW(&forward->config)->applied_index = 10;
    assert_int_equal(forward_ask(forward, &(struct member_request){REQUEST_REMOVE, 0, name, "", &ana},
                                 (struct waiter){on_done, outcomes, token}, &err),
                     STATUS_OK);
}

/* The configuration of entry 10 now lacks the member; the node has not applied it yet. */
static void take_out(struct forward *forward, uint8_t place)
{
    world.conf.members[place] = world.conf.members[2];
    world.conf.count = 2;
    NOW(&forward->config)->applied_index = 9;
}

/* The leader removes itself and closes its links before it answers. */
static void a_removal_whose_link_closes_first(void **state)
{
    struct forward *forward = *state;
    ask_removal(forward, 5, "n2");
    assert_int_equal(ask(forward, 6, 0), STATUS_OK);
    forward_link_lost(forward, LEADER);
    assert_int_equal(outcomes[6].status, STATUS_OUTCOME_UNKNOWN); /* the outcome of a write stays unknown */
    assert_int_equal(outcomes[5].calls, 0);
    take_out(forward, 1);
    forward_applied(forward);
    assert_int_equal(outcomes[5].calls, 0);
    NOW(&forward->config)->applied_index = 10;
    forward_applied(forward);
    assert_int_equal(outcomes[5].calls, 1);
    assert_true(outcomes[5].status == STATUS_OK && outcomes[5].result.status == STATUS_OK);
    assert_int_equal(forward_count(forward), 0);
}

/* The leader that this node asked had passed leadership on and lost its link to the new leader. */
static void a_removal_that_the_leader_cannot_tell_of(void **state)
{
    struct forward *forward = *state, *server = node_of(LEADER);
    struct error err;
    ask_removal(forward, 5, "n2");
    struct buffer request = world.payload;
    buffer_init(&world.payload, 1 << 21);
    NOW(&server->config)->is_leader = true;
    world.outcome = STATUS_OUTCOME_UNKNOWN;
    assert_true(forward_requested(server, &(struct hello){.node = SELF}, buffer_bytes(&request), &err));
    buffer_deinit(&request);
    deliver(forward, &leader);
    assert_int_equal(outcomes[5].calls, 0);
    take_out(forward, 1);
    NOW(&forward->config)->applied_index = 10;
    assert_false(forward_expire(forward, 0));
    assert_int_equal(outcomes[5].status, STATUS_OK);
    forward_free(server);
}

/* A removed node gets no more entries; its raft core learns of the removal. */
static void a_node_that_asked_for_its_own_removal(void **state)
{
    struct forward *forward = *state;
    ask_removal(forward, 5, "n1");
    forward_link_lost(forward, LEADER);
    assert_true(forward_expire(forward, 999));
    world.is_removed = true;
    assert_false(forward_expire(forward, 999));
    assert_int_equal(outcomes[5].status, STATUS_OK);
}

static void a_removal_that_another_leader_goes_on_with(void **state)
{
    struct forward *forward = *state;
    ask_removal(forward, 5, "n3");
    world.draining = 3;
    forward_applied(forward);
    assert_int_equal(outcomes[5].calls, 0); /* the leader can still answer */
    forward_link_lost(forward, LEADER);
    assert_true(forward_expire(forward, 999)); /* an idle member may be gone in a moment */
    assert_false(forward_expire(forward, 1000));
    assert_true(outcomes[5].status == STATUS_OK && outcomes[5].result.status == STATUS_BUSY);
}

static void a_removal_that_did_not_come_about(void **state)
{
    struct forward *forward = *state;
    ask_removal(forward, 5, "n2");
    ask_removal(forward, 6, "n9"); /* unknown name: only the leader can tell */
    forward_link_lost(forward, LEADER);
    assert_int_equal(outcomes[6].status, STATUS_OUTCOME_UNKNOWN);
    assert_true(forward_expire(forward, 999));
    assert_false(forward_expire(forward, 1000));
    assert_int_equal(outcomes[5].status, STATUS_OUTCOME_UNKNOWN);
}

/* The leader has answered, so its loss does not change the outcome. */
static void a_lost_leader_behind_its_answer(void **state)
{
    struct forward *forward = *state, *server = node_of(LEADER);
    assert_int_equal(ask(forward, 0, 50), STATUS_OK);
    answered_by(forward, server, STATUS_OK, 10);
    deliver(forward, &leader);
    forward_link_lost(forward, LEADER);
    assert_true(forward_expire(forward, 49));
    assert_int_equal(outcomes[0].calls, 0);
    assert_false(forward_expire(forward, 50)); /* this node is far behind, and answers at the deadline */
    assert_int_equal(outcomes[0].calls, 1);
    assert_int_equal(outcomes[0].status, STATUS_OK);
    NOW(&forward->config)->applied_index = 11;
    forward_applied(forward);
    assert_int_equal(outcomes[0].calls, 1);
    forward_free(server);
}

static void deadlines(void **state)
{
    struct forward *forward = *state;
    assert_int_equal(ask(forward, 0, 0), STATUS_OK); /* no deadline */
    assert_int_equal(ask(forward, 1, 50), STATUS_OK);
    assert_int_equal(ask(forward, 2, 90), STATUS_OK);
    assert_true(forward_expire(forward, 49));
    assert_true(forward_expire(forward, 50));
    assert_int_equal(outcomes[1].status, STATUS_OUTCOME_UNKNOWN);
    assert_int_equal(outcomes[2].calls, 0);
    assert_false(forward_expire(forward, 90));
    assert_int_equal(outcomes[2].calls, 1);
    assert_int_equal(outcomes[0].calls, 0);
    forward_abandon(forward);
    assert_int_equal(outcomes[0].status, STATUS_OUTCOME_UNKNOWN);
    assert_int_equal(forward_count(forward), 0);
}

static void as_many_as_fit(void **state)
{
    struct forward *forward = *state;
    for (uint64_t i = 0; i < FORWARDS_MAX; i++)
        assert_int_equal(ask(forward, i, 0), STATUS_OK);
    assert_int_equal(ask(forward, FORWARDS_MAX, 0), STATUS_OVERLOADED);
    assert_int_equal(forward_count(forward), FORWARDS_MAX);
    forward_link_lost(forward, LEADER);
    for (uint64_t i = 0; i < FORWARDS_MAX; i++)
        assert_int_equal(outcomes[i].calls, 1);
    assert_int_equal(ask(forward, FORWARDS_MAX, 0), STATUS_OK);
}

static enum status answer_status(void)
{
    struct reader r = reader_of(world.payload.data, world.payload.size);
    (void)take_u64(&r);
    return (enum status)take_u16(&r);
}

static void as_many_errands_as_fit(void **state)
{
    struct forward *forward = *state, *server = node_of(LEADER);
    struct error err;
    NOW(&server->config)->is_leader = true;
    assert_int_equal(ask(forward, 0, 0), STATUS_OK);
    struct buffer request = world.payload;
    buffer_init(&world.payload, 1 << 21);
    for (uint32_t i = 0; i <= FORWARDS_MAX; i++)
        assert_true(forward_requested(server, &other, buffer_bytes(&request), &err));
    assert_int_equal(world.proposed, FORWARDS_MAX);
    assert_int_equal(answer_status(), STATUS_OVERLOADED);
    for (uint32_t i = 0; i < FORWARDS_MAX; i++)
        world.done(world.arg, world.tokens[i], &(struct outcome){.status = STATUS_OK, .message = ""});
    assert_int_equal(world.sent, 1 + 1 + FORWARDS_MAX);
    buffer_deinit(&request);
    forward_free(server);
}

/* Another node sends an edit of job `number` at `version`; true: the leader appends it. */
static bool is_appended(struct forward *server, uint8_t number, uint32_t version)
{
    struct buffer edit, request;
    struct error err;
    uint32_t before = world.proposed;
    buffer_init(&edit, 4096);
    buffer_init(&request, 4096);
    job_enable_encode(&(struct job_enable){.id = {{number}}, .expected_version = version}, &edit);
    put_u64(&request, 1);
    put_u8(&request, REQUEST_PROPOSE);
    put_u8(&request, PROPOSE_CLIENT);
    put_blob(&request, edit.data, edit.size);
    assert_true(forward_requested(server, &other, buffer_bytes(&request), &err));
    command_raise(&edit, NULL); /* the leader does this at feature level 2 */
    if (world.proposed > before)
        open_edits_note(&open_edits, buffer_bytes(&edit), 20 + world.proposed);
    buffer_deinit(&edit);
    buffer_deinit(&request);
    return world.proposed > before;
}

static void an_edit_that_would_come_too_late(void **state)
{
    struct forward *server = *state;
    char message[8];
    NOW(&server->config)->is_leader = true;
    NOW(&server->config)->applied_index = 20;
    assert_true(is_appended(server, 1, 7)); /* entry 21 */
    assert_false(is_appended(server, 1, 7));
    struct reader r = reader_of(world.payload.data, world.payload.size);
    (void)take_u64(&r);
    assert_int_equal(take_u16(&r), STATUS_OK);
    take_string(&r, message, sizeof message);
    assert_int_equal(take_u64(&r), 21); /* the asking node waits until it has applied that entry */
    assert_int_equal(take_u16(&r), STATUS_STALE);
    assert_true(is_appended(server, 2, 7));
    assert_true(is_appended(server, 1, 8)); /* the asking node has applied the first edit before the leader */
    assert_false(is_appended(server, 1, 8));
    open_edits_truncate(&open_edits, 23); /* a new leader replaced entry 23 */
    assert_true(is_appended(server, 1, 8));
    NOW(&server->config)->applied_index = 24; /* all are applied: apply decides from here on */
    assert_true(is_appended(server, 1, 8));
    assert_true(is_appended(server, 3, 0) && is_appended(server, 3, 0)); /* without an expected version */
}

static void who_does_not_lead_says_so(void **state)
{
    struct forward *forward = *state;
    struct error err;
    assert_int_equal(ask(forward, 0, 0), STATUS_OK);
    struct buffer request = world.payload;
    buffer_init(&world.payload, 1 << 21);
    assert_true(forward_requested(forward, &other, buffer_bytes(&request), &err));
    assert_int_equal(answer_status(), STATUS_NO_LEADER);
    NOW(&forward->config)->is_leader = true;
    world.outcome = STATUS_OVERLOADED; /* the proposal is refused */
    assert_true(forward_requested(forward, &other, buffer_bytes(&request), &err));
    assert_int_equal(answer_status(), STATUS_OVERLOADED);
    assert_int_equal(world.proposed, 0);
    buffer_deinit(&request);
}

static void a_request_for_admission(void **state)
{
    struct forward *forward = *state, *server = node_of(LEADER);
    struct error err;
    assert_int_equal(
        forward_ask(forward, &(struct member_request){REQUEST_JOIN, 99, "chronos-9", "10.0.0.9:7000", NULL},
                    (struct waiter){on_done, outcomes, 3}, &err),
        STATUS_OK);
    answered_by(forward, server, STATUS_OK, 0);
    assert_string_equal(world.joined, "chronos-9");
    deliver(forward, &leader);
    assert_int_equal(outcomes[3].status, STATUS_OK);
    forward_free(server);
}

/* Damaged frames. */
static void damaged_ones(void **state)
{
    struct forward *forward = *state;
    struct random r;
    struct error err;
    NOW(&forward->config)->is_leader = true;
    random_seed(&r, 3);
    assert_int_equal(ask(forward, 0, 0), STATUS_OK);
    struct buffer request = world.payload;
    buffer_init(&world.payload, 1 << 21);
    for (size_t cut = 0; cut < request.size; cut++)
        assert_false(forward_requested(forward, &other, (struct bytes){request.data, cut}, &err));
    assert_int_equal(world.proposed, 0);
    char *kind = request.data + 8;
    *kind = 77;
    assert_true(forward_requested(forward, &other, buffer_bytes(&request), &err)); /* from a newer version */
    assert_int_equal(answer_status(), STATUS_NOT_IMPLEMENTED);
    for (size_t cut = 0; cut < world.payload.size; cut++)
        assert_false(forward_answered(forward, &leader, (struct bytes){world.payload.data, cut}, &err));
    for (int i = 0; i < 20000; i++) {
        uint8_t noise[80];
        for (size_t at = 0; at < sizeof noise; at++)
            noise[at] = (uint8_t)random_next(&r);
        (void)(forward_answered(forward, &leader, (struct bytes){noise, random_below(&r, sizeof noise)}, &err) ||
               forward_requested(forward, &other, (struct bytes){noise, random_below(&r, sizeof noise)}, &err));
    }
    buffer_deinit(&request);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(an_answer_waits_until_it_is_applied_here, begin, end),
        cmocka_unit_test_setup_teardown(a_refusal_is_told_at_once, begin, end),
        cmocka_unit_test_setup_teardown(nobody_to_ask, begin, end),
        cmocka_unit_test_setup_teardown(a_lost_leader_leaves_it_open, begin, end),
        cmocka_unit_test_setup_teardown(a_lost_leader_behind_its_answer, begin, end),
        cmocka_unit_test_setup_teardown(a_removal_whose_link_closes_first, begin, end),
        cmocka_unit_test_setup_teardown(a_removal_that_the_leader_cannot_tell_of, begin, end),
        cmocka_unit_test_setup_teardown(a_node_that_asked_for_its_own_removal, begin, end),
        cmocka_unit_test_setup_teardown(a_removal_that_another_leader_goes_on_with, begin, end),
        cmocka_unit_test_setup_teardown(a_removal_that_did_not_come_about, begin, end),
        cmocka_unit_test_setup_teardown(deadlines, begin, end),
        cmocka_unit_test_setup_teardown(as_many_as_fit, begin, end),
        cmocka_unit_test_setup_teardown(as_many_errands_as_fit, begin, end),
        cmocka_unit_test_setup_teardown(an_edit_that_would_come_too_late, begin, end),
        cmocka_unit_test_setup_teardown(who_does_not_lead_says_so, begin, end),
        cmocka_unit_test_setup_teardown(a_request_for_admission, begin, end),
        cmocka_unit_test_setup_teardown(damaged_ones, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
