#include "node/agent_server/acceptor.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "exec/agent_protocol/message.h"
#include "lib/base/clock.h"
#include "lib/base/system_clock.h"
#include "lib/base/time_order.h"
#include "lib/transport/frame.h"
#include "state/hosts/local.h"

enum {
    PATIENCE_MS = 10 * 1000,
    CROWDED_PATIENCE_MS = 1000, /* for each step of a handshake while all places are taken */
    STEPS_MAX = 3,              /* answers of the node in one handshake */
    LATE_MS = 1000,             /* a caller that has waited so long in the kernel shows that the thread is behind */
    LATE_FULL_MAX = 100,        /* full handshakes of such callers in a second */
    LOOK_MS = 100,
    LOOP_PATIENCE_MS = 3000, /* for the loop to take an arrival; after that it counts as hung */
    READ_SIZE = 16 * 1024,
    RECEIVED_MAX = PROTOCOL_HELLO_MAX + 8 * 1024, /* from one connection, with the handshake */
    FIRST_PENDING = 1 + ACCEPTOR_LISTENERS_MAX,
};

struct pending {
    struct arrival arrival;
    int64_t accepted_ms;
    int64_t step_ms; /* since when it is the caller's turn; single bytes do not change it */
    uint32_t steps;
    size_t received;
    bool is_late, is_tcp;
};

struct acceptor {
    struct acceptor_config config;
    pthread_t thread;
    int event_fd;
    atomic_bool is_stopping, wants_context;
    atomic_uint_least64_t failures;

    pthread_mutex_t mutex; /* for the next members */
    struct protocol_context *context;
    struct arrival ready[ACCEPTOR_PENDING_MAX]; /* a ring */
    uint32_t first_ready, ready_count;
    int64_t untaken_ms; /* how long arrivals have waited since the loop last looked for one */

    /* The thread's own: */
    struct pending pending[ACCEPTOR_PENDING_MAX];
    uint32_t pending_count;
    bool has_unseen;       /* connections that were not polled yet */
    int64_t rest_until_ms; /* after accept() has failed, such as without descriptors */
    int64_t late_second;
    uint32_t late_full; /* in that second */
    struct pollfd polled[FIRST_PENDING + ACCEPTOR_PENDING_MAX];
};

static void arrival_close(struct arrival *arrival)
{
    (void)close(arrival->fd); /* the agent calls again */
    protocol_session_free(arrival->session);
    buffer_deinit(&arrival->input);
}

static void describe_peer(struct arrival *arrival, const struct sockaddr_storage *name, socklen_t size)
{
    struct ucred peer;
    socklen_t peer_size = sizeof peer;
    if (name->ss_family != AF_UNIX) {
        (void)getnameinfo((const struct sockaddr *)name, size, arrival->peer, sizeof arrival->peer, NULL, 0,
                          NI_NUMERICHOST);             /* otherwise the text stays empty */
        if (strncmp(arrival->peer, "::ffff:", 7) == 0) /* a caller with IPv4 at [::] */
            memmove(arrival->peer, arrival->peer + 7, strlen(arrival->peer + 7) + 1);
        return;
    }
    strcpy(arrival->peer, HOST_LOCAL_ADDRESS);
    arrival->is_privileged = getsockopt(arrival->fd, SOL_SOCKET, SO_PEERCRED, &peer, &peer_size) == 0 &&
                             (peer.uid == 0 || peer.uid == geteuid());
}

/* The wait in the kernel counts, so a queue of any length loses its idle callers within one patience. */
static int64_t queued_ms(int fd)
{
    struct tcp_info info = {0};
    socklen_t size = sizeof info;
    return getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size) == 0 ? info.tcpi_last_data_sent : 0;
}

