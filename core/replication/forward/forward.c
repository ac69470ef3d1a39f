#include "replication/forward/forward.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/codec.h"
#include "lib/base/limits.h"
#include "replication/forward/forward_internal.h"

enum { MESSAGE_MAX = 512 };
#define ANSWER_NS UINT64_C(1000000000)

enum status forward_open(const struct forward_config *config, struct forward **ret, struct error *err)
{
    struct forward *forward = calloc(1, sizeof *forward);
    if (forward == NULL)
        return error_no_memory(err);
    for (uint32_t i = 0; i < FORWARDS_MAX; i++)
        forward->requests[i].next = forward->errands[i].next = i + 1;
    forward->config = *config;
    forward->decided = NONE;
    buffer_init(&forward->payload, ENTRY_SIZE_MAX + 4096);
    *ret = forward;
    return STATUS_OK;
}

void forward_free(struct forward *forward)
{
    if (forward == NULL)
        return;
    buffer_deinit(&forward->payload);
    free(forward);
}

uint32_t forward_count(const struct forward *forward)
{
    return forward->count;
}

/* --- formats: each reader beside its writer --- */

struct answer {
    uint64_t id;
    enum status status;
    char message[MESSAGE_MAX];
    struct apply_result result;
};

static void answer_encode(const struct answer *answer, struct buffer *out)
{
    put_u64(out, answer->id);
    put_u16(out, (uint16_t)answer->status);
    put_string(out, answer->message);
    put_u64(out, answer->result.index);
    put_u16(out, (uint16_t)answer->result.status);
    buffer_append(out, answer->result.id.bytes, sizeof answer->result.id.bytes);
    put_u32(out, answer->result.version);
    put_u16(out, answer->result.replayed_status);
    put_u32(out, answer->result.stale_count);
    buffer_append(out, answer->result.sweep_next.bytes, sizeof answer->result.sweep_next.bytes);
    put_u32(out, answer->result.sweep_deleted);
    put_u32(out, answer->result.sweep_examined);
}

static bool answer_decode(struct bytes payload, struct answer *ret)
{
    struct reader r = reader_of(payload.data, payload.size);
    struct answer answer = {.id = take_u64(&r)};
    answer.status = (enum status)take_u16(&r);
    take_string(&r, answer.message, sizeof answer.message);
    answer.result.index = take_u64(&r);
    answer.result.status = (enum status)take_u16(&r);
    take_raw(&r, answer.result.id.bytes, sizeof answer.result.id.bytes);
    answer.result.version = take_u32(&r);
    answer.result.replayed_status = take_u16(&r);
    answer.result.stale_count = take_u32(&r);
    take_raw(&r, answer.result.sweep_next.bytes, sizeof answer.result.sweep_next.bytes);
    answer.result.sweep_deleted = take_u32(&r);
    answer.result.sweep_examined = take_u32(&r);
    if (!reader_done(&r) || answer.status >= STATUS_COUNT || answer.result.status >= STATUS_COUNT)
        return false;
    *ret = answer;
    return true;
}

static bool malformed(struct error *err, const char *what)
{
    (void)error_set(err, STATUS_MALFORMED, "%s", what); /* the caller returns false */
    return false;
}

/* --- requests of this node --- */

static struct request *request_of(struct forward *forward, uint64_t id)
{
    uint32_t place = (uint32_t)id;
    if (place >= FORWARDS_MAX)
        return NULL;
    struct request *request = &forward->requests[place];
    return request->waiter.done != NULL && request->generation == id >> 32 ? request : NULL;
}

static void finish(struct forward *forward, struct request *request, const struct outcome *outcome)
{
    struct request finished = *request;
    forward->removals -= request->removes != 0;
    request->waiter = NO_WAITER;
    request->removes = 0;
    request->is_decided = false;
    request->next = forward->free_request;
    forward->free_request = (uint32_t)(request - forward->requests);
    forward->count--;
    waiter_answer(&finished.waiter, outcome);
}

static bool is_waiting(const struct request *request)
{
    return request->waiter.done != NULL && !request->is_decided;
}

static enum status leader_to_ask(const struct forward *forward, uint64_t *ret, struct error *err)
{
    uint64_t leader = standing(forward)->core.leader;
    if (forward->free_request == NONE)
        return error_set(err, STATUS_OVERLOADED, "%d writes already wait for the leader; try again in a second",
                         FORWARDS_MAX);
    if (leader == 0 || leader == forward->config.node || !consensus_reaches(forward->config.consensus, leader))
        return consensus_refuse(forward->config.consensus, err);
    *ret = leader;
    return STATUS_OK;
}

