#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "exec/agent_protocol/message.h"
#include "exec/agent_protocol/session.h"
#include "lib/base/codec.h"
#include "lib/transport/frame.h"

#define OK(call) assert_int_equal(call, STATUS_OK)
static struct error err;

/* --- messages --- */

static enum status decode(const struct buffer *frame, struct protocol_message *ret)
{
    size_t size;
    enum status status = protocol_decode(buffer_bytes(frame), PROTOCOL_AGENT_FRAME_MAX, ret, &size, &err);
    assert_true(status != STATUS_OK || size == frame->size);
    return status;
}

static void random_report(struct random *r, struct protocol_report *ret)
{
    static const char text[] = "any\0bytes\n\xff";
    *ret = (struct protocol_report){.stream_bytes = random_next(r) >> random_below(r, 64),
                                    .report = {.attempt = (uint32_t)random_next(r),
                                               .kind = (enum report_kind)(1 + random_below(r, 3)),
                                               .started_ms = (int64_t)(random_next(r) >> 13),
                                               .exit_code = (int32_t)random_below(r, 3) - 1,
                                               .retry = (uint8_t)random_below(r, 3),
                                               .output_truncated = random_below(r, 2) == 0,
                                               .output_tail = {text, random_below(r, sizeof text)}}};
    ret->report.execution.bytes[random_below(r, 16)] = (uint8_t)random_next(r);
}

static void reports_survive_and_no_prefix_is_a_message(void **state)
{
    struct random r;
    struct protocol_report sent;
    struct protocol_message got;
    struct buffer frame;
    (void)state;
    buffer_init(&frame, 4096);
    for (uint64_t seed = 1; seed <= 500; seed++) {
        size_t size;
        random_seed(&r, seed);
        random_report(&r, &sent);
        buffer_clear(&frame);
        protocol_encode(PROTOCOL_REPORT, &sent, &frame);
        OK(decode(&frame, &got));
        const struct run_report *a = &sent.report, *b = &got.report.report;
        assert_true(got.type == PROTOCOL_REPORT && got.report.stream_bytes == sent.stream_bytes);
        assert_true(id_compare(&a->execution, &b->execution) == 0 && a->attempt == b->attempt && a->kind == b->kind);
        assert_true(a->started_ms == b->started_ms && a->exit_code == b->exit_code && a->retry == b->retry);
        assert_true(a->output_truncated == b->output_truncated && a->output_tail.size == b->output_tail.size);
        OK(protocol_decode((struct bytes){frame.data, random_below(&r, frame.size)}, 4096, &got, &size, &err));
        assert_int_equal(size, 0);
    }
    buffer_deinit(&frame);
}

static enum status decode_field(uint8_t type, uint8_t tag, const char *value, struct protocol_message *ret)
{
    struct buffer frame;
    buffer_init(&frame, 4096);
    size_t begun = frame_begin(&frame, type, 0);
    put_u8(&frame, tag);
    put_string(&frame, value);
    frame_end(&frame, begun);
    enum status status = decode(&frame, ret);
    buffer_deinit(&frame);
    return status;
}

static void newer_fields_and_types_are_skipped(void **state)
{
    struct protocol_message got;
    (void)state;
    OK(decode_field(PROTOCOL_BEAT, 200, "new", &got));
    assert_int_equal(got.type, PROTOCOL_BEAT);
    OK(decode_field(200, 1, "new", &got));
    assert_int_equal(got.type, PROTOCOL_UNKNOWN);
}

static void wrong_values_are_refused(void **state)
{
    struct protocol_message got;
    (void)state;
    OK(decode_field(PROTOCOL_FACTS, 1, "Debi\xc3\xa4n", &got));
    assert_string_equal(got.facts.system, "Debi\xc3\xa4n");
    assert_int_equal(decode_field(PROTOCOL_FACTS, 1, "\x1b[2J", &got), STATUS_MALFORMED);
    assert_int_equal(decode_field(PROTOCOL_FACTS, 1, "\xc2\x9b", &got), STATUS_MALFORMED);
    assert_int_equal(decode_field(PROTOCOL_FACTS, 1, "\xc2", &got), STATUS_MALFORMED);
    assert_int_equal(decode_field(PROTOCOL_FACTS, 6, "\x02", &got), STATUS_MALFORMED);
    assert_int_equal(decode_field(PROTOCOL_BEAT, 1, "short", &got), STATUS_MALFORMED);
    assert_int_equal(decode_field(PROTOCOL_BEAT, 1, "\x7f\x7f\x7f\x7f\x7f\x7f\x7f\x7f", &got), STATUS_MALFORMED);
    assert_int_equal(decode_field(PROTOCOL_HELLO, 8, "no list", &got), STATUS_MALFORMED);
    assert_int_equal(decode_field(PROTOCOL_WELCOME, 5, "no-port", &got), STATUS_MALFORMED);
    assert_int_equal(decode_field(PROTOCOL_COPY, 8, "no stage", &got), STATUS_MALFORMED);
    assert_int_equal(decode_field(PROTOCOL_RANGE, 5, "\x01\x01\x01\x01\x01\x01\x01\x01", &got), STATUS_MALFORMED);
    assert_int_equal(decode_field(PROTOCOL_INVENTORY, 3, "\x01\x01\x01\x01", &got), STATUS_MALFORMED);
}

