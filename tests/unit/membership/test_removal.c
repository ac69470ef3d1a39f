/* Removal of members. The linker replaces the core, the state and the other nodes. */
#include "replication/membership/removal.h"

#include <stdlib.h>
#include <string.h>

#include "../base/check.h"
#include "../consensus/fake.h"
#include "lib/base/codec.h"
#include "replication/membership/membership_internal.h"
#include "state/command_decode.h"

enum { SELF = 1, LEASE_MS = 30000 };

static struct {
    struct raft_conf conf;
    uint64_t commit;
    uint64_t draining[COMMAND_NODES_MAX];
    uint32_t draining_count;
    int64_t now_ms;
    uint32_t held, busy; /* bit i: node i */
    /* the newest request of each kind */
    struct asked {
        uint32_t count;
        enum status status; /* the answer to it */
        outcome_done done;
        void *arg;
        uint64_t token;
    } changes, transfers, proposals, requests;
    enum status probed;                  /* the result of each probe */
    char principal[PRINCIPAL_TEXT_SIZE]; /* in the audit entry of the newest proposal; "": it has none */
    uint64_t removed;
    struct drain drain;
    char out[NODE_TEXT_SIZE],
        invited[NODE_TEXT_SIZE]; /* a node that the state has as removed, and one that is invited */
    struct {
        uint32_t count;
        enum status status, result;
    } told;
} world;

static const struct requester ana = {"n2", "ana", "10.0.0.7", "req_1"};

/* --- replaced functions --- */

enum status __wrap_consensus_probe(struct consensus *consensus, const struct raft_conf_change *change,
                                   struct raft_probe *probe, struct error *err);
enum status __wrap_consensus_change(struct consensus *consensus, const struct raft_conf_change *change,
                                    struct waiter waiter, struct error *err);
enum status __wrap_consensus_transfer(struct consensus *consensus, const char *name, struct waiter waiter,
                                      struct error *err);
enum status __wrap_forward_propose(struct forward *forward, enum proposal_class class, struct bytes command,
                                   struct waiter waiter, struct error *err);
enum status __wrap_forward_ask(struct forward *forward, const struct member_request *request, struct waiter waiter,
                               struct error *err);
uint64_t __wrap_consensus_deadline_ns(struct consensus *consensus);
enum status __wrap_state_view_begin(const struct state *state, struct state_view *ret, struct error *err);
void __wrap_state_view_end(struct state_view *view);
const struct state *__wrap_applier_state(const struct applier *applier);
enum status __wrap_state_get_draining(struct state_view *view, uint64_t ret[COMMAND_NODES_MAX], uint32_t *ret_count,
                                      struct error *err);
enum status __wrap_state_was_removed(struct state_view *view, const char *node, bool *ret, struct error *err);
bool __wrap_membership_invites(const struct membership *membership, const char *name);

static enum status ask(struct asked *asked, struct waiter waiter, struct error *err)
{
    asked->count++;
    if (asked->status != STATUS_OK)
        return error_set(err, asked->status, "refused");
    asked->done = waiter.done;
    asked->arg = waiter.arg;
    asked->token = waiter.token;
    return STATUS_OK;
}

static void answer(struct asked *asked, enum status status)
{
    outcome_done done = asked->done;
    assert_non_null(done);
    asked->done = NULL;
    done(asked->arg, asked->token, &(struct outcome){.status = status, .message = "answered"});
}

enum status __wrap_consensus_probe(struct consensus *consensus, const struct raft_conf_change *change,
                                   struct raft_probe *probe, struct error *err)
{
    (void)consensus;
    (void)probe;
    assert_int_equal(change->type, RAFT_REMOVE);
    return world.probed == STATUS_OK ? STATUS_OK : error_set(err, world.probed, "probed");
}

static void fill(struct raft_status *ret)
{
    *ret = (struct raft_status){.conf = &world.conf, .conf_index = 10, .commit = world.commit};
}

enum status __wrap_consensus_change(struct consensus *consensus, const struct raft_conf_change *change,
                                    struct waiter waiter, struct error *err)
{
    (void)consensus;
    assert_int_equal(change->type, RAFT_REMOVE);
    world.removed = change->member.id;
    return ask(&world.changes, waiter, err);
}