static uint64_t id_of_member(const struct forward *forward, const char *name)
{
    struct raft_status status = standing(forward)->core;
    const struct raft_member *member = consensus_member_called(status.conf, name);
    return member != NULL ? member->id : 0;
}

/* Writes what precedes the payload. */
static struct buffer *begin_request(struct forward *forward, enum request_kind kind)
{
    struct request *request = &forward->requests[forward->free_request];
    request->kind = kind;
    buffer_clear(&forward->payload);
    put_u64(&forward->payload, (uint64_t)(request->generation + 1) << 32 | forward->free_request);
    put_u8(&forward->payload, (uint8_t)kind);
    return &forward->payload;
}

static enum status send_request(struct forward *forward, uint64_t leader, struct waiter waiter, uint64_t deadline_ns,
                                struct error *err)
{
    struct request *request = &forward->requests[forward->free_request];
    if (forward->payload.failed != STATUS_OK)
        return error_no_memory(err);
    if (!consensus_send_frame(forward->config.consensus, leader, CHANNEL_CONTROL, FRAME_REQUEST,
                              buffer_bytes(&forward->payload)))
        return error_set(err, STATUS_OVERLOADED, "too much data already waits for the leader; try again in a second");
    forward->free_request = request->next;
    forward->count++;
    *request = (struct request){.waiter = waiter,
                                .kind = request->kind,
                                .node = leader,
                                .deadline_ns = deadline_ns,
                                .generation = request->generation + 1,
                                .next = NONE};
    return STATUS_OK;
}

enum status forward_send(struct forward *forward, enum proposal_class class, struct bytes command, struct waiter waiter,
                         uint64_t deadline_ns, struct error *err)
{
    uint64_t leader;
    enum status status = leader_to_ask(forward, &leader, err);
    if (status != STATUS_OK)
        return status;
    struct buffer *payload = begin_request(forward, REQUEST_PROPOSE);
    put_u8(payload, (uint8_t) class);
    put_blob(payload, command.data, command.size);
    return send_request(forward, leader, waiter, deadline_ns, err);
}

enum status forward_ask(struct forward *forward, const struct member_request *asked, struct waiter waiter,
                        struct error *err)
{
    uint64_t leader;
    enum status status = leader_to_ask(forward, &leader, err);
    if (status != STATUS_OK)
        return status;
    struct buffer *payload = begin_request(forward, asked->kind);
    put_u64(payload, asked->id);
    put_string(payload, asked->name);
    put_string(payload, asked->address);
    if (asked->requester != NULL && asked->requester->node[0] != '\0')
        put_requester(payload, asked->requester);
    struct request *request = &forward->requests[forward->free_request];
    /* The leader answers before this deadline. */
    uint64_t extra_ns = asked->kind == REQUEST_INVITE ? COMES_NS + ANSWER_NS : 0;
    uint64_t deadline_ns = consensus_deadline_ns(forward->config.consensus) + extra_ns;
    status = send_request(forward, leader, waiter, deadline_ns, err);
    if (status == STATUS_OK && asked->kind == REQUEST_REMOVE)
        request->removes = id_of_member(forward, asked->name);
    forward->removals += request->removes != 0;
    return status;
}

/* --- answers --- */

bool forward_answered(struct forward *forward, const struct hello *remote, struct bytes payload, struct error *err)
{
    struct answer answer;
    if (!answer_decode(payload, &answer))
        return malformed(err, "an answer to a request is damaged");
    struct request *request = request_of(forward, answer.id);
    if (request == NULL || request->node != remote->node || request->is_decided)
        return true; /* too late */
    if (request->removes != 0 && answer.status == STATUS_OUTCOME_UNKNOWN)
        return true; /* the leader cannot tell; this node may find out in settle_removals */
    bool is_to_come =
        request->kind == REQUEST_PROPOSE ||
        answer.result.status != STATUS_OK; /* a BUSY removal marks the member as draining, which this node applies */
    if (answer.status != STATUS_OK || !is_to_come) { /* a removed node never applies its own removal */
        finish(forward, request, &(struct outcome){.status = answer.status, .message = answer.message});
        return true;
    }
    request->result = answer.result;
    request->is_decided = true;
    request->next = forward->decided;
    forward->decided = (uint32_t)(request - forward->requests);
    forward_applied(forward);
    return true;
}

/* True if this node knows that the member is gone. A removed node may get no more entries; then the leader tells its
 * raft core. */
static bool has_left(const struct forward *forward, const struct raft_status *status, uint64_t member)
{
    if (member == forward->config.node && status->removed)
        return true;
    return status->conf->count > 0 && status->conf_index <= standing(forward)->applied_index &&
           raft_conf_find(status->conf, member) == NULL;
}

