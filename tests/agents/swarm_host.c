/* One host of the swarm. */
#include "swarm.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "exec/attempt/check/check.h"
#include "lib/base/address.h"
#include "lib/base/clock.h"

enum { RETRY_MS = 100, RETRY_DOUBLINGS = 5, FLOOD_AT_ONCE = 200 };

static void wake_in(struct swarm *swarm, struct swarm_host *host, int64_t ms)
{
    if (heap_set(host->fd >= 0 ? &swarm->timers : &swarm->calls, &host->timer, swarm_now_ms() + ms) != STATUS_OK)
        abort();
}

static struct held_attempt *attempts_of(const struct swarm_host *host, size_t *ret_count)
{
    *ret_count = host->attempts.size / sizeof(struct held_attempt);
    return (struct held_attempt *)(void *)host->attempts.data;
}

static struct held_attempt *find(const struct swarm_host *host, const struct protocol_attempt *attempt)
{
    size_t count;
    struct held_attempt *held = attempts_of(host, &count);
    for (size_t i = 0; i < count; i++)
        if (id_compare(&held[i].attempt.run, &attempt->run) == 0 && held[i].attempt.number == attempt->number)
            return &held[i];
    return NULL;
}

void swarm_host_close(struct swarm *swarm, struct swarm_host *host)
{
    heap_remove(host->fd >= 0 ? &swarm->timers : &swarm->calls, &host->timer);
    if (host->fd >= 0)
        (void)close(host->fd);
    if (host->is_up) {
        protocol_session_free(host->earlier);
        host->earlier = host->session;
    } else {
        protocol_session_free(host->session);
    }
    swarm->counts.up -= host->is_up;
    swarm->counts.closed++;
    host->session = NULL;
    host->fd = -1;
    host->is_up = host->has_greeted = false;
    buffer_clear(&host->input);
    buffer_clear(&host->plain);
    buffer_clear(&host->wire);
    uint64_t span_ms = (uint64_t)RETRY_MS << (host->failures < RETRY_DOUBLINGS ? host->failures++ : RETRY_DOUBLINGS);
    if (!swarm->calls_once && !host->is_away)
        wake_in(swarm, host, (int64_t)random_below(&swarm->random, span_ms));
}

/* --- sending --- */

static void derive(const char *text, const struct swarm_host *host, uint8_t *out, size_t size)
{
    char both[512];
    uint8_t digest[PROTOCOL_DIGEST_SIZE];
    protocol_digest(both, (size_t)snprintf(both, sizeof both, "%.200s/%s", text, host->name), digest);
    memcpy(out, digest, size);
}

static void greet(struct swarm *swarm, struct swarm_host *host)
{
    struct protocol_hello hello = {.level = PROTOCOL_LEVEL,
                                   .now_boot_ms = swarm_now_ms(),
                                   .facts = {.system = "swarm", .architecture = "none", .executors = "shell,http"}};
    (void)snprintf(hello.facts.version, sizeof hello.facts.version, "%s", swarm->version);
    struct buffer open;
    size_t count;
    const struct held_attempt *held = attempts_of(host, &count);
    buffer_init(&open, PROTOCOL_HELLO_MAX);
    for (size_t i = 0; i < count; i++)
        protocol_open_add(&open, &held[i].attempt);
    hello.open = buffer_bytes(&open);
    (void)snprintf(hello.name, sizeof hello.name, "%s",
                   host->has_joined && swarm->claimed_name != NULL ? swarm->claimed_name : host->name);
    if (!host->has_joined)
        memcpy(hello.secret, swarm->token.secret, sizeof hello.secret);
    derive(swarm->machine, host, hello.machine, sizeof hello.machine);
    derive(swarm->boot, host, hello.boot_id, sizeof hello.boot_id);
    derive(swarm->journal, host, hello.journal_id, sizeof hello.journal_id);
    protocol_encode(host->has_joined ? PROTOCOL_HELLO : PROTOCOL_JOIN, &hello, &host->plain);
    buffer_deinit(&open);
    host->has_greeted = true;
}