enum status __wrap_consensus_transfer(struct consensus *consensus, const char *name, struct waiter waiter,
                                      struct error *err)
{
    assert_string_equal(name, "");
    enum status status = ask(&world.transfers, waiter, err);
    if (status == STATUS_OK)
        ((struct consensus_status *)(uintptr_t)consensus)->is_handing_over = true;
    return status;
}

enum status __wrap_forward_propose(struct forward *forward, enum proposal_class class, struct bytes command,
                                   struct waiter waiter, struct error *err)
{
    struct reader r = command_body(command);
    struct command_origin origin = {.principal = ""};
    (void)forward;
    (void)class;
    assert_int_equal(command_type_of(command), COMMAND_DRAIN);
    struct command_own own = {.values = {{NULL, 0}}};
    char name[NODE_TEXT_SIZE] = "";
    if (command_format_of(command) == COMMAND_FORMAT_TAGGED)
        assert_true(take_command_fields(&r, COMMAND_DRAIN, &origin, &own) &&
                    (own.values[0].data == NULL || take_text_value(own.values[0], name, sizeof name)));
    assert_int_equal(origin.audit.action.size > 0, origin.principal[0] != '\0');
    memcpy(world.principal, origin.principal, sizeof world.principal);
    world.drain = take_drain(&r);
    assert_true(reader_done(&r));
    memcpy(world.drain.name, name, sizeof name);
    return ask(&world.proposals, waiter, err);
}

enum status __wrap_forward_ask(struct forward *forward, const struct member_request *request, struct waiter waiter,
                               struct error *err)
{
    (void)forward;
    assert_int_equal(request->kind, REQUEST_REMOVE);
    assert_string_equal(request->name, "n1");
    assert_string_equal(request->requester->principal, "ana");
    return ask(&world.requests, waiter, err);
}

uint64_t __wrap_consensus_deadline_ns(struct consensus *consensus)
{
    (void)consensus;
    return (uint64_t)(world.now_ms + PROPOSE_DEADLINE_MS) * 1000000;
}

enum status __wrap_state_view_begin(const struct state *state, struct state_view *ret, struct error *err)
{
    (void)state;
    (void)ret;
    (void)err;
    return STATUS_OK;
}

const struct state *__wrap_applier_state(const struct applier *applier)
{
    (void)applier;
    return NULL;
}

void __wrap_state_view_end(struct state_view *view)
{
    (void)view;
}

enum status __wrap_state_get_draining(struct state_view *view, uint64_t ret[COMMAND_NODES_MAX], uint32_t *ret_count,
                                      struct error *err)
{
    (void)view;
    (void)err;
    memcpy(ret, world.draining, sizeof world.draining);
    *ret_count = world.draining_count;
    return STATUS_OK;
}

enum status __wrap_state_was_removed(struct state_view *view, const char *node, bool *ret, struct error *err)
{
    (void)view;
    (void)err;
    *ret = strcmp(node, world.out) == 0;
    return STATUS_OK;
}

bool __wrap_membership_invites(const struct membership *membership, const char *name)
{
    (void)membership;
    return strcmp(name, world.invited) == 0;
}

/* --- a leader with two followers --- */

static uint64_t monotonic_ns(void *arg)
{
    (void)arg;
    return (uint64_t)world.now_ms * 1000000;
}

static const struct clock test_clock = {.monotonic_ns = monotonic_ns};

static bool on_hold(void *arg, const char *node, bool is_held)
{
    uint32_t bit = 1u << (node[1] - '0');
    (void)arg;
    bool is_freed = !is_held && (world.held & bit);
    world.held = is_held ? world.held | bit : world.held & ~bit;
    return is_freed;
}

static bool on_busy(void *arg, const char *node)
{
    (void)arg;
    return world.busy & 1u << (node[1] - '0');
}

static const struct leader_ops leader_ops = {.hold = on_hold, .is_busy = on_busy};

