#include "exec/isolation/process_messages.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

enum { OUTPUT_PIECE = 64 * 1024, OUTPUT_HEAD_SIZE = WIRE_HEAD_SIZE + 12 };

/* The rest of a frame that did not fit into the socket. */
struct piece {
    struct piece *next;
    uint64_t token; /* of the run whose output it is; 0: none */
    size_t size, sent;
    char data[];
};

struct run {
    uint64_t token; /* the key in link->runs */
    uint64_t output_limit, output_total;
    size_t unsent;
    char job[JOB_NAME_MAX + 1];
};

void process_messages_init(struct process_messages *link, int socket)
{
    *link = (struct process_messages){.socket = socket};
    link->tail = &link->head;
    buffer_init(&link->held, PLUGIN_FRAME_MAX);
    wake_init(&link->wake);
    map_init(&link->runs);
}

/* --- sending; call these with the lock held --- */

/* Returns the number of bytes that the socket took. */
static size_t send_now(const struct process_messages *link, struct iovec *parts, size_t count)
{
    const struct msghdr message = {.msg_iov = parts, .msg_iovlen = count};
    ssize_t size;
    do
        size = sendmsg(link->socket, &message, MSG_DONTWAIT | MSG_NOSIGNAL);
    while (size < 0 && errno == EINTR);
    if (size < 0 && errno != EAGAIN && errno != EWOULDBLOCK)
        (void)kill(0, SIGKILL); /* the node has gone: this ends the process, and what the plugin has started */
    return size > 0 ? (size_t)size : 0;
}

static struct run *find_run(const struct process_messages *link, uint64_t token)
{
    return map_get(&link->runs, &token, sizeof token);
}

static void send_piece(struct process_messages *link)
{
    struct piece *piece = link->head;
    struct iovec rest = {piece->data + piece->sent, piece->size - piece->sent};
    size_t sent = send_now(link, &rest, 1);
    struct run *run = find_run(link, piece->token);
    piece->sent += sent;
    if (run != NULL)
        run->unsent -= sent;
    if (piece->sent < piece->size)
        return;
    link->head = piece->next;
    if (link->head == NULL)
        link->tail = &link->head;
    free(piece);
}

static void *write_pieces(void *arg)
{
    struct process_messages *link = arg;
    struct pollfd ready = {.fd = link->socket, .events = POLLOUT};
    wake_lock(&link->wake);
    for (;;) {
        while (link->head == NULL)
            wake_wait(&link->wake, -1);
        wake_unlock(&link->wake);
        (void)poll(&ready, 1, -1); /* after an error the next attempt shows it */
        wake_lock(&link->wake);
        while (link->head != NULL && poll(&ready, 1, 0) == 1)
            send_piece(link);
        wake_signal_all(&link->wake);
    }
    return NULL;
}

/* Signals are for the plugin and the main thread. */
static void start_writer(struct process_messages *link)
{
    pthread_t thread;
    sigset_t all, before;
    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    link->has_writer = pthread_create(&thread, NULL, write_pieces, link) == 0 && pthread_detach(thread) == 0;
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (!link->has_writer)
        abort(); /* messages would be lost: the node starts the process again */
}

static void keep(struct process_messages *link, const struct iovec *parts, size_t count, size_t sent, struct run *run)
{
    size_t size = 0, at = 0;
    for (size_t i = 0; i < count; i++)
        size += parts[i].iov_len;
    struct piece *piece = malloc(sizeof *piece + size);
    if (piece == NULL)
        abort(); /* as in start_writer */
    for (size_t i = 0; i < count; at += parts[i++].iov_len)
        if (parts[i].iov_len > 0)
            memcpy(piece->data + at, parts[i].iov_base, parts[i].iov_len);
    piece->next = NULL;
    piece->token = run != NULL ? run->token : 0;
    piece->size = size;
    piece->sent = sent;
    if (run != NULL)
        run->unsent += size - sent;
    *link->tail = piece;
    link->tail = &piece->next;
    if (!link->has_writer)
        start_writer(link);
    wake_signal_all(&link->wake);
}