void swarm_host_report(const struct swarm *swarm, struct swarm_host *host, const struct held_attempt *held)
{
    struct protocol_report message = {
        .report = {.execution = held->attempt.run,
                   .attempt = held->attempt.number,
                   .kind = held->has_ended ? REPORT_FINISHED : REPORT_STARTED,
                   .started_ms = swarm->started_ms != 0 ? swarm->started_ms : clock_system.wall_ms(NULL),
                   .exit_code = -1}};
    struct run_report *report = &message.report;
    if (held->has_ended && held->cancel_reason != 0) {
        report->outcome = RUN_CANCELLED;
        report->reason = (enum reason)held->cancel_reason;
    } else if (held->has_ended) {
        report->outcome = swarm->exit_code == 0 ? RUN_SUCCESS : RUN_FAILED;
        report->exit_code = (int32_t)swarm->exit_code;
        report->output_head = (struct bytes){"ok\n", 3};
        report->output_bytes = 3;
        protocol_digest("ok\n", 3, report->output_digest);
    }
    protocol_encode(PROTOCOL_REPORT, &message, &host->plain);
}

void swarm_host_finish(struct swarm *swarm, struct swarm_host *host)
{
    size_t count;
    struct held_attempt *held = attempts_of(host, &count);
    for (size_t i = 0; i < count; i++) {
        held[i].has_ended = true;
        if (host->is_up)
            swarm_host_report(swarm, host, &held[i]);
    }
}

void swarm_host_forget(struct swarm_host *host)
{
    buffer_clear(&host->attempts);
    protocol_encode(PROTOCOL_BEAT, &(struct protocol_beat){.now_boot_ms = swarm_now_ms()}, &host->plain);
}

static void flood(struct swarm *swarm, struct swarm_host *host)
{
    for (int i = 0; i < FLOOD_AT_ONCE; i++) {
        struct held_attempt foreign = {.attempt.number = 1, .has_ended = true};
        struct protocol_facts facts = {.is_paused = i % 2 == 0};
        uint64_t number = ++swarm->counts.flooded;
        memcpy(&foreign.attempt.run, &number, sizeof number);
        (void)snprintf(facts.system, sizeof facts.system, "role=db %llu", (unsigned long long)number);
        if (swarm->flood == PROTOCOL_REPORT)
            swarm_host_report(swarm, host, &foreign);
        else if (swarm->flood == PROTOCOL_FACTS)
            protocol_encode(PROTOCOL_FACTS, &facts, &host->plain);
        else if (swarm->flood != PROTOCOL_BEAT)
            swarm_copies_flood(swarm, host, number);
        else
            protocol_encode(PROTOCOL_BEAT, &(struct protocol_beat){.now_boot_ms = swarm_now_ms()}, &host->plain);
    }
}

void swarm_host_flush(struct swarm *swarm, struct swarm_host *host)
{
    struct error err;
    bool floods = swarm->flood != PROTOCOL_UNKNOWN && host->is_up;
    if (host->fd < 0)
        return;
    if (floods && host->wire.size == 0)
        flood(swarm, host);
    bool is_good = host->plain.size == 0 ||
                   protocol_session_send(host->session, buffer_bytes(&host->plain), &host->wire, &err) == STATUS_OK;
    buffer_clear(&host->plain);
    ssize_t sent = host->wire.size > 0 ? send(host->fd, host->wire.data, host->wire.size, MSG_NOSIGNAL) : 0;
    if (!is_good || (sent < 0 && errno != EAGAIN)) {
        swarm_host_close(swarm, host);
        return;
    }
    if (sent > 0)
        buffer_consume(&host->wire, (size_t)sent);
    bool is_writing = host->wire.size > 0 || floods;
    struct epoll_event event = {.events = (swarm->is_deaf ? 0u : EPOLLIN) | (is_writing ? EPOLLOUT : 0u),
                                .data.ptr = host};
    if (is_writing != host->is_writing || swarm->is_deaf)
        (void)epoll_ctl(swarm->epoll_fd, EPOLL_CTL_MOD, host->fd, &event);
    host->is_writing = is_writing;
}

/* --- receiving --- */

static void on_welcome(struct swarm *swarm, struct swarm_host *host, const struct protocol_message *m)
{
    size_t count;
    const struct held_attempt *held = attempts_of(host, &count);
    if (m->welcome.addresses[0] != '\0')
        strcpy(swarm->token.addresses, m->welcome.addresses);
    if (swarm->is_verbose)
        (void)printf("{\"event\":\"%s\",\"host\":\"%s\",\"node\":\"%s\",\"pin\":\"%02x%02x%02x%02x\"}\n",
                     m->type == PROTOCOL_JOINED    ? "joined"
                     : m->type == PROTOCOL_WELCOME ? "welcome"
                                                   : "update",
                     m->welcome.host, m->welcome.node, m->welcome.pin[0], m->welcome.pin[1], m->welcome.pin[2],
                     m->welcome.pin[3]);
    if (m->type == PROTOCOL_JOINED) {
        host->has_joined = true;
        greet(swarm, host);
    }
    if (m->type != PROTOCOL_WELCOME)
        return;
    host->is_up = true;
    host->failures = 0;
    swarm->counts.up++;
    swarm->counts.links++;
    swarm->counts.resumed += protocol_session_is_resumed(host->session);
    for (size_t i = 0; i < count; i++)
        swarm_host_report(swarm, host, &held[i]);
}