static int begin(void **state)
{
    struct membership *membership = calloc(1, sizeof *membership);
    assert_non_null(membership);
    membership->config.consensus = fake_consensus(0);
    memset(&world, 0, sizeof world);
    world.now_ms = 5000;
    world.commit = 10;
    world.conf.count = 3;
    for (uint8_t i = 0; i < 3; i++)
        world.conf.members[i] =
            (struct raft_member){.id = SELF + i, .role = RAFT_VOTER, .name = {'n', (char)('1' + i)}};
    membership->self.node = SELF;
    NOW(&membership->config)->is_leader = true;
    membership->config.clock = &test_clock;
    membership->config.node_id = "n1";
    membership->config.lease_timeout_ms = LEASE_MS;
    membership->config.leader = &leader_ops;
    *state = membership;
    return 0;
}

static int end(void **state)
{
    free(*state);
    return 0;
}

static void on_told(void *arg, uint64_t token, const struct outcome *outcome)
{
    (void)arg;
    assert_int_equal(token, 77);
    world.told.count++;
    world.told.status = outcome->status;
    world.told.result = outcome->result.status;
}

static enum status remove_node(struct membership *membership, const char *name)
{
    struct error err;
    return removal_begin(membership, name, &ana, (struct waiter){on_told, NULL, 77}, &err);
}

static void set_draining(struct membership *membership, uint64_t node)
{
    world.draining_count = node != 0;
    world.draining[0] = node;
    membership_read_state(membership);
}

/* --- tests --- */

static void an_idle_node_goes_at_once(void **state)
{
    struct membership *membership = *state;
    assert_int_equal(remove_node(membership, "n2"), STATUS_OK);
    answer(&world.proposals, STATUS_OK);
    assert_int_equal(world.removed, 2);
    assert_int_equal(world.held, 1u << 2);
    answer(&world.changes, STATUS_OK);
    assert_int_equal(world.told.count, 1);
    assert_int_equal(world.told.result, STATUS_OK);
    assert_int_equal(remove_node(membership, "n9"), STATUS_NOT_FOUND);
}

static void what_comes_to_nothing_holds_nobody(void **state)
{
    struct membership *membership = *state;
    world.busy = 1u << 3;
    assert_int_equal(remove_node(membership, "n3"), STATUS_OK);
    assert_false(removal_look(membership)); /* the state's entry is proposed */
    assert_int_equal(world.held, 1u << 3);
    answer(&world.proposals, STATUS_DISK_FULL);
    assert_int_equal(world.told.status, STATUS_DISK_FULL);
    assert_false(removal_look(membership));
    assert_int_equal(world.held, 0);
    world.proposals.status = STATUS_DISK_FULL;
    assert_int_equal(remove_node(membership, "n3"), STATUS_DISK_FULL);
    assert_false(removal_look(membership));
    assert_int_equal(world.held, 0);
}

static void a_busy_node_drains(void **state)
{
    struct membership *membership = *state;
    world.busy = 1u << 2;
    assert_int_equal(remove_node(membership, "n2"), STATUS_OK);
    assert_int_equal(world.changes.count, 0);
    assert_true(world.drain.node == 2 && world.drain.is_leaving);
    set_draining(membership, 2);
    answer(&world.proposals, STATUS_OK);
    assert_int_equal(world.told.status, STATUS_OK);
    assert_int_equal(world.told.result, STATUS_BUSY);
    assert_true(membership_is_draining(membership, 2));
    assert_false(membership_is_draining(membership, 3));
    assert_false(removal_look(membership));
    world.now_ms += LEASE_MS - 1;
    assert_false(removal_look(membership));
    assert_int_equal(world.changes.count, 0);
    world.busy = 0;
    assert_true(removal_look(membership));
    assert_int_equal(world.removed, 2);
    /* the node is removed; after the commit the state may delete it */
    world.conf.members[1] = world.conf.members[2];
    world.conf.count = 2;
    world.commit = 9;
    assert_false(removal_look(membership));
    assert_int_equal(world.proposals.count, 1);
    world.commit = 10;
    assert_false(removal_look(membership));
    assert_false(removal_look(membership)); /* only one request at a time */
    assert_int_equal(world.proposals.count, 2);
    assert_true(world.drain.node == 2 && !world.drain.is_leaving);
    answer(&world.proposals, STATUS_OUTCOME_UNKNOWN);
    assert_false(removal_look(membership));
    assert_int_equal(world.proposals.count, 3);
}

