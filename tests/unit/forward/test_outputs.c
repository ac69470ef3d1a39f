/* Output of runs on other nodes: the two messages, asking, and answering. The linker replaces the core and the
 * links. */
#include "replication/forward/forward_internal.h"

#include <stdio.h>
#include <stdlib.h>

#include "../base/check.h"
#include "../consensus/fake.h"
#include "lib/base/codec.h"
#include "replication/forward/output_message.h"

enum { SELF = 1, OTHER = 2, THIRD = 3 };

static struct {
    struct raft_conf conf;
    bool is_down;
    uint32_t sent;
    uint64_t to;
    enum cluster_frame type;
    struct buffer payload; /* of the newest frame */
} world;

bool __wrap_consensus_send_frame(struct consensus *consensus, uint64_t node, enum transport_channel channel,
                                 enum cluster_frame type, struct bytes payload);
uint64_t __wrap_consensus_deadline_ns(struct consensus *consensus);

static void fill(struct raft_status *ret)
{
    *ret = (struct raft_status){.conf = &world.conf};
}

bool __wrap_consensus_send_frame(struct consensus *consensus, uint64_t node, enum transport_channel channel,
                                 enum cluster_frame type, struct bytes payload)
{
    (void)consensus;
    assert_int_equal(channel, CHANNEL_BULK);
    if (world.is_down)
        return false;
    world.sent++;
    world.to = node;
    world.type = type;
    buffer_clear(&world.payload);
    buffer_append(&world.payload, payload.data, payload.size);
    return true;
}

uint64_t __wrap_consensus_deadline_ns(struct consensus *consensus)
{
    (void)consensus;
    return 1000;
}

static struct {
    uint32_t calls;
    uint64_t token;
    enum status status;
    uint64_t total;
    bool is_complete;
    char piece[64], message[512];
} outcome;

static void on_done(void *arg, uint64_t token, const struct outcome *result)
{
    assert_ptr_equal(arg, &outcome);
    outcome.calls++;
    outcome.token = token;
    outcome.status = result->status;
    (void)snprintf(outcome.message, sizeof outcome.message, "%s", result->message);
    if (result->status != STATUS_OK)
        return;
    outcome.total = result->output->total;
    outcome.is_complete = result->output->is_complete;
    assert_true(result->output->piece.size < sizeof outcome.piece);
    (void)snprintf(outcome.piece, sizeof outcome.piece, "%.*s", (int)result->output->piece.size,
                   (const char *)result->output->piece.data);
}

static int begin(void **state)
{
    struct forward *forward = calloc(1, sizeof *forward);
    assert_non_null(forward);
    memset(&world, 0, sizeof world);
    memset(&outcome, 0, sizeof outcome);
    buffer_init(&world.payload, TRANSPORT_FRAME_MAX);
    world.conf = (struct raft_conf){.count = 3};
    for (uint8_t i = 0; i < 3; i++) {
        world.conf.members[i] = (struct raft_member){.id = i + 1u, .role = RAFT_VOTER};
        (void)snprintf(world.conf.members[i].name, sizeof world.conf.members[i].name, "n%u", i + 1u);
    }
    forward->config = (struct forward_config){.consensus = fake_consensus(0), .node = SELF};
    NOW(&forward->config)->has_links = true;
    *state = forward;
    return 0;
}

static int end(void **state)
{
    free(*state);
    buffer_deinit(&world.payload);
    return 0;
}

static const struct output_range range = {.execution = {{1, 2, 3}}, .attempt = 2, .offset = 100, .size_max = 50};

static enum status ask(struct forward *forward, const char *node, uint64_t token, struct error *err)
{
    return forward_read_output(forward, node, &range, (struct waiter){on_done, &outcome, token}, err);
}

static struct output_request sent_request(void)
{
    struct output_request request;
    struct error err;
    assert_int_equal(world.type, FRAME_OUTPUT_WANTED);
    assert_int_equal(output_request_decode(buffer_bytes(&world.payload), &request, &err), STATUS_OK);
    return request;
}

