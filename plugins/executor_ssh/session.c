/* One loop without a blocking call, so that heartbeats continue while nobody reads the output. */
#include "session.h"

#include <errno.h>
#include <signal.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "lib/base/jobs/ssh_target.h"
#include "lib/base/json_get.h"
#include "lib/base/system_clock.h"
#include "login.h"
#include "script.h"

enum {
    BEAT_MS = 5000,
    STOPPING_BEAT_MS = 200, /* each line makes the wrapper look for the command's processes */
    CONFIRMATION_MS = 2000, /* the remote grace period is so much shorter, so that the confirmation arrives */
    LINGER_MS = 250,        /* as for a local command whose background programs keep its output open */
    LOGIN_MS = 60 * 1000,
    READ_SIZE = 64 << 10,
    ERRORS_BYTES_MAX = 8 << 10,
    ORDERS_BYTES_MAX = 64 << 20,
    MS_PER_UNIT = 10,
    EXIT_STOPPED = 128 + SIGTERM,
};

enum phase { PHASE_LOGIN, PHASE_RUNNING, PHASE_STOPPING, PHASE_LINGERING, PHASE_OVER };

struct session {
    const struct session_request *request;
    struct session_result *result;
    struct script_text script;
    struct client client;
    int signals;
    enum phase phase;
    int64_t next_ms;              /* of the next heartbeat, or the end of the phase */
    bool has_exit_code, is_empty; /* the markers `exit` and `stopped` have arrived */
    struct buffer orders;         /* for the wrapper, and not written yet */
    struct buffer received;
    size_t handled; /* bytes of `received` */
    struct buffer errors;
};

static void finish(struct session *s, enum session_outcome outcome)
{
    s->result->outcome = outcome;
    s->phase = PHASE_OVER;
}

static void finish_with_error(struct session *s)
{
    finish(s, s->result->error.code == STATUS_INVALID ? SESSION_REFUSED : SESSION_FAILED);
}

static void enter(struct session *s, enum phase phase, int64_t wait_ms)
{
    s->phase = phase;
    s->next_ms = clock_monotonic_ms() + wait_ms;
}

/* --- markers --- */

static void start_command(struct session *s, enum piece_kind kind)
{
    if (!s->request->is_check) {
        client_hide_key(&s->client);
        buffer_append_string(&s->orders, "go\n");
        enter(s, PHASE_RUNNING, BEAT_MS);
        return;
    }

    if (kind == PIECE_LENIENT)
        (void)error_set(&s->result->error, STATUS_INVALID,
                        "%.64s has no bash, so only the last program of a pipe can fail the run; install bash",
                        s->request->target.host);
    client_close_pipe(&s->client.input);
    enter(s, PHASE_LINGERING, LINGER_MS);
}

static void take_login_marker(struct session *s, enum piece_kind kind)
{
    const char *host = s->request->target.host;
    if (kind == PIECE_READY || kind == PIECE_LENIENT) {
        start_command(s, kind);
    } else if (kind == PIECE_NO_TOOLS) {
        (void)error_set(&s->result->error, STATUS_INVALID, "%.64s needs /proc and the programs setsid, sleep and cat",
                        host);
        finish(s, SESSION_REFUSED);
    } else if (kind == PIECE_NO_DIRECTORY) {
        /* A deployment may remove it for a moment, so a job gets its further attempts. */
        (void)error_set(&s->result->error, STATUS_NOT_FOUND, "cannot enter the directory \"%.128s\" on %.64s",
                        json_get_text(s->request->options, "cwd"), host);
        finish(s, s->request->is_check ? SESSION_REFUSED : SESSION_FAILED);
    }
}