static void on_assign(struct swarm *swarm, struct swarm_host *host, const struct protocol_assign *assign)
{
    char id[ID_TEXT_SIZE];
    struct held_attempt held = {assign->attempt, assign->lease_boot_ms != 0, .has_ended = !swarm->holds};
    if (find(host, &assign->attempt) != NULL)
        return;
    swarm->counts.assigned++;
    buffer_append(&host->attempts, &held, sizeof held);
    swarm_host_report(swarm, host, &held);
    if (held.is_movable && !held.has_ended)
        wake_in(swarm, host, 0);
    id_format("exec_", &held.attempt.run, id);
    if (swarm->is_verbose)
        (void)printf("{\"event\":\"assign\",\"host\":\"%s\",\"run\":\"%s\",\"attempt\":%u}\n", host->name, id,
                     held.attempt.number);
}

static void on_lease(struct swarm *swarm, struct swarm_host *host, const struct protocol_lease *lease)
{
    size_t count;
    const struct held_attempt *held = attempts_of(host, &count);
    int64_t next_ms = lease->next_ms;
    for (size_t i = 0; i < count; i++)
        if (held[i].is_movable)
            next_ms = PROTOCOL_BEAT_LEASED_MS;
    swarm->counts.leases++;
    host->heard_ms = swarm_now_ms();
    wake_in(swarm, host, next_ms);
}

static void on_message(struct swarm *swarm, struct swarm_host *host, const struct protocol_message *m)
{
    struct held_attempt *held;
    size_t count;
    if (m->type == PROTOCOL_JOINED || m->type == PROTOCOL_WELCOME || m->type == PROTOCOL_UPDATE) {
        on_welcome(swarm, host, m);
        swarm_copies_receive(swarm, host, m);
    } else if (m->type == PROTOCOL_LEASE) {
        on_lease(swarm, host, &m->lease);
    } else if (m->type == PROTOCOL_ASSIGN) {
        on_assign(swarm, host, &m->assign);
    } else if (m->type == PROTOCOL_CANCEL && (held = find(host, &m->cancel.attempt)) != NULL && !held->has_ended) {
        swarm->counts.cancelled++;
        held->has_ended = true;
        held->cancel_reason = m->cancel.reason;
        swarm_host_report(swarm, host, held);
    } else if (m->type == PROTOCOL_ACK && (held = find(host, &m->ack)) != NULL) {
        const struct held_attempt *all = attempts_of(host, &count);
        swarm->counts.acknowledged++;
        *held = all[count - 1];
        host->attempts.size -= sizeof *held;
    } else if (m->type == PROTOCOL_CHECK) {
        protocol_encode(PROTOCOL_CHECKED, &(struct protocol_checked){.id = m->check.id, .verdict = CHECK_OK},
                        &host->plain);
    } else if (m->type == PROTOCOL_PROBE && m->probe.number == 0) {
        protocol_encode(PROTOCOL_BEAT, &(struct protocol_beat){.now_boot_ms = swarm_now_ms()}, &host->plain);
    } else if (m->type == PROTOCOL_PROBE && find(host, &m->probe) == NULL) {
        struct protocol_report lost = {.report = {.execution = m->probe.run,
                                                  .attempt = m->probe.number,
                                                  .kind = REPORT_FINISHED,
                                                  .outcome = RUN_LOST,
                                                  .exit_code = -1}};
        protocol_encode(PROTOCOL_REPORT, &lost, &host->plain);
    } else if (m->type == PROTOCOL_REFUSAL) {
        swarm->counts.refused++;
        if (swarm->is_verbose)
            (void)printf("{\"event\":\"refusal\",\"host\":\"%s\",\"code\":\"%s\",\"text\":\"%.*s\"}\n", host->name,
                         protocol_refusal_name(m->refusal.code), (int)strcspn(m->refusal.text, "\""), m->refusal.text);
    } else {
        swarm_copies_receive(swarm, host, m);
    }
}