static void send_parts(struct process_messages *link, struct iovec *parts, size_t count, struct run *run)
{
    size_t sent = link->head == NULL ? send_now(link, parts, count) : 0, size = 0;
    for (size_t i = 0; i < count; i++)
        size += parts[i].iov_len;
    if (sent < size)
        keep(link, parts, count, sent, run);
}

/* --- messages --- */

void process_messages_send(struct process_messages *link, const struct buffer *frame)
{
    struct iovec part = {frame->data, frame->size};
    wake_lock(&link->wake);
    send_parts(link, &part, 1, NULL);
    wake_unlock(&link->wake);
}

void process_messages_hold(struct process_messages *link)
{
    wake_lock(&link->wake);
    link->holder = pthread_self();
    link->is_holding = true;
    wake_unlock(&link->wake);
}

void process_messages_send_held(struct process_messages *link, const struct buffer *frame)
{
    wake_lock(&link->wake);
    struct iovec parts[] = {{link->held.data, link->held.size}, {frame->data, frame->size}};
    send_parts(link, parts, 2, NULL);
    link->is_holding = false;
    buffer_clear(&link->held);
    wake_unlock(&link->wake);
}

static void send_completion(struct process_messages *link, const struct buffer *frame)
{
    struct iovec part = {frame->data, frame->size};
    bool waits = link->is_holding && pthread_equal(link->holder, pthread_self());
    if (waits)
        buffer_append(&link->held, frame->data, frame->size);
    if (link->held.failed != STATUS_OK)
        abort(); /* as in start_writer */
    if (!waits)
        send_parts(link, &part, 1, NULL);
}

void process_messages_flush(struct process_messages *link)
{
    wake_lock(&link->wake);
    while (link->head != NULL)
        wake_wait(&link->wake, -1);
    wake_unlock(&link->wake);
}

/* --- runs --- */

bool process_messages_add_run(struct process_messages *link, const struct chronos_run *run)
{
    struct run *added = calloc(1, sizeof *added);
    if (added == NULL)
        return false;
    added->token = run->run_token;
    added->output_limit = run->output_limit;
    (void)snprintf(added->job, sizeof added->job, "%s", run->job_name);
    wake_lock(&link->wake);
    bool is_added = map_put(&link->runs, &added->token, sizeof added->token, added, NULL) == STATUS_OK;
    wake_unlock(&link->wake);
    if (!is_added)
        free(added);
    return is_added;
}

/* False: no such run. Call it with the lock held. */
static bool remove_run(struct process_messages *link, uint64_t token)
{
    struct run *run = map_remove(&link->runs, &token, sizeof token);
    if (run == NULL)
        return false;
    link->recent[link->recent_next].token = token;
    memcpy(link->recent[link->recent_next].job, run->job, sizeof run->job);
    link->recent_next = (link->recent_next + 1) % PROCESS_MESSAGES_RECENT;
    free(run);
    wake_signal_all(&link->wake); /* another thread may wait in output() */
    return true;
}

void process_messages_drop_run(struct process_messages *link, uint64_t token)
{
    wake_lock(&link->wake);
    (void)remove_run(link, token); /* false: the plugin has completed it, too, and the log says so */
    wake_unlock(&link->wake);
}

uint32_t process_messages_run_count(struct process_messages *link)
{
    wake_lock(&link->wake);
    uint32_t count = link->runs.count;
    wake_unlock(&link->wake);
    return count;
}

void process_messages_name_job(void *arg, uint64_t token, char *out, size_t out_size)
{
    struct process_messages *link = arg;
    wake_lock(&link->wake);
    const struct run *run = find_run(link, token);
    const char *name = run != NULL ? run->job : "";
    for (uint32_t i = 0; run == NULL && i < PROCESS_MESSAGES_RECENT; i++)
        if (link->recent[i].token == token)
            name = link->recent[i].job;
    (void)snprintf(out, out_size, "%s", name);
    wake_unlock(&link->wake);
}