static void a_lease_is_the_longest(void **state)
{
    struct membership *membership = *state;
    world.busy = 1u << 2;
    set_draining(membership, 2);
    assert_false(removal_look(membership));
    NOW(&membership->config)->is_leader = false; /* the next leadership waits from the start */
    world.now_ms += LEASE_MS / 2;
    assert_false(removal_look(membership));
    NOW(&membership->config)->is_leader = true;
    assert_false(removal_look(membership));
    world.now_ms += LEASE_MS - 1;
    set_draining(membership, 2); /* reading the state again does not restart the wait */
    assert_false(removal_look(membership));
    world.changes.status = STATUS_BUSY;
    world.now_ms++;
    assert_false(removal_look(membership));
    world.changes.status = STATUS_OK;
    assert_true(removal_look(membership));
    assert_int_equal(world.removed, 2);
}

static void who_does_not_lead_takes_nobody_out(void **state)
{
    struct membership *membership = *state;
    set_draining(membership, 2);
    NOW(&membership->config)->is_leader = false;
    assert_false(removal_look(membership));
    assert_int_equal(world.changes.count + world.proposals.count, 0);
    assert_int_equal(world.held, 0);
    assert_true(membership_is_draining(membership, 2));
}

static void it_is_taken_back(void **state)
{
    struct membership *membership = *state;
    struct error err;
    set_draining(membership, 2);
    world.busy = 1u << 2;
    assert_false(removal_look(membership));
    assert_int_equal(world.held, 1u << 2);
    assert_int_equal(removal_undo(membership, &world.conf.members[1], (struct waiter){on_told, NULL, 77}, &err),
                     STATUS_OK);
    assert_true(world.drain.node == 2 && !world.drain.is_leaving);
    set_draining(membership, 0);
    answer(&world.proposals, STATUS_OK);
    assert_int_equal(world.told.result, STATUS_OK);
    assert_false(removal_look(membership));
    assert_int_equal(world.held, 0);
}

static void the_state_knows_the_name_first(void **state)
{
    struct membership *membership = *state;
    assert_int_equal(remove_node(membership, "n2"), STATUS_OK);
    assert_int_equal(world.changes.count, 0);
    assert_true(world.drain.node == 2 && world.drain.is_leaving);
    assert_string_equal(world.principal, "ana");
    assert_string_equal(world.drain.name, "n2");
    assert_false(removal_look(membership));
    assert_int_equal(world.held, 1u << 2); /* it gets no new runs */
    answer(&world.proposals, STATUS_OK);
    assert_int_equal(world.removed, 2);
    assert_int_equal(world.told.count, 0);
    answer(&world.changes, STATUS_OK);
    assert_true(world.told.count == 1 && world.told.status == STATUS_OK);
    world.busy = 1u << 3;
    assert_int_equal(remove_node(membership, "n3"), STATUS_OK);
    assert_true(world.drain.node == 3 && world.drain.is_leaving);
    assert_string_equal(world.drain.name, "n3");
}

static void a_refused_removal_changes_nothing(void **state)
{
    struct membership *membership = *state;
    world.probed = STATUS_NO_QUORUM;
    assert_int_equal(remove_node(membership, "n1"), STATUS_CONFLICT);

    world.probed = STATUS_BUSY;
    assert_int_equal(remove_node(membership, "n1"), STATUS_OK);
    assert_int_equal(remove_node(membership, "n2"), STATUS_OK);
    assert_false(removal_look(membership));
    assert_int_equal(world.told.count + world.held, 0);

    world.probed = STATUS_NO_QUORUM;
    assert_false(removal_look(membership));
    assert_true(world.told.count == 2 && world.told.status == STATUS_CONFLICT);
    assert_int_equal(world.transfers.count + world.proposals.count + world.changes.count + world.held, 0);
}