static bool accept_one(struct acceptor *a, int listener)
{
    struct error ignored; /* no memory: the agent calls again */
    struct sockaddr_storage name = {0};
    socklen_t size = sizeof name;
    struct pending pending = {.accepted_ms = clock_monotonic_ms()};
    pending.arrival.fd = accept4(listener, (struct sockaddr *)&name, &size, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (pending.arrival.fd < 0) {
        if (errno != EAGAIN && errno != ECONNABORTED)
            a->rest_until_ms = clock_monotonic_ms() + LOOK_MS;
        return false;
    }
    pending.step_ms = pending.accepted_ms - queued_ms(pending.arrival.fd);
    pending.is_late = pending.accepted_ms - pending.step_ms >= LATE_MS;
    pending.is_tcp = name.ss_family != AF_UNIX;
    a->has_unseen = true;
    describe_peer(&pending.arrival, &name, size);
    buffer_init(&pending.arrival.input, FRAME_HEADER_SIZE + PROTOCOL_AGENT_FRAME_MAX + 2 * READ_SIZE);
    (void)pthread_mutex_lock(&a->mutex);
    enum status status = protocol_session_new(a->context, NULL, &pending.arrival.session, &ignored);
    (void)pthread_mutex_unlock(&a->mutex);
    if (status == STATUS_OK)
        a->pending[a->pending_count++] = pending;
    else
        arrival_close(&pending.arrival);
    return true;
}

/* A method of HTTP begins with a capital letter, and a handshake of TLS with the byte 22. */
static bool begins_like_http(const struct pending *pending)
{
    char first;
    return pending->is_tcp && pending->received == 0 && recv(pending->arrival.fd, &first, 1, MSG_PEEK) == 1 &&
           first >= 'A' && first <= 'Z';
}

static enum frame_found advance(struct pending *pending)
{
    char data[READ_SIZE];
    struct arrival *arrival = &pending->arrival;
    struct buffer wire;
    struct error err;
    struct frame frame;
    size_t frame_size;
    bool has_ended;
    if (begins_like_http(pending)) {
        protocol_session_free(arrival->session);
        *arrival = (struct arrival){.fd = arrival->fd, .is_download = true}; /* `input` has no memory yet */
        return FRAME_COMPLETE;
    }
    ssize_t size = recv(arrival->fd, data, sizeof data, 0);
    if (size < 0 && (errno == EAGAIN || errno == EINTR))
        return FRAME_PARTIAL;
    if (size <= 0 || (pending->received += (size_t)size) > RECEIVED_MAX)
        return FRAME_BAD;
    buffer_init(&wire, READ_SIZE);
    enum status status = protocol_session_receive(arrival->session, (struct bytes){data, (size_t)size}, &arrival->input,
                                                  &wire, &has_ended, &err);
    /* A handshake is smaller than the buffer of a new socket. */
    bool is_sent = wire.size == 0 || send(arrival->fd, wire.data, wire.size, MSG_NOSIGNAL) == (ssize_t)wire.size;
    if (wire.size > 0 && pending->steps++ < STEPS_MAX)
        pending->step_ms = clock_monotonic_ms();
    buffer_deinit(&wire);
    if (status != STATUS_OK || has_ended || !is_sent)
        return FRAME_BAD;
    return frame_scan(buffer_bytes(&arrival->input), PROTOCOL_HELLO_MAX, &frame, &frame_size, &err);
}

/* While the thread is behind, it turns most full handshakes away, so that the queue stays short for agents that resume
 * a session, as those with a lease do. */
static enum frame_found advance_by_priority(struct acceptor *a, struct pending *pending, int64_t polled_ms)
{
    if (!pending->is_late || pending->steps > 0)
        return advance(pending);
    if (a->late_second != polled_ms / 1000)
        a->late_full = 0;
    a->late_second = polled_ms / 1000;
    if (a->late_full >= LATE_FULL_MAX)
        protocol_session_require_ticket(pending->arrival.session);
    enum frame_found found = advance(pending);
    a->late_full += found != FRAME_BAD && pending->steps > 0 && !protocol_session_is_resumed(pending->arrival.session);
    return found;
}

static void hand_over(struct acceptor *a, const struct arrival *arrival)
{
    (void)pthread_mutex_lock(&a->mutex);
    a->ready[(a->first_ready + a->ready_count++) % ACCEPTOR_PENDING_MAX] = *arrival;
    (void)pthread_mutex_unlock(&a->mutex);
    a->config.wake(a->config.arg);
}

static void serve_pending(struct acceptor *a, int64_t polled_ms)
{
    bool is_crowded = a->pending_count >= a->config.pending_max;
    for (uint32_t i = a->pending_count; i-- > 0;) {
        struct pending *pending = &a->pending[i];
        enum frame_found found =
            a->polled[FIRST_PENDING + i].revents != 0 ? advance_by_priority(a, pending, polled_ms) : FRAME_PARTIAL;
        bool is_expired = polled_ms - pending->accepted_ms > PATIENCE_MS ||
                          (is_crowded && polled_ms - pending->step_ms > CROWDED_PATIENCE_MS);
        if (found == FRAME_PARTIAL && !is_expired)
            continue;
        if (found == FRAME_COMPLETE) {
            hand_over(a, &pending->arrival);
        } else {
            arrival_close(&pending->arrival);
            a->failures++;
        }
        *pending = a->pending[--a->pending_count];
    }
}

static uint32_t free_places(struct acceptor *a, bool *ret_has_context)
{
    (void)pthread_mutex_lock(&a->mutex);
    uint32_t count = a->config.pending_max - a->pending_count - a->ready_count;
    *ret_has_context = a->context != NULL;
    (void)pthread_mutex_unlock(&a->mutex);
    return count;
}

static void serve_listener(struct acceptor *a, int listener)
{
    bool has_context;
    uint32_t places = free_places(a, &has_context);
    if (!has_context) {
        a->wants_context = true;
        a->config.wake(a->config.arg);
        return;
    }
    while (places > 0 && accept_one(a, listener))
        places--;
}

static void wait_for_events(struct acceptor *a)
{
    bool has_context;
    eventfd_t ignored;
    const uint32_t places = free_places(a, &has_context);
    bool is_open = places > 0 && clock_monotonic_ms() >= a->rest_until_ms;
    bool listens = is_open && (has_context || !a->wants_context);
    a->polled[0] = (struct pollfd){.fd = a->event_fd, .events = POLLIN};
    for (int i = 0; i < ACCEPTOR_LISTENERS_MAX; i++)
        a->polled[1 + i] = (struct pollfd){.fd = listens ? a->config.listeners[i] : -1, .events = POLLIN};
    for (uint32_t i = 0; i < a->pending_count; i++)
        a->polled[FIRST_PENDING + i] = (struct pollfd){.fd = a->pending[i].arrival.fd, .events = POLLIN};
    const bool is_idle = is_open && a->pending_count == 0 && places == a->config.pending_max;
    int timeout_ms = a->has_unseen ? 0 : is_idle ? -1 : LOOK_MS;
    (void)clock_poll(a->polled, FIRST_PENDING + a->pending_count, timeout_ms);
    a->has_unseen = false;
    if (a->polled[0].revents != 0)
        (void)eventfd_read(a->event_fd, &ignored);
}

/* Closes the arrivals if the loop hangs, such as in a read from its disk. Their agents then call another node at once,
 * instead of waiting for a welcome. A longer wait than LOOK_MS means that the whole process stood still. */
static void close_untaken(struct acceptor *a, int64_t waited_ms)
{
    (void)pthread_mutex_lock(&a->mutex);
    if (a->ready_count > 0)
        a->untaken_ms += earlier(waited_ms, LOOK_MS);
    for (; a->ready_count > 0 && a->untaken_ms >= LOOP_PATIENCE_MS; a->ready_count--) {
        arrival_close(&a->ready[a->first_ready]);
        a->first_ready = (a->first_ready + 1) % ACCEPTOR_PENDING_MAX;
        a->failures++;
    }
    (void)pthread_mutex_unlock(&a->mutex);
}

static void *run(void *arg)
{
    struct acceptor *a = arg;
    while (!a->is_stopping) {
        const int64_t began_ms = clock_monotonic_ms();
        wait_for_events(a);
        close_untaken(a, clock_monotonic_ms() - began_ms);
        serve_pending(a, clock_monotonic_ms());
        for (int i = 0; i < ACCEPTOR_LISTENERS_MAX; i++)
            if (a->polled[1 + i].revents != 0)
                serve_listener(a, a->config.listeners[i]);
    }
    return NULL;
}

enum status acceptor_start(const struct acceptor_config *config, struct acceptor **ret, struct error *err)
{
    struct acceptor *a = calloc(1, sizeof *a);
    if (a == NULL)
        return error_no_memory(err);
    a->config = *config;
    a->event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    (void)pthread_mutex_init(&a->mutex, NULL);
    int failed = a->event_fd < 0 ? errno : pthread_create(&a->thread, NULL, run, a);
    if (failed != 0) {
        if (a->event_fd >= 0)
            (void)close(a->event_fd);
        free(a);
        return error_set_errno(err, STATUS_IO, failed, "start the thread that accepts agents");
    }
    (void)pthread_setname_np(a->thread, "agents");
    *ret = a;
    return STATUS_OK;
}

void acceptor_free(struct acceptor *a)
{
    struct arrival arrival;
    if (a == NULL)
        return;
    a->is_stopping = true;
    (void)eventfd_write(a->event_fd, 1); /* fails only if the counter is full */
    (void)pthread_join(a->thread, NULL);
    while (a->pending_count > 0)
        arrival_close(&a->pending[--a->pending_count].arrival);
    while (acceptor_take(a, &arrival))
        arrival_close(&arrival);
    protocol_context_free(a->context);
    (void)close(a->event_fd);
    (void)pthread_mutex_destroy(&a->mutex);
    free(a);
}

void acceptor_set_context(struct acceptor *a, struct protocol_context *context)
{
    (void)pthread_mutex_lock(&a->mutex);
    struct protocol_context *old = a->context;
    a->context = context;
    (void)pthread_mutex_unlock(&a->mutex);
    protocol_context_free(old);
    (void)eventfd_write(a->event_fd, 1);
}

bool acceptor_wants_context(struct acceptor *a)
{
    return a->wants_context;
}

bool acceptor_take(struct acceptor *a, struct arrival *ret)
{
    (void)pthread_mutex_lock(&a->mutex);
    uint32_t count = a->ready_count;
    a->untaken_ms = 0;
    if (count > 0) {
        *ret = a->ready[a->first_ready];
        a->first_ready = (a->first_ready + 1) % ACCEPTOR_PENDING_MAX;
        a->ready_count--;
    }
    (void)pthread_mutex_unlock(&a->mutex);
    if (count == 1)
        (void)eventfd_write(a->event_fd, 1); /* the thread may wait for free places */
    return count > 0;
}

uint64_t acceptor_failures(const struct acceptor *a)
{
    return a->failures;
}