static bool receive(struct swarm *swarm, struct swarm_host *host, struct bytes data)
{
    struct protocol_message message;
    struct error err;
    size_t used = 0, size;
    bool has_ended;
    if (protocol_session_receive(host->session, data, &host->input, &host->wire, &has_ended, &err) != STATUS_OK) {
        if (swarm->is_verbose)
            (void)printf("{\"event\":\"refusal\",\"host\":\"%s\",\"code\":\"tls\"}\n", host->name);
        return false;
    }
    if (!host->has_greeted && protocol_session_is_ready(host->session))
        greet(swarm, host);
    for (; used < host->input.size; used += size) {
        struct bytes rest = {host->input.data + used, host->input.size - used};
        if (protocol_decode(rest, PROTOCOL_NODE_FRAME_MAX, &message, &size, &err) != STATUS_OK)
            return false;
        if (size == 0)
            break;
        on_message(swarm, host, &message);
    }
    if (used > 0)
        buffer_consume(&host->input, used);
    return !has_ended;
}

void swarm_host_events(struct swarm *swarm, struct swarm_host *host, uint32_t events)
{
    char data[64 * 1024];
    if (host->fd >= 0 && (events & ~(uint32_t)EPOLLOUT) != 0) {
        ssize_t size = recv(host->fd, data, sizeof data, 0);
        if (size > 0 ? !receive(swarm, host, (struct bytes){data, (size_t)size}) : size == 0 || errno != EAGAIN)
            swarm_host_close(swarm, host);
    }
    swarm_host_flush(swarm, host);
}

/* --- calling --- */

/* Only IP addresses. Each call goes to the next one. */
static socklen_t choose_address(const struct swarm *swarm, struct swarm_host *host, struct sockaddr_storage *ret)
{
    char words[COMMAND_NODES_MAX][NODE_ADDRESS_MAX + 1];
    struct address address;
    uint32_t count = 0;
    if (swarm->socket != NULL) {
        struct sockaddr_un name = {.sun_family = AF_UNIX};
        (void)snprintf(name.sun_path, sizeof name.sun_path, "%s", swarm->socket);
        memcpy(ret, &name, sizeof name);
        return sizeof name;
    }
    const char *list = swarm->address != NULL ? swarm->address : swarm->token.addresses;
    while (count < COMMAND_NODES_MAX && protocol_list_next(&list, words[count], sizeof words[count]))
        count++;
    if (count == 0 || address_split(words[host->calls++ % count], &address) != NULL || address.kind > ADDRESS_IPV6) {
        (void)fputs("chronos-swarm: a node has no IP address; use --address\n", stderr);
        exit(2);
    }
    address_to_sockaddr(&address, ret);
    return address.kind == ADDRESS_IPV4 ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6);
}

static bool call(struct swarm *swarm, struct swarm_host *host)
{
    const int on = 1;
    struct sockaddr_storage name;
    struct error err;
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = host};
    socklen_t size = choose_address(swarm, host, &name);
    heap_remove(&swarm->calls, &host->timer);
    host->is_writing = false;
    host->fd = socket(name.ss_family, SOCK_STREAM | SOCK_NONBLOCK, 0);
    (void)setsockopt(host->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    return (connect(host->fd, (struct sockaddr *)&name, size) == 0 || errno == EINPROGRESS) &&
           epoll_ctl(swarm->epoll_fd, EPOLL_CTL_ADD, host->fd, &event) == 0 &&
           protocol_session_new(host->context, host->earlier, &host->session, &err) == STATUS_OK &&
           receive(swarm, host, (struct bytes){0});
}

void swarm_host_timer(struct swarm *swarm, struct swarm_host *host)
{
    size_t count;
    (void)attempts_of(host, &count);
    if (host->fd < 0 && call(swarm, host)) {
        wake_in(swarm, host, PROTOCOL_WELCOME_MS);
    } else if (host->is_up && swarm_now_ms() - host->heard_ms < 2 * PROTOCOL_BEAT_MS) {
        protocol_encode(PROTOCOL_BEAT, &(struct protocol_beat){swarm_now_ms(), .running = (uint32_t)count},
                        &host->plain);
        wake_in(swarm, host, PROTOCOL_BEAT_MS);
    } else {
        swarm_host_close(swarm, host);
    }
    swarm_host_flush(swarm, host);
}