static void take_marker(struct session *s, struct piece marker)
{
    if (s->phase == PHASE_LOGIN) {
        take_login_marker(s, marker.kind);
        return;
    }
    if (s->phase == PHASE_RUNNING && marker.kind == PIECE_SILENT) {
        (void)error_set(&s->result->error, STATUS_IO, "%.64s has stopped the command after %d s without contact",
                        s->request->target.host, SSH_SILENCE_MS / 1000);
        finish(s, SESSION_LOST);
        return;
    }

    if (marker.kind == PIECE_EXIT || marker.kind == PIECE_SILENT) {
        s->has_exit_code = true;
        s->result->exit_code = marker.exit_code;
    }
    s->is_empty |= marker.kind == PIECE_STOPPED;

    /* A command that exits with 0 because it was stopped has not done its work. */
    const bool has_stopped = s->phase == PHASE_STOPPING && s->has_exit_code && s->is_empty;
    if (has_stopped && s->result->exit_code == 0)
        s->result->exit_code = EXIT_STOPPED;
    if (has_stopped || (s->phase == PHASE_RUNNING && s->has_exit_code)) {
        client_close_pipe(&s->client.input);
        enter(s, PHASE_LINGERING, LINGER_MS);
    }
}

/* Handles what has arrived, up to the first output of the command, and returns that. Its size is 0 if there is none. */
static struct bytes next_output(struct session *s)
{
    while (s->phase != PHASE_OVER && s->handled < s->received.size) {
        const struct bytes rest = {s->received.data + s->handled, s->received.size - s->handled};
        const struct piece piece = stream_first_piece(rest, s->script.mark, s->client.output < 0);
        if (piece.kind == PIECE_INCOMPLETE)
            break;
        if (piece.kind == PIECE_OUTPUT && s->phase != PHASE_LOGIN && !s->request->is_check)
            return (struct bytes){rest.data, piece.size};

        s->handled += piece.size;
        if (piece.kind != PIECE_OUTPUT)
            take_marker(s, piece);
    }
    return (struct bytes){NULL, 0};
}

/* --- events --- */

static void stop(struct session *s)
{
    struct signalfd_siginfo ignored;
    (void)!read(s->signals, &ignored, sizeof ignored);

    if (s->phase == PHASE_LOGIN) {
        (void)error_set(&s->result->error, STATUS_IO, "the command has not started, because %.64s has not responded",
                        s->request->target.host);
        finish(s, SESSION_FAILED);
    } else if (s->phase == PHASE_RUNNING) {
        const int64_t grace_ms = s->request->grace_ms;
        const int64_t margin_ms = grace_ms / 2 < CONFIRMATION_MS ? grace_ms / 2 : CONFIRMATION_MS;
        buffer_appendf(&s->orders, "stop %lld\n", (long long)((grace_ms - margin_ms) / MS_PER_UNIT));
        enter(s, PHASE_STOPPING, STOPPING_BEAT_MS);
    }
}

static void on_time(struct session *s)
{
    if (s->phase == PHASE_LOGIN) {
        (void)error_set(&s->result->error, STATUS_IO, "%.64s has not started sh within %d s", s->request->target.host,
                        LOGIN_MS / 1000);
        finish(s, SESSION_FAILED);
    } else if (s->phase == PHASE_LINGERING) {
        finish(s, SESSION_EXITED);
    } else if (s->phase != PHASE_OVER) {
        if (s->orders.size == 0)
            buffer_append_string(&s->orders, "beat\n");
        enter(s, s->phase, s->phase == PHASE_STOPPING ? STOPPING_BEAT_MS : BEAT_MS);
    }
}

static void on_disconnect(struct session *s)
{
    const struct target *target = &s->request->target;
    struct error *err = &s->result->error;
    if (s->phase == PHASE_LOGIN) {
        const int exit_code = client_end(&s->client);
        (void)login_explain(target, exit_code, s->errors.size > 0 ? s->errors.data : "", s->request->is_check, err);
        finish_with_error(s);
    } else if (s->phase == PHASE_RUNNING) {
        (void)error_set(err, STATUS_IO, "the connection to %.64s broke, so the result of the command is unknown",
                        target->host);
        finish(s, SESSION_LOST);
    } else if (s->phase == PHASE_STOPPING) {
        (void)error_set(err, STATUS_IO, "%.64s did not confirm the stop, so the command may still run", target->host);
        finish(s, SESSION_UNCONFIRMED);
    } else {
        finish(s, SESSION_EXITED);
    }
}

/* --- pipes --- */

/* Closes the pipe at its end. Drops what the buffer cannot take. */
static void receive(int *fd, struct buffer *out)
{
    char data[READ_SIZE];
    const ssize_t size = read(*fd, data, sizeof data);
    if (size > 0)
        buffer_append(out, data, (size_t)size);
    else if (size == 0 || (errno != EAGAIN && errno != EINTR))
        client_close_pipe(fd);
}