static bool deliver(struct forward *forward, uint64_t from, const struct output_answer *answer)
{
    struct hello remote = {.node = from};
    struct buffer encoded;
    struct error err;
    buffer_init(&encoded, TRANSPORT_FRAME_MAX);
    output_answer_encode(answer, &encoded);
    assert_int_equal(encoded.failed, STATUS_OK);
    bool is_sound = outputs_answered(forward, &remote, buffer_bytes(&encoded), &err);
    buffer_deinit(&encoded);
    return is_sound;
}

static struct output_answer answer_of(uint64_t id, const char *piece, uint64_t total)
{
    return (struct output_answer){.id = id,
                                  .status = STATUS_OK,
                                  .output = {.piece = {piece, strlen(piece)}, .total = total, .is_complete = true}};
}

/* --- asking --- */

static void asked_and_answered(void **state)
{
    struct forward *forward = *state;
    struct error err;
    assert_int_equal(ask(forward, "n2", 7, &err), STATUS_OK);
    assert_int_equal(world.to, OTHER);
    struct output_request request = sent_request();
    assert_memory_equal(&request.range.execution, &range.execution, sizeof range.execution);
    assert_int_equal(request.range.attempt, 2);
    assert_int_equal(request.range.offset, 100);
    assert_int_equal(request.range.size_max, 50);
    assert_int_equal(outcome.calls, 0);
    struct output_answer answer = answer_of(request.id, "hello", 105);
    assert_true(deliver(forward, THIRD, &answer)); /* that node was not asked */
    assert_int_equal(outcome.calls, 0);
    assert_true(deliver(forward, OTHER, &answer));
    assert_int_equal(outcome.calls, 1);
    assert_int_equal(outcome.token, 7);
    assert_int_equal(outcome.status, STATUS_OK);
    assert_string_equal(outcome.piece, "hello");
    assert_int_equal(outcome.total, 105);
    assert_true(outcome.is_complete);
    assert_true(deliver(forward, OTHER, &answer)); /* a second time: too late */
    assert_int_equal(outcome.calls, 1);
    /* the same element: the old answer does not match the new request */
    assert_int_equal(ask(forward, "n2", 8, &err), STATUS_OK);
    assert_true(deliver(forward, OTHER, &answer));
    assert_int_equal(outcome.calls, 1);
}

static void refused_by_the_other(void **state)
{
    struct forward *forward = *state;
    struct error err;
    assert_int_equal(ask(forward, "n2", 7, &err), STATUS_OK);
    struct output_answer answer = {.id = sent_request().id, .status = STATUS_NOT_FOUND, .message = "nothing"};
    assert_true(deliver(forward, OTHER, &answer));
    assert_int_equal(outcome.status, STATUS_NOT_FOUND);
    assert_string_equal(outcome.message, "nothing");
}

static void nobody_to_ask(void **state)
{
    struct forward *forward = *state;
    struct error err;
    assert_int_equal(ask(forward, "n9", 0, &err), STATUS_NOT_FOUND);
    assert_int_equal(ask(forward, "n1", 0, &err), STATUS_NOT_FOUND); /* the node itself */
    world.is_down = true;
    assert_int_equal(ask(forward, "n3", 0, &err), STATUS_OUTPUT_UNAVAILABLE);
    assert_non_null(strstr(err.message, "\"n3\""));
    world.is_down = false;
    NOW(&forward->config)->is_stopping = true;
    assert_int_equal(ask(forward, "n3", 0, &err), STATUS_SHUTTING_DOWN);
    NOW(&forward->config)->is_stopping = false;
    NOW(&forward->config)->has_links = false;
    assert_int_equal(ask(forward, "n3", 0, &err), STATUS_NOT_FOUND);
    assert_int_equal(world.sent, 0);
    assert_int_equal(outcome.calls, 0);
}

static void no_more_than_there_are_places(void **state)
{
    struct forward *forward = *state;
    struct error err;
    for (uint32_t i = 0; i < OUTPUT_REQUESTS_MAX; i++)
        assert_int_equal(ask(forward, "n2", i, &err), STATUS_OK);
    assert_int_equal(ask(forward, "n2", 0, &err), STATUS_BUSY);
    assert_true(outputs_expire(forward, 999));
    assert_int_equal(outcome.calls, 0);
    assert_false(outputs_expire(forward, 1000));
    assert_int_equal(outcome.calls, OUTPUT_REQUESTS_MAX);
    assert_int_equal(outcome.status, STATUS_OUTPUT_UNAVAILABLE);
    assert_non_null(strstr(outcome.message, "\"n2\", which did not answer in time"));
    assert_int_equal(ask(forward, "n2", 0, &err), STATUS_OK);
}