/* Another node fails after the first probe. */
static void a_marked_node_waits_for_the_quorum(void **state)
{
    struct membership *membership = *state;
    assert_int_equal(remove_node(membership, "n2"), STATUS_OK);
    set_draining(membership, 2);
    world.probed = STATUS_NO_QUORUM;
    answer(&world.proposals, STATUS_OK);
    assert_true(world.told.status == STATUS_OK && world.told.result == STATUS_BUSY);

    world.now_ms += 2 * LEASE_MS;
    assert_false(removal_look(membership));
    assert_int_equal(world.changes.count, 0);
    world.probed = STATUS_OK;
    assert_true(removal_look(membership));
    assert_int_equal(world.removed, 2);
}

static void a_replacement_needs_the_quorum(void **state)
{
    struct membership *membership = *state;
    const struct waiter waiter = {on_told, NULL, 77};
    struct error err;
    world.busy = 1u << 2;
    world.probed = STATUS_NO_QUORUM;
    assert_int_equal(removal_replace(membership, &world.conf.members[1], &ana, waiter, &err), STATUS_CONFLICT);

    world.probed = STATUS_OK;
    assert_int_equal(removal_replace(membership, &world.conf.members[1], &ana, waiter, &err), STATUS_OK);
    assert_true(world.drain.node == 2 && world.drain.name[0] == '\0');
    assert_string_equal(world.principal, "ana");
    answer(&world.proposals, STATUS_OK);
    assert_int_equal(world.removed, 2); /* its runs are lost with its disk */
}

/* It is admitted before the state has deleted its mark. */
static void a_node_that_returns_at_once_stays(void **state)
{
    struct membership *membership = *state;
    struct error err;
    set_draining(membership, 2);
    assert_int_equal(removal_forget(membership, 2, &err), STATUS_OK);
    assert_true(world.drain.node == 2 && !world.drain.is_leaving);
    assert_false(removal_look(membership));
    assert_int_equal(world.changes.count, 0);
}

static void who_was_removed_needs_an_invitation(void **state)
{
    struct membership *membership = *state;
    struct error err;
    bool was_out = true;
    memcpy(world.out, "n4", 3);
    assert_int_equal(removal_admits(membership, "n5", "h:1", &err), STATUS_OK);
    assert_int_equal(removal_admits(membership, "n4", "h:1", &err), STATUS_CONFLICT);
    assert_non_null(strstr(err.message, "chronosctl cluster join n4 h:1"));
    memcpy(world.invited, "n4", 3); /* the state is about to delete the name */
    assert_int_equal(removal_admits(membership, "n4", "h:1", &err), STATUS_OK);
    assert_int_equal(removal_forgive(membership, "n5", &was_out, (struct waiter){on_told, NULL, 77}, &err), STATUS_OK);
    assert_true(!was_out && world.proposals.count == 0);
    assert_int_equal(removal_forgive(membership, "n4", &was_out, (struct waiter){on_told, NULL, 77}, &err), STATUS_OK);
    assert_true(was_out && world.drain.node == 0 && !world.drain.is_leaving);
    assert_string_equal(world.drain.name, "n4");
}

static void give_up_leading(struct membership *membership)
{
    NOW(&membership->config)->is_leader = false;
    NOW(&membership->config)->is_handing_over = false;
    answer(&world.transfers, STATUS_OK);
}

static void a_leader_asks_the_next_one(void **state)
{
    struct membership *membership = *state;
    assert_int_equal(remove_node(membership, "n1"), STATUS_OK);
    assert_int_equal(remove_node(membership, "n1"), STATUS_BUSY);
    assert_int_equal(world.transfers.count, 1);
    assert_false(removal_look(membership));
    assert_int_equal(world.requests.count, 0); /* this node still leads */
    give_up_leading(membership);
    world.requests.status = STATUS_NO_LEADER;
    assert_false(removal_look(membership));
    world.requests.status = STATUS_OK;
    assert_false(removal_look(membership));
    assert_false(removal_look(membership)); /* only one request at a time */
    assert_int_equal(world.requests.count, 2);
    answer(&world.requests, STATUS_NO_LEADER); /* the next leader has not started yet */
    assert_int_equal(world.told.count, 0);
    assert_false(removal_look(membership));
    answer(&world.requests, STATUS_OK);
    assert_int_equal(world.told.count, 1);
    assert_int_equal(world.told.status, STATUS_OK);
    assert_false(removal_expire(membership, UINT64_MAX));
}