int32_t process_messages_complete(void *arg, uint64_t token, const struct chronos_result *result)
{
    struct process_messages *link = arg;
    struct buffer frame;
    buffer_init(&frame, PLUGIN_FRAME_MAX);
    wire_begin(&frame, WIRE_COMPLETE);
    put_u64(&frame, token);
    wire_put_result(&frame, result);
    if (!wire_end(&frame))
        abort(); /* as in start_writer */
    wake_lock(&link->wake);
    bool is_open = remove_run(link, token);
    if (is_open)
        send_completion(link, &frame);
    wake_unlock(&link->wake);
    buffer_deinit(&frame);
    return is_open ? CHRONOS_OK : CHRONOS_MISUSE;
}

void process_messages_defer(void *arg, uint64_t token, bool waits)
{
    struct process_messages *link = arg;
    uint8_t frame[WIRE_HEAD_SIZE + sizeof token + 1];
    struct iovec part = {frame, sizeof frame};
    wire_head(frame, WIRE_DEFER, sizeof frame - WIRE_HEAD_SIZE);
    store_le64(frame + WIRE_HEAD_SIZE, token);
    frame[sizeof frame - 1] = waits;
    wake_lock(&link->wake);
    send_parts(link, &part, 1, NULL);
    wake_unlock(&link->wake);
}

static struct buffer begin_about(enum wire_kind kind, uint64_t token)
{
    struct buffer frame;
    buffer_init(&frame, PLUGIN_FRAME_MAX);
    wire_begin(&frame, kind);
    put_u64(&frame, token);
    return frame;
}

/* Releases the frame. */
static int32_t send_about(struct process_messages *link, uint64_t token, struct buffer *frame)
{
    if (!wire_end(frame))
        abort(); /* as in start_writer */
    wake_lock(&link->wake);
    const bool is_open = find_run(link, token) != NULL;
    if (is_open)
        send_parts(link, &(struct iovec){frame->data, frame->size}, 1, NULL);
    wake_unlock(&link->wake);
    buffer_deinit(frame);
    return is_open ? CHRONOS_OK : CHRONOS_NOTFOUND;
}

int32_t process_messages_commit(void *arg, uint64_t token, uint32_t version, struct bytes handle)
{
    struct buffer frame = begin_about(WIRE_COMMIT, token);
    put_u32(&frame, version);
    put_blob(&frame, handle.data, handle.size);
    return send_about(arg, token, &frame);
}

int32_t process_messages_waits(void *arg, uint64_t token, const char *why)
{
    struct buffer frame = begin_about(WIRE_WAITS, token);
    wire_put_text(&frame, why);
    return send_about(arg, token, &frame);
}

/* Call it with the lock held, which it may release for some time. NULL: the run has ended. */
static struct run *wait_for_room(struct process_messages *link, uint64_t token)
{
    struct run *run = find_run(link, token);
    while (run != NULL && run->unsent >= PLUGIN_UNSENT_MAX) {
        wake_wait(&link->wake, -1);
        run = find_run(link, token);
    }
    return run;
}

int32_t process_messages_output(void *arg, uint64_t token, int32_t stream, const void *data, uint64_t size)
{
    struct process_messages *link = arg;
    int32_t code = CHRONOS_OK;
    wake_lock(&link->wake);
    for (uint64_t at = 0; at < size && code != CHRONOS_NOTFOUND;) {
        struct run *run = wait_for_room(link, token);
        size_t part = size - at < OUTPUT_PIECE ? (size_t)(size - at) : OUTPUT_PIECE;
        uint8_t head[OUTPUT_HEAD_SIZE];
        struct iovec parts[] = {{head, sizeof head}, {(char *)data + at, part}};
        if (run == NULL) {
            code = CHRONOS_NOTFOUND;
            break;
        }
        wire_head(head, WIRE_OUTPUT, sizeof head - WIRE_HEAD_SIZE + part);
        store_le64(head + WIRE_HEAD_SIZE, token);
        store_le32(head + WIRE_HEAD_SIZE + 8, (uint32_t)stream);
        send_parts(link, parts, 2, run);
        run->output_total += part;
        code = run->output_total > run->output_limit ? CHRONOS_TOOBIG : CHRONOS_OK;
        at += part;
    }
    if (size == 0 && find_run(link, token) == NULL)
        code = CHRONOS_NOTFOUND;
    wake_unlock(&link->wake);
    return code;
}