static void links_that_go_down(void **state)
{
    struct forward *forward = *state;
    struct error err;
    assert_int_equal(ask(forward, "n2", 7, &err), STATUS_OK);
    forward_bulk_lost(forward, THIRD);
    assert_int_equal(outcome.calls, 0);
    forward_bulk_lost(forward, OTHER);
    assert_int_equal(outcome.calls, 1);
    assert_int_equal(outcome.status, STATUS_OUTPUT_UNAVAILABLE);
    assert_int_equal(ask(forward, "n3", 8, &err), STATUS_OK);
    outputs_abandon(forward);
    assert_int_equal(outcome.calls, 2);
    assert_int_equal(outcome.status, STATUS_SHUTTING_DOWN);
}

static void answers_that_make_no_sense(void **state)
{
    static const char fifty_one[] = "123456789 123456789 123456789 123456789 123456789 1";
    struct forward *forward = *state;
    struct error err;
    assert_int_equal(ask(forward, "n2", 7, &err), STATUS_OK);
    uint64_t id = sent_request().id;
    struct output_answer behind_the_end = answer_of(id, "hello", 104), too_much = answer_of(id, fifty_one, 1000);
    struct output_answer more_than_all = answer_of(id, "hello", 4);
    assert_false(deliver(forward, OTHER, &behind_the_end));
    assert_false(deliver(forward, OTHER, &too_much));
    assert_false(deliver(forward, OTHER, &more_than_all));
    struct output_answer nothing_more = answer_of(id, "", 20); /* the output is shorter than the request assumed */
    assert_int_equal(outcome.calls, 0);
    assert_true(deliver(forward, OTHER, &nothing_more));
    assert_int_equal(outcome.calls, 1);
}

/* --- answering --- */

static enum status read_some(void *arg, const struct output_range *wanted, struct buffer *out, uint64_t *ret_total,
                             bool *ret_is_complete, struct error *err)
{
    static const char zeroes[OUTPUT_PIECE_MAX];
    if (wanted->attempt != 2)
        return error_set(err, STATUS_NOT_FOUND, "no such attempt");
    buffer_append(out, zeroes, wanted->size_max);
    *ret_total = *(const uint64_t *)arg;
    *ret_is_complete = false;
    return out->failed;
}

static struct output_answer serve(struct forward *forward, const struct output_request *request)
{
    struct hello remote = {.node = THIRD};
    struct output_answer answer;
    struct buffer encoded;
    struct error err;
    buffer_init(&encoded, 4096);
    output_request_encode(request, &encoded);
    assert_true(outputs_requested(forward, &remote, buffer_bytes(&encoded), &err));
    buffer_deinit(&encoded);
    assert_int_equal(world.to, THIRD);
    assert_int_equal(world.type, FRAME_OUTPUT);
    assert_int_equal(output_answer_decode(buffer_bytes(&world.payload), &answer, &err), STATUS_OK);
    return answer;
}

static void served(void **state)
{
    struct forward *forward = *state;
    uint64_t total = OUTPUT_PIECE_MAX + 1;
    struct output_request request = {.id = 42, .range = {.attempt = 2, .size_max = OUTPUT_PIECE_MAX}};
    assert_int_equal(serve(forward, &request).status, STATUS_NOT_FOUND); /* the node keeps no output */
    forward_attach_output(forward, read_some, &total);
    struct output_answer answer = serve(forward, &request);
    assert_int_equal(answer.status, STATUS_OK);
    assert_int_equal(answer.id, 42);
    assert_int_equal(answer.output.piece.size, OUTPUT_PIECE_MAX);
    assert_int_equal(answer.output.total, total);
    assert_false(answer.output.is_complete);
    request.range.attempt = 1;
    answer = serve(forward, &request);
    assert_int_equal(answer.status, STATUS_NOT_FOUND);
    assert_string_equal(answer.message, "no such attempt");
}