static void the_next_leader_can_refuse(void **state)
{
    struct membership *membership = *state;
    assert_int_equal(remove_node(membership, "n1"), STATUS_OK);
    give_up_leading(membership);
    assert_false(removal_look(membership));
    answer(&world.requests, STATUS_NO_QUORUM);
    assert_int_equal(world.told.status, STATUS_NO_QUORUM);
    assert_int_equal(world.proposals.count, 0);
}

static void a_leader_that_cannot_hand_over_stays(void **state)
{
    struct membership *membership = *state;
    world.transfers.status = STATUS_CONFLICT;
    assert_int_equal(remove_node(membership, "n1"), STATUS_CONFLICT);
    world.transfers.status = STATUS_OK;
    assert_int_equal(remove_node(membership, "n1"), STATUS_OK);
    answer(&world.transfers, STATUS_TIMEOUT);
    assert_int_equal(world.told.status, STATUS_TIMEOUT);
    assert_false(removal_expire(membership, UINT64_MAX));
    world.conf.members[1].role = world.conf.members[2].role = RAFT_LEARNER;
    assert_int_equal(remove_node(membership, "n1"), STATUS_CONFLICT);
}

static void whoever_waits_is_told_in_time(void **state)
{
    struct membership *membership = *state;
    uint64_t deadline_ns = (uint64_t)(world.now_ms + PROPOSE_DEADLINE_MS) * 1000000;
    assert_int_equal(remove_node(membership, "n1"), STATUS_OK);
    give_up_leading(membership);
    assert_true(removal_expire(membership, deadline_ns - 1));
    assert_false(removal_expire(membership, deadline_ns));
    assert_int_equal(world.told.status, STATUS_NO_LEADER);
    NOW(&membership->config)->is_leader = true;
    assert_int_equal(remove_node(membership, "n1"), STATUS_OK);
    give_up_leading(membership);
    assert_false(removal_look(membership));
    assert_true(removal_expire(membership, deadline_ns)); /* the answer has not arrived yet */
    answer(&world.requests, STATUS_OVERLOADED);
    assert_false(removal_expire(membership, deadline_ns));
    assert_int_equal(world.told.status, STATUS_OVERLOADED); /* the reason of the last refusal */
    NOW(&membership->config)->is_leader = true;
    assert_int_equal(remove_node(membership, "n1"), STATUS_OK);
    removal_abandon(membership, "stopping");
    assert_int_equal(world.told.count, 3);
    assert_int_equal(world.told.status, STATUS_OUTCOME_UNKNOWN);
}

static void a_leader_that_drains_hands_over(void **state)
{
    struct membership *membership = *state;
    set_draining(membership, SELF);
    assert_true(removal_look(membership));
    assert_false(removal_look(membership)); /* already running */
    assert_int_equal(world.transfers.count, 1);
    NOW(&membership->config)->is_handing_over = false;
    answer(&world.transfers, STATUS_TIMEOUT);
    assert_true(removal_look(membership));
    assert_int_equal(world.transfers.count, 2);
    assert_int_equal(world.changes.count, 0);
}

int main(void)
{
#define T(test) cmocka_unit_test_setup_teardown(test, begin, end)
    const struct CMUnitTest tests[] = {
        T(an_idle_node_goes_at_once),
        T(what_comes_to_nothing_holds_nobody),
        T(a_busy_node_drains),
        T(a_lease_is_the_longest),
        T(who_does_not_lead_takes_nobody_out),
        T(it_is_taken_back),
        T(a_leader_asks_the_next_one),
        T(a_leader_that_cannot_hand_over_stays),
        T(whoever_waits_is_told_in_time),
        T(a_leader_that_drains_hands_over),
        T(the_state_knows_the_name_first),
        T(a_refused_removal_changes_nothing),
        T(a_marked_node_waits_for_the_quorum),
        T(a_replacement_needs_the_quorum),
        T(a_node_that_returns_at_once_stays),
        T(the_next_leader_can_refuse),
        T(who_was_removed_needs_an_invitation),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