/* A removal closes links, perhaps the one for its answer. So the configuration shows the outcome. */
static void settle_removals(struct forward *forward)
{
    for (uint32_t i = 0; forward->removals > 0 && i < FORWARDS_MAX; i++) {
        struct request *request = &forward->requests[i];
        struct raft_status status;
        if (!is_waiting(request) || request->removes == 0)
            continue;
        status = standing(forward)->core; /* read it again: a callback may have called the core */
        if (has_left(forward, &status, request->removes))
            finish(forward, request, &(struct outcome){.status = STATUS_OK, .message = ""});
    }
}

void forward_applied(struct forward *forward)
{
    uint32_t place = forward->decided;
    forward->decided = NONE;
    while (place != NONE) {
        struct request *request = &forward->requests[place];
        place = request->next;
        if (request->result.index <= standing(forward)->applied_index) {
            finish(forward, request, &(struct outcome){.status = STATUS_OK, .result = request->result, .message = ""});
            continue;
        }
        request->next = forward->decided;
        forward->decided = (uint32_t)(request - forward->requests);
    }
    settle_removals(forward);
}

static const struct outcome unanswered = {
    .status = STATUS_OUTCOME_UNKNOWN,
    .message = "the leader did not answer; the write may still take effect: read before you repeat it",
};

/* The leader's answer for a draining member. A new leader continues the removal. */
static const struct outcome leaving = {.status = STATUS_OK, .result = {.status = STATUS_BUSY}, .message = ""};

/* The outcome is known, but this node is too far behind to apply the entry in time: answers without waiting for
 * that. */
static void finish_decided(struct forward *forward, struct request *request)
{
    uint32_t place = (uint32_t)(request - forward->requests), *at = &forward->decided;
    while (*at != place)
        at = &forward->requests[*at].next;
    *at = request->next;
    finish(forward, request, &(struct outcome){.status = STATUS_OK, .result = request->result, .message = ""});
}

void forward_link_lost(struct forward *forward, uint64_t node)
{
    for (uint32_t i = 0; forward->count > 0 && i < FORWARDS_MAX; i++) {
        struct request *request = &forward->requests[i];
        if (!is_waiting(request) || request->node != node)
            continue;
        if (request->removes == 0)
            finish(forward, request, &unanswered);
    }
    settle_removals(forward);
}

bool forward_expire(struct forward *forward, uint64_t now_ns)
{
    bool left = false;
    settle_removals(forward);
    for (uint32_t i = 0; forward->count > 0 && i < FORWARDS_MAX; i++) {
        struct request *request = &forward->requests[i];
        if (request->waiter.done == NULL || request->deadline_ns == 0)
            continue;
        if (request->deadline_ns > now_ns)
            left = true;
        else if (request->is_decided)
            finish_decided(forward, request);
        else if (request->removes != 0 && forward->config.ops.is_draining(forward->config.ops.arg, request->removes))
            finish(forward, request, &leaving);
        else
            finish(forward, request, &unanswered);
    }
    return left;
}

void forward_abandon(struct forward *forward)
{
    const struct outcome stopping = {
        .status = STATUS_OUTCOME_UNKNOWN,
        .message = "this node is stopping; the write may still take effect: read before you repeat it",
    };
    forward->decided = NONE;
    for (uint32_t i = 0; forward->count > 0 && i < FORWARDS_MAX; i++)
        if (forward->requests[i].waiter.done != NULL)
            finish(forward, &forward->requests[i], &stopping);
    outputs_abandon(forward);
}

/* --- requests of other nodes --- */

static void send_answer(struct forward *forward, uint64_t node, uint64_t id, const struct outcome *outcome)
{
    struct answer answer = {.id = id, .status = outcome->status, .result = outcome->result};
    size_t size = utf8_cut(outcome->message, strlen(outcome->message), sizeof answer.message - 1);
    memcpy(answer.message, outcome->message, size);
    struct buffer payload;
    buffer_init(&payload, 4096);
    answer_encode(&answer, &payload);
    /* If it is lost, the asking node reports an unknown outcome. */
    if (payload.failed == STATUS_OK)
        (void)consensus_send_frame(forward->config.consensus, node, CHANNEL_CONTROL, FRAME_ANSWER,
                                   buffer_bytes(&payload));
    buffer_deinit(&payload);
}

static void refuse_request(struct forward *forward, uint64_t node, uint64_t id, enum status status, const char *message)
{
    send_answer(forward, node, id, &(struct outcome){.status = status, .message = message});
}

static void on_errand_done(void *arg, uint64_t token, const struct outcome *outcome)
{
    struct forward *forward = arg;
    assert(token < FORWARDS_MAX && forward->errands[token].node != 0);
    struct errand done = forward->errands[token];
    forward->errands[token] = (struct errand){.next = forward->free_errand};
    forward->free_errand = (uint32_t)token;
    send_answer(forward, done.node, done.id, outcome);
}