static void damaged_ones(void **state)
{
    struct forward *forward = *state;
    struct hello remote = {.node = OTHER};
    struct error err;
    struct buffer encoded;
    struct output_request request = {.id = 42, .range = {.attempt = 2, .size_max = OUTPUT_PIECE_MAX}};
    struct output_answer answer = answer_of(1, "hello", 5);
    buffer_init(&encoded, 4096);
    output_request_encode(&request, &encoded);
    for (size_t size = 0; size < encoded.size; size++)
        assert_false(outputs_requested(forward, &remote, (struct bytes){encoded.data, size}, &err));
    buffer_clear(&encoded);
    output_answer_encode(&answer, &encoded);
    for (size_t size = 0; size < encoded.size; size++)
        assert_false(outputs_answered(forward, &remote, (struct bytes){encoded.data, size}, &err));
    buffer_append(&encoded, "", 1);
    assert_false(outputs_answered(forward, &remote, buffer_bytes(&encoded), &err));
    buffer_deinit(&encoded);
    assert_int_equal(world.sent, 0);
}

/* --- each field --- */

static bool takes_request(struct output_request request)
{
    struct buffer encoded;
    struct error err;
    buffer_init(&encoded, 4096);
    output_request_encode(&request, &encoded);
    enum status status = output_request_decode(buffer_bytes(&encoded), &request, &err);
    buffer_deinit(&encoded);
    return status == STATUS_OK;
}

static void limits_of_requests(void **state)
{
    (void)state;
    const struct output_request good = {.range = {.attempt = 1, .offset = INT64_MAX, .size_max = OUTPUT_PIECE_MAX}};
    struct output_request bad[] = {good, good, good, good};
    assert_true(takes_request(good));
    bad[0].range.attempt = 0;
    bad[1].range.offset++;
    bad[2].range.size_max++;
    bad[3].range.size_max = 0;
    for (size_t i = 0; i < COUNT_OF(bad); i++)
        assert_false(takes_request(bad[i]));
}

static enum status take_answer(const struct output_answer *answer)
{
    struct output_answer taken;
    struct buffer encoded;
    struct error err;
    buffer_init(&encoded, TRANSPORT_FRAME_MAX);
    output_answer_encode(answer, &encoded);
    enum status status = output_answer_decode(buffer_bytes(&encoded), &taken, &err);
    buffer_deinit(&encoded);
    return status;
}

static void limits_of_answers(void **state)
{
    (void)state;
    static const char zeroes[OUTPUT_PIECE_MAX + 1];
    struct output_answer answer = {.output = {.piece = {zeroes, OUTPUT_PIECE_MAX}, .total = INT64_MAX}};
    assert_int_equal(take_answer(&answer), STATUS_OK);
    answer.output.piece.size++;
    assert_int_equal(take_answer(&answer), STATUS_MALFORMED);
    answer.output.piece.size = 0;
    answer.output.total++;
    assert_int_equal(take_answer(&answer), STATUS_MALFORMED);
    answer = (struct output_answer){.message = "all is well"};
    assert_int_equal(take_answer(&answer), STATUS_MALFORMED);
    answer.status = STATUS_IO;
    assert_int_equal(take_answer(&answer), STATUS_OK);
    answer.output.is_complete = true;
    assert_int_equal(take_answer(&answer), STATUS_MALFORMED);
    answer.output = (struct output_part){.total = 1};
    assert_int_equal(take_answer(&answer), STATUS_MALFORMED);
    answer = (struct output_answer){.status = STATUS_COUNT};
    assert_int_equal(take_answer(&answer), STATUS_MALFORMED);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, begin, end)
    const struct CMUnitTest tests[] = {
        TEST(asked_and_answered),
        TEST(refused_by_the_other),
        TEST(nobody_to_ask),
        TEST(no_more_than_there_are_places),
        TEST(links_that_go_down),
        TEST(answers_that_make_no_sense),
        TEST(served),
        TEST(damaged_ones),
        TEST(limits_of_requests),
        TEST(limits_of_answers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
