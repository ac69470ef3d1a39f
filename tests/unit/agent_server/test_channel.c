/* The acceptor and the channels, over a Unix socket in a temporary folder. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "node/agent_server/channel.h"
#include "node/agent_server/listen.h"

#define OK(call) assert_int_equal(call, STATUS_OK)
static struct error err;

static struct {
    char folder[32];
    struct sockaddr_un name;
    int listener, client;
    sem_t woken;
    struct acceptor *acceptor;
    struct channels channels;
    struct channel *channel;
    struct protocol_session *session; /* of the client */
    unsigned beats, bad, closed;
} t;

static void wake(void *arg)
{
    (void)sem_post(arg);
}

static void on_received(void *arg, struct channel *channel, const struct protocol_message *message)
{
    channel->owner = arg;
    t.channel = channel;
    t.beats += message != NULL;
    t.bad += message == NULL;
}

static void on_drained(void *arg, struct channel *channel)
{
    (void)arg, (void)channel;
}

static void on_closed(void *arg, struct channel *channel)
{
    (void)arg, (void)channel;
    t.closed++;
}

static int dial(void)
{
    int fd = socket(AF_UNIX, SOCK_STREAM, 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&t.name, sizeof t.name), 0);
    return fd;
}

static void client_send(enum protocol_type type, const void *body, size_t size_max)
{
    struct buffer plain, wire;
    buffer_init(&plain, 1 << 20);
    buffer_init(&wire, 1 << 20);
    protocol_encode(type, body, &plain);
    OK(protocol_session_send(t.session, (struct bytes){plain.data, plain.size < size_max ? plain.size : size_max},
                             &wire, &err));
    assert_int_equal(write(t.client, wire.data, wire.size), wire.size);
    buffer_deinit(&plain);
    buffer_deinit(&wire);
}

static void shake_hands(void)
{
    char data[4096];
    struct buffer plain, wire;
    struct protocol_keypair key;
    struct protocol_context *context;
    bool has_ended;
    buffer_init(&plain, sizeof data);
    buffer_init(&wire, sizeof data);
    OK(protocol_keypair_generate(&key, &err));
    OK(protocol_context_new_client(&key, NULL, &context, &err));
    OK(protocol_session_new(context, NULL, &t.session, &err));
    protocol_context_free(context);
    t.client = dial();
    for (ssize_t size = 0;; size = read(t.client, data, sizeof data), assert_true(size > 0)) {
        OK(protocol_session_receive(t.session, (struct bytes){data, (size_t)size}, &plain, &wire, &has_ended, &err));
        assert_int_equal(write(t.client, wire.data, wire.size), wire.size);
        buffer_clear(&wire);
        if (protocol_session_is_ready(t.session))
            break;
    }
    buffer_deinit(&wire);
    buffer_deinit(&plain);
}

static void open_channel(void)
{
    struct arrival arrival;
    shake_hands();
    client_send(PROTOCOL_BEAT, &(struct protocol_beat){1, 0, 0, 0}, SIZE_MAX);
    while (!acceptor_take(t.acceptor, &arrival))
        (void)sem_wait(&t.woken);
    assert_true(arrival.is_privileged);
    channel_open(&t.channels, &arrival, 0);
    assert_int_equal(t.beats, 1);
}

static void serve(int64_t now_ms)
{
    channels_resume(&t.channels, now_ms);
    channels_read(&t.channels, now_ms, turn_slice_begin());
    channels_flush(&t.channels, turn_slice_begin());
}

static int set_up(void **state)
{
    struct protocol_keypair key;
    struct protocol_context *context;
    (void)state;
    memset(&t, 0, sizeof t);
    assert_non_null(mkdtemp(strcpy(t.folder, "/tmp/chronos-hub-XXXXXX")));
    t.name.sun_family = AF_UNIX;
    (void)snprintf(t.name.sun_path, sizeof t.name.sun_path, "%s/s", t.folder);
    OK(agent_server_listen_unix(t.name.sun_path, &t.listener, &err));
    (void)sem_init(&t.woken, 0, 0);
    OK(acceptor_start(&(struct acceptor_config){{t.listener, -1}, 2, wake, &t.woken}, &t.acceptor, &err));
    OK(protocol_keypair_generate(&key, &err));
    OK(protocol_context_new_server(&key, 1, &context, &err));
    acceptor_set_context(t.acceptor, context);
    t.channels = (struct channels){
        .epoll_fd = epoll_create1(0), .received = on_received, .drained = on_drained, .closed = on_closed, .arg = &t};
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    if (t.channel != NULL && t.closed == 0)
        channel_close(&t.channels, t.channel);
    channels_flush(&t.channels, turn_slice_begin());
    assert_int_equal(t.channels.all.count + t.channels.unsent, 0);
    acceptor_free(t.acceptor);
    protocol_session_free(t.session);
    return close(t.client) | close(t.listener) | close(t.channels.epoll_fd) | unlink(t.name.sun_path) | rmdir(t.folder);
}

static void silent_connections_make_room(void **state)
{
    int silent[2] = {dial(), dial()};
    (void)state;
    open_channel();
    assert_true(acceptor_failures(t.acceptor) >= 1);
    assert_int_equal(close(silent[0]) | close(silent[1]), 0);
}

static void a_flood_is_paused_and_resumes(void **state)
{
    (void)state;
    open_channel();
    unsigned sent = 1;
    for (; t.channels.paused.count == 0; sent++) {
        assert_true(sent <= CHANNEL_RATE / CHANNEL_MESSAGE_COST);
        client_send(PROTOCOL_BEAT, &(struct protocol_beat){1, 0, 0, 0}, SIZE_MAX);
        serve(0);
    }
    client_send(PROTOCOL_BEAT, &(struct protocol_beat){1, 0, 0, 0}, SIZE_MAX);
    serve(0);
    assert_int_equal(t.beats, sent);
    serve(1000);
    assert_int_equal(t.beats, sent + 1);
    assert_int_equal(t.channel->arrival.input.capacity + t.channel->plain.capacity + t.channel->wire.capacity, 0);
}

static void a_large_frame_is_refused_at_its_header(void **state)
{
    static char large[PROTOCOL_AGENT_FRAME_MAX];
    (void)state;
    open_channel();
    client_send(PROTOCOL_OUTPUT, &(struct protocol_output){.data = {large, sizeof large}}, 100);
    serve(0);
    assert_true(t.bad == 1 && t.closed == 1);
}

static void an_agent_that_does_not_read_is_closed(void **state)
{
    static char large[100000];
    bool was_congested = false;
    (void)state;
    open_channel();
    for (int i = 0; t.closed == 0; i++) {
        assert_true(i < 1000 && t.channels.unsent <= CHANNEL_UNSENT_MAX);
        was_congested = channel_is_congested(t.channel);
        channel_send(&t.channels, t.channel, PROTOCOL_ASSIGN,
                     &(struct protocol_assign){.assignment = {large, sizeof large}});
        serve(0);
    }
    assert_true(was_congested);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(silent_connections_make_room, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_flood_is_paused_and_resumes, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_large_frame_is_refused_at_its_header, set_up, tear_down),
        cmocka_unit_test_setup_teardown(an_agent_that_does_not_read_is_closed, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