/* Checks what a newer or faulty node could send. The proposer has checked the command's body. The leader itself makes
 * the other types. */
static bool is_command(struct bytes command)
{
    const bool is_forwarded = command_traits_of(command_type_of(command)).proposer == PROPOSER_ANY_NODE;
    return command.size <= ENTRY_SIZE_MAX && command_header_is_known(command) && is_forwarded;
}

/* Answers an edit as apply would after the earlier edit in the log. The asking node waits until it has applied that
 * one. */
static bool answer_stale(struct forward *forward, struct bytes command, uint64_t token)
{
    uint64_t index = consensus_find_edit(forward->config.consensus, command);
    if (index != 0)
        on_errand_done(
            forward, token,
            &(struct outcome){.status = STATUS_OK, .message = "", .result = {.status = STATUS_STALE, .index = index}});
    return index != 0;
}

static enum status do_propose(struct forward *forward, struct reader *r, uint64_t token, struct error *err)
{
    uint8_t class = take_u8(r);
    struct bytes command = take_blob(r);
    if (!reader_done(r) || class > PROPOSE_REPORT || !is_command(command))
        return error_set(err, STATUS_MALFORMED, "a forwarded write is damaged");
    if (answer_stale(forward, command, token))
        return STATUS_OK;
    return forward_propose(forward, (enum proposal_class) class, command,
                           (struct waiter){on_errand_done, forward, token}, err);
}

static enum status do_ask(struct forward *forward, uint8_t kind, struct reader *r, uint64_t token, struct error *err)
{
    char name[NODE_NAME_MAX + 1], address[NODE_ADDRESS_MAX + 1];
    uint64_t id = take_u64(r);
    take_string(r, name, sizeof name);
    take_string(r, address, sizeof address);
    struct requester requester = {.node = ""};
    if (r->at < r->end)
        requester = take_requester(r);
    if (!reader_done(r) || (kind == REQUEST_JOIN && id == 0) || (kind != REQUEST_TRANSFER && name[0] == '\0'))
        return error_set(err, STATUS_MALFORMED, "a forwarded request is damaged");
    return forward->config.ops.ask(forward->config.ops.arg,
                                   &(struct member_request){(enum request_kind)kind, id, name, address, &requester},
                                   (struct waiter){on_errand_done, forward, token}, err);
}

/* A request is never passed on: a node that does not lead refuses it. */
bool forward_requested(struct forward *forward, const struct hello *remote, struct bytes payload, struct error *err)
{
    struct reader r = reader_of(payload.data, payload.size);
    uint64_t id = take_u64(&r);
    uint8_t kind = take_u8(&r);
    enum status status = STATUS_OK;
    uint32_t place = forward->free_errand;
    if (r.failed)
        return malformed(err, "a request is incomplete");
    if (!standing(forward)->is_leader) {
        refuse_request(forward, remote->node, id, STATUS_NO_LEADER,
                       "the leader has just changed; try again in a second");
        return true;
    }
    if (place == NONE) {
        refuse_request(forward, remote->node, id, STATUS_OVERLOADED, "the leader is overloaded; try again in a second");
        return true;
    }
    forward->free_errand = forward->errands[place].next;
    forward->errands[place] = (struct errand){.node = remote->node, .id = id, .next = NONE};
    if (kind == REQUEST_PROPOSE)
        status = do_propose(forward, &r, place, err);
    else if (kind <= REQUEST_TRANSFER)
        status = do_ask(forward, kind, &r, place, err);
    else
        status = error_set(err, STATUS_NOT_IMPLEMENTED,
                           "the leader runs an older version that does not support this request");
    if (status == STATUS_OK)
        return true;
    forward->errands[place] = (struct errand){.next = forward->free_errand};
    forward->free_errand = place;
    refuse_request(forward, remote->node, id, status, err->message);
    return status != STATUS_MALFORMED;
}

/* --- requests and output --- */

bool forward_receive(struct forward *forward, const struct hello *remote, enum cluster_frame type, struct bytes payload,
                     struct error *err)
{
    switch (type) {
    case FRAME_REQUEST:
        return forward_requested(forward, remote, payload, err);
    case FRAME_ANSWER:
        return forward_answered(forward, remote, payload, err);
    case FRAME_OUTPUT_WANTED:
        return outputs_requested(forward, remote, payload, err);
    case FRAME_PASSED:
        return outputs_passed(forward, remote, payload, err);
    default:
        return outputs_answered(forward, remote, payload, err);
    }
}

bool forward_look(struct forward *forward, uint64_t now_ns)
{
    bool waits = forward_expire(forward, now_ns);
    return outputs_expire(forward, now_ns) || waits;
}
