#include "ctl/commands/live/live.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "lib/base/clock.h"
#include "lib/base/fd.h"
#include "lib/base/system_clock.h"

enum { AFTER_CHANGE_MS = 1000, QUIET_MS = 5000, EVENT_MAX = 1 << 20 };

/* --- the child --- */

struct events {
    int fd;
    struct buffer line; /* of the stream, as far as it has come */
};

static bool pass_on(int fd, char letter)
{
    return fd_write_all(fd, (struct bytes){&letter, 1});
}

/* 's': a run has started; 'c': another change. */
static bool take_line(const struct events *events)
{
    static const char front[] = "data: ";
    const struct buffer *line = &events->line;
    if (line->size < sizeof front || memcmp(line->data, front, sizeof front - 1) != 0)
        return true;
    bool is_start =
        strstr(line->data, "\"topic\":\"run\"") != NULL && strstr(line->data, "\"status\":\"running\"") != NULL;
    return pass_on(events->fd, is_start ? 's' : 'c');
}

static bool on_piece(void *arg, const char *data, size_t size)
{
    struct events *events = arg;
    for (const char *end = data + size; data < end; data++) {
        if (*data != '\n') {
            buffer_append_char(&events->line, *data);
            continue;
        }
        if (events->line.size > 0 && events->line.failed == STATUS_OK && !take_line(events))
            return false;
        buffer_clear(&events->line);
    }
    return true;
}

static void follow(struct invocation *invocation, int fd)
{
    struct events events = {.fd = fd};
    struct error ignored; /* the parent asks the same server, and shows the error */
    buffer_init(&events.line, EVENT_MAX);
    for (;;) {
        struct response response;
        const struct request request = {
            .method = "GET", .path = "/api/v1/events", .piece = on_piece, .piece_arg = &events};
        const struct timespec pause = {.tv_sec = 1};
        if (client_call(invocation->client, &request, &response, &ignored) == STATUS_OK)
            response_deinit(&response);
        buffer_clear(&events.line);
        (void)nanosleep(&pause, NULL); /* an early wake-up only asks earlier */
    }
}

/* --- the parent --- */

void changes_start(struct changes *changes, struct invocation *invocation)
{
    const int64_t now_s = clock_monotonic_ms() / 1000;
    const pid_t parent = getpid();
    int ends[2];
    *changes = (struct changes){.fd = -1, .child = -1, .second = now_s, .begun_s = now_s};
    if (pipe2(ends, O_CLOEXEC) != 0)
        return;
    changes->child = fork();
    if (changes->child == 0) {
        (void)prctl(PR_SET_PDEATHSIG, SIGKILL); /* cannot fail */
        (void)close(ends[0]);
        if (getppid() == parent)
            follow(invocation, ends[1]);
        _exit(0);
    }
    (void)close(ends[1]);
    if (changes->child > 0 && fcntl(ends[0], F_SETFL, O_NONBLOCK) == 0)
        changes->fd = ends[0];
    else
        (void)close(ends[0]);
}

void changes_stop(const struct changes *changes)
{
    if (changes->fd >= 0)
        (void)close(changes->fd); /* read only */
    if (changes->child > 0) {
        (void)kill(changes->child, SIGKILL);
        (void)waitpid(changes->child, NULL, 0); /* it is our child, and it ends now */
    }
}

static void take_events(struct changes *changes)
{
    char letters[4096];
    ssize_t size;
    for (const int64_t now_s = clock_monotonic_ms() / 1000; changes->second < now_s;)
        changes->starts[++changes->second % CHANGES_WINDOW_S] = 0;
    while (changes->fd >= 0 && (size = read(changes->fd, letters, sizeof letters)) != -1) {
        if (size == 0) { /* the child has ended */
            (void)close(changes->fd);
            changes->fd = -1;
            return;
        }
        for (ssize_t i = 0; i < size; i++)
            changes->starts[changes->second % CHANGES_WINDOW_S] += letters[i] == 's';
        changes->has_changed = true;
    }
}

void changes_mark_read(struct changes *changes)
{
    changes->read_ms = clock_monotonic_ms();
    changes->has_changed = false;
}

bool changes_wait(struct changes *changes, bool is_moving, enum screen_key *ret_key)
{
    for (*ret_key = SCREEN_KEY_NONE;;) {
        const int64_t left_ms =
            changes->read_ms + (changes->has_changed || is_moving ? AFTER_CHANGE_MS : QUIET_MS) - clock_monotonic_ms();
        /* Keys come first, also if a slow server has used up the time. */
        screen_wait_key(changes->has_changed ? -1 : changes->fd, left_ms > 0 ? (int)left_ms : 0, ret_key);
        take_events(changes);
        if (*ret_key != SCREEN_KEY_NONE || screen_is_over() || screen_has_new_size())
            return false;
        if (left_ms <= 0)
            return true;
    }
}

double changes_starts_per_second(const struct changes *changes)
{
    const int64_t seconds = changes->second - changes->begun_s;
    int64_t sum = 0;
    if (changes->fd < 0 || seconds < 1)
        return -1;
    for (int i = 0; i < CHANGES_WINDOW_S; i++)
        sum += changes->starts[i];
    return (double)sum / (double)(seconds < CHANGES_WINDOW_S ? seconds : CHANGES_WINDOW_S);
}