static void send_orders(struct session *s)
{
    const ssize_t size = write(s->client.input, s->orders.data, s->orders.size);
    if (size > 0)
        buffer_consume(&s->orders, (size_t)size);
    else if (errno != EAGAIN && errno != EINTR)
        client_close_pipe(&s->client.input); /* the end of its output follows */
}

static void forward(struct session *s, struct bytes output)
{
    const ssize_t size = write(STDOUT_FILENO, output.data, output.size);
    if (size < 0 && (errno == EAGAIN || errno == EINTR))
        return;

    const size_t taken = size > 0 ? (size_t)size : output.size; /* Without a reader, the command still continues. */
    s->result->has_open_line = ((const char *)output.data)[taken - 1] != '\n';
    s->handled += taken;
}

static void turn(struct session *s)
{
    const struct bytes output = next_output(s);
    if (s->phase == PHASE_OVER)
        return;
    if (output.size == 0 && s->client.output < 0 && s->client.errors < 0) {
        on_disconnect(s);
        return;
    }

    enum { SIGNALS, ORDERS, FORWARDED, RECEIVED, ERRORS, COUNT };
    struct pollfd polled[COUNT] = {[SIGNALS] = {.fd = s->signals, .events = POLLIN},
                                   [ORDERS] = {.fd = s->orders.size > 0 ? s->client.input : -1, .events = POLLOUT},
                                   [FORWARDED] = {.fd = output.size > 0 ? STDOUT_FILENO : -1, .events = POLLOUT},
                                   [RECEIVED] = {.fd = output.size > 0 ? -1 : s->client.output, .events = POLLIN},
                                   [ERRORS] = {.fd = s->client.errors, .events = POLLIN}};
    const int64_t wait_ms = s->next_ms - clock_monotonic_ms();
    (void)clock_poll(polled, COUNT, wait_ms > 0 ? wait_ms : 0); /* after a failure, no event is set */

    if (polled[ORDERS].revents != 0)
        send_orders(s);
    if (output.size > 0 && polled[FORWARDED].revents != 0)
        forward(s, output);
    if (polled[RECEIVED].revents != 0) {
        buffer_consume(&s->received, s->handled);
        s->handled = 0;
        receive(&s->client.output, &s->received);
    }
    if (polled[ERRORS].revents != 0)
        receive(&s->client.errors, &s->errors);
    if (polled[SIGNALS].revents != 0)
        stop(s);
    if (clock_monotonic_ms() >= s->next_ms)
        on_time(s);
}

static enum status begin(struct session *s, struct error *err)
{
    sigset_t signals;
    (void)sigemptyset(&signals);
    (void)sigaddset(&signals, SIGTERM);
    s->signals = signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK);
    if (s->signals < 0)
        return error_set_errno(err, STATUS_IO, errno, "cannot wait for signals");

    TRY(script_text_init(&s->script, s->request->options, s->request->is_check, err));
    buffer_append(&s->orders, s->script.text.data, s->script.text.size);
    buffer_expect(&s->received, (size_t)2 * READ_SIZE); /* so that no later read lacks memory */
    if (s->orders.failed != STATUS_OK || s->received.failed != STATUS_OK)
        return error_no_memory(err);

    enter(s, PHASE_LOGIN, LOGIN_MS);
    return client_start(&s->request->target, &s->client, err);
}

struct session_result session_run(const struct session_request *request)
{
    struct session_result result = {.outcome = SESSION_FAILED};
    struct session s = {.request = request,
                        .result = &result,
                        .orders = {.limit = ORDERS_BYTES_MAX},
                        .received = {.limit = (size_t)4 * READ_SIZE},
                        .errors = {.limit = ERRORS_BYTES_MAX}};
    if (begin(&s, &result.error) == STATUS_OK) {
        while (s.phase != PHASE_OVER)
            turn(&s);
        (void)client_end(&s.client);
    } else {
        finish_with_error(&s);
    }

    client_close_pipe(&s.signals);
    script_text_deinit(&s.script);
    buffer_wipe(&s.orders);
    buffer_deinit(&s.received);
    buffer_deinit(&s.errors);
    return result;
}