static void a_token_survives_and_each_change_is_noticed(void **state)
{
    struct protocol_token token = {.pin = {1, 2}, .secret = {3}, .addresses = "10.0.0.1:7100,[::1]:1,a.example:2"},
                          got = {0};
    char text[PROTOCOL_TOKEN_TEXT_SIZE];
    (void)state;
    protocol_token_format(&token, text);
    size_t size = strlen(text);
    text[size] = '\n';
    OK(protocol_token_parse((struct bytes){text, size + 1}, &got, &err));
    assert_memory_equal(&token, &got, sizeof token);
    for (size_t i = 0; i < size; i++) {
        char kept = text[i];
        assert_int_equal(protocol_token_parse((struct bytes){text, i}, &got, &err), STATUS_MALFORMED);
        text[i] = kept == 'A' ? 'B' : 'A';
        assert_int_equal(protocol_token_parse((struct bytes){text, size}, &got, &err), STATUS_MALFORMED);
        text[i] = kept;
    }
}

/* --- sessions --- */

static struct protocol_keypair cluster[2], agent;

/* Connects an agent that pins `trusted` to a node with these keys, in pieces of random size. *session is the agent's
 * earlier session, and then its new one. */
static enum status connect_to(const struct protocol_keypair *keys, uint32_t count,
                              const struct protocol_keypair *trusted, struct protocol_session **session)
{
    struct protocol_context *contexts[2];
    struct protocol_session *ends[2];
    struct buffer wire[2], plain; /* what each end has sent */
    struct random r;
    uint8_t pin[PROTOCOL_DIGEST_SIZE];
    bool has_ended, has_sent = false;
    random_seed(&r, count);
    protocol_digest(trusted->public_key, PROTOCOL_KEY_SIZE, pin);
    OK(protocol_context_new_client(&agent, pin, &contexts[0], &err));
    OK(protocol_context_new_server(keys, count, &contexts[1], &err));
    buffer_init(&plain, 64);
    for (int i = 0; i < 2; i++) {
        OK(protocol_session_new(contexts[i], i == 0 ? *session : NULL, &ends[i], &err));
        protocol_context_free(contexts[i]);
        buffer_init(&wire[i], 8192);
    }
    enum status status = protocol_session_receive(ends[0], (struct bytes){0}, &plain, &wire[0], &has_ended, &err);
    while (status == STATUS_OK && wire[0].size + wire[1].size > 0) {
        int from = wire[0].size == 0;
        size_t size = 1 + random_below(&r, wire[from].size);
        status = protocol_session_receive(ends[!from], (struct bytes){wire[from].data, size}, &plain, &wire[!from],
                                          &has_ended, &err);
        buffer_consume(&wire[from], size);
        if (protocol_session_is_ready(ends[0]) && !has_sent) {
            OK(protocol_session_send(ends[0], (struct bytes){"hello", 5}, &wire[0], &err));
            has_sent = true;
        }
    }
    if (status == STATUS_OK) {
        assert_string_equal(plain.data, "hello");
        assert_memory_equal(protocol_session_peer(ends[1]), agent.public_key, PROTOCOL_KEY_SIZE);
    }
    protocol_session_free(*session);
    protocol_session_free(ends[1]);
    buffer_deinit(&wire[0]);
    buffer_deinit(&wire[1]);
    buffer_deinit(&plain);
    *session = ends[0];
    return status;
}

static void a_session_resumes_on_another_node(void **state)
{
    struct protocol_session *session = NULL;
    (void)state;
    for (int i = 0; i < 3; i++) {
        OK(connect_to(cluster, 1, &cluster[0], &session));
        assert_int_equal(protocol_session_is_resumed(session), i > 0);
    }
    protocol_session_free(session);
}

static void an_agent_needs_the_key_that_it_pins(void **state)
{
    struct protocol_session *session = NULL;
    (void)state;
    OK(connect_to(cluster, 2, &cluster[1], &session)); /* it was away during a rotation */
    OK(connect_to(&cluster[1], 1, &cluster[1], &session));
    /* It has learnt the new pin; its ticket must not get it to the holder of the old key. */
    assert_int_equal(connect_to(&cluster[1], 1, &cluster[0], &session), STATUS_FORBIDDEN);
    struct protocol_keypair forged = cluster[1];
    memcpy(forged.public_key, cluster[0].public_key, PROTOCOL_KEY_SIZE);
    assert_int_equal(connect_to(&forged, 1, &cluster[0], &session), STATUS_FORBIDDEN);
    protocol_session_free(session);
}

static void an_agent_cannot_claim_another_key(void **state)
{
    struct protocol_session *session = NULL;
    (void)state;
    OK(connect_to(cluster, 1, &cluster[0], &session));
    memcpy(agent.public_key, cluster[1].public_key, PROTOCOL_KEY_SIZE);
    assert_int_equal(connect_to(cluster, 1, &cluster[0], &session), STATUS_UNAUTHENTICATED); /* resumed */
    protocol_session_free(session);
}

static int make_keys(void **state)
{
    (void)state;
    return protocol_keypair_generate(&cluster[0], &err) != STATUS_OK ||
           protocol_keypair_generate(&cluster[1], &err) != STATUS_OK ||
           protocol_keypair_generate(&agent, &err) != STATUS_OK;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reports_survive_and_no_prefix_is_a_message),
        cmocka_unit_test(newer_fields_and_types_are_skipped),
        cmocka_unit_test(wrong_values_are_refused),
        cmocka_unit_test(a_token_survives_and_each_change_is_noticed),
        cmocka_unit_test_setup(a_session_resumes_on_another_node, make_keys),
        cmocka_unit_test_setup(an_agent_needs_the_key_that_it_pins, make_keys),
        cmocka_unit_test_setup(an_agent_cannot_claim_another_key, make_keys),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
