/* status and top. A child process follows the events of the server and passes on one letter for each, so that the
 * screen changes soon after the cluster does. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "ctl/commands/commands.h"
#include "ctl/commands/overview.h"
#include "ctl/terminal/screen.h"
#include "ctl/terminal/show.h"

enum {
    STATUS_JOBS = 10,
    TOP_JOBS = 100,
    AFTER_CHANGE_MS = 1000, /* between two looks */
    QUIET_MS = 5000,
    WINDOW_S = 10, /* of starts per second */
    EVENT_MAX = 1 << 20,
    SCREEN_MAX = 1 << 20,
};

/* --- status --- */

static int show_values(struct invocation *invocation, struct overview *overview)
{
    cJSON *all = cJSON_CreateObject();
    const char *leader = member_string(overview->cluster, "leader_id");
    (void)cJSON_AddItemToObject(all, "leader_id", leader != NULL ? cJSON_CreateString(leader) : cJSON_CreateNull());
    (void)cJSON_AddItemToObject(all, "nodes", cJSON_DetachItemFromObjectCaseSensitive(overview->cluster, "nodes"));
    (void)cJSON_AddNumberToObject(all, "starts_per_second", overview->starts_per_second);
    (void)cJSON_AddNumberToObject(all, "late", (double)overview->late);
    (void)cJSON_AddItemToObject(all, "counts", cJSON_DetachItemFromObjectCaseSensitive(overview->attention, "counts"));
    (void)cJSON_AddItemToObject(all, "attention",
                                cJSON_DetachItemFromObjectCaseSensitive(overview->attention, "attention"));
    (void)cJSON_AddItemToObject(all, "notifiers",
                                cJSON_DetachItemFromObjectCaseSensitive(overview->attention, "notifiers"));
    (void)cJSON_AddItemToObject(all, "lost_hosts",
                                cJSON_DetachItemFromObjectCaseSensitive(overview->attention, "lost_hosts"));
    (void)cJSON_AddItemToObject(all, "paused_hosts",
                                cJSON_DetachItemFromObjectCaseSensitive(overview->attention, "paused_hosts"));
    (void)cJSON_AddItemToObject(all, "paused_rollouts",
                                cJSON_DetachItemFromObjectCaseSensitive(overview->attention, "paused_rollouts"));
    int code = invocation_show(invocation, all);
    cJSON_Delete(all);
    return code;
}

static void append_names(struct invocation *invocation, const cJSON *items)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, items) {
        const char *name = member_string(item, "job_name");
        buffer_appendf(&invocation->out, "%s\n", name != NULL ? name : "?"); /* a name has only letters and digits */
    }
}

static int run_status(struct invocation *invocation)
{
    struct overview overview;
    int code = overview_read(invocation, STATUS_JOBS, &overview, NULL);
    if (code != EXIT_CODE_OK)
        return code;
    if (invocation->format == FORMAT_TABLE)
        overview_append(invocation, &overview, &invocation->out);
    else if (invocation->format == FORMAT_NAME)
        append_names(invocation, cJSON_GetObjectItemCaseSensitive(overview.attention, "attention"));
    else
        code = show_values(invocation, &overview);
    overview_deinit(&overview);
    return code;
}

/* --- events --- */

struct events {
    int fd; /* the end of the pipe to write to, or to read from; -1: none */
    pid_t child;
    struct buffer line; /* of the stream, as far as it has come */
};

static bool pass_on(int fd, char letter)
{
    ssize_t written;
    do
        written = write(fd, &letter, 1);
    while (written < 0 && errno == EINTR);
    return written == 1;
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

/* Call it before the first request: the child has connections of its own. */
static struct events events_begin(struct invocation *invocation)
{
    struct events events = {.fd = -1, .child = -1};
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0)
        return events; /* the screen follows more slowly */
    events.child = fork();
    if (events.child == 0) {
        (void)prctl(PR_SET_PDEATHSIG, SIGKILL); /* cannot fail */
        (void)close(ends[0]);
        follow(invocation, ends[1]);
        _exit(0);
    }
    (void)close(ends[1]);
    events.fd = ends[0];
    if (events.child < 0 || fcntl(events.fd, F_SETFL, O_NONBLOCK) != 0) {
        (void)close(events.fd);
        events.fd = -1;
    }
    return events;
}

static void events_end(const struct events *events)
{
    if (events->fd >= 0)
        (void)close(events->fd); /* read only */
    if (events->child > 0) {
        (void)kill(events->child, SIGKILL);
        (void)waitpid(events->child, NULL, 0); /* it is our child, and it ends now */
    }
}

/* --- top --- */

struct top {
    struct events events;
    int64_t starts[WINDOW_S]; /* by second */
    int64_t second, begun_s;
    bool has_changed;
};

static int64_t monotonic_ms(void)
{
    return (int64_t)(clock_system.monotonic_ns(clock_system.arg) / 1000000);
}

static void move_window(struct top *top)
{
    for (const int64_t now_s = monotonic_ms() / 1000; top->second < now_s;)
        top->starts[++top->second % WINDOW_S] = 0;
}

static void take_events(struct top *top)
{
    char letters[4096];
    ssize_t size;
    move_window(top);
    while (top->events.fd >= 0 && (size = read(top->events.fd, letters, sizeof letters)) != -1) {
        if (size == 0) { /* the child has ended */
            (void)close(top->events.fd);
            top->events.fd = -1;
            return;
        }
        for (ssize_t i = 0; i < size; i++)
            top->starts[top->second % WINDOW_S] += letters[i] == 's';
        top->has_changed = true;
    }
}

static double starts_per_second(const struct top *top)
{
    int64_t sum = 0, seconds = top->second - top->begun_s;
    for (int i = 0; i < WINDOW_S; i++)
        sum += top->starts[i];
    return (double)sum / (double)(seconds < 1 ? 1 : seconds < WINDOW_S ? seconds : WINDOW_S);
}

static void draw(struct invocation *invocation, const struct top *top)
{
    struct overview overview;
    struct buffer text;
    char message[OVERVIEW_MESSAGE_SIZE] = "", now[TIME_TEXT_SIZE];
    buffer_init(&text, SCREEN_MAX);
    int code = overview_read(invocation, TOP_JOBS, &overview, message);
    time_format(clock_system.wall_ms(clock_system.arg), now);
    buffer_appendf(&text, "%.19sZ  %s  (q ends)\n\n", now, client_server(invocation->client));
    if (code == EXIT_CODE_OK) {
        if (top->events.fd >= 0 && top->second > top->begun_s)
            overview.starts_per_second = starts_per_second(top);
        overview_append(invocation, &overview, &text);
    } else {
        buffer_appendf(&text, "%s\n", message);
    }
    style_make_safe(&text, invocation->colour);
    screen_draw(&text);
    overview_deinit(&overview);
    buffer_deinit(&text);
}

static int run_top(struct invocation *invocation)
{
    struct top top = {.second = monotonic_ms() / 1000, .begun_s = monotonic_ms() / 1000};
    char key = 0;
    if (!invocation->out_is_terminal || invocation->format != FORMAT_TABLE)
        return run_status(invocation);
    top.events = events_begin(invocation);
    (void)screen_open(); /* without keys, Ctrl-C ends it */
    while (key != 'q' && key != 'Q' && !screen_is_over()) {
        const int64_t drawn_ms = monotonic_ms();
        top.has_changed = false;
        draw(invocation, &top);
        for (int64_t left_ms = AFTER_CHANGE_MS;
             left_ms > 0 && key != 'q' && key != 'Q' && !screen_is_over() && !screen_has_new_size();) {
            screen_wait(top.has_changed ? -1 : top.events.fd, (int)left_ms, &key);
            take_events(&top);
            left_ms = drawn_ms + (top.has_changed ? AFTER_CHANGE_MS : QUIET_MS) - monotonic_ms();
        }
    }
    screen_close();
    events_end(&top.events);
    return EXIT_CODE_OK;
}

/* --- flags and help --- */

const struct command command_status = {
    .name = "status",
    .operands = "",
    .run = run_status,
    .summary = "Show whether anything is wrong: leader, nodes, hosts, runs, jobs",
    .details =
        "The list has the jobs that failed, were missed, or run far too long: at most 10. A run is late after waiting 10 s.\n"
        "\n"
        "Example:\n"
        "  chronosctl status\n",
};

const struct command command_top = {
    .name = "top",
    .operands = "",
    .run = run_top,
    .summary = "Show the status live, until you press q",
    .details = "Without a terminal it prints the same as status, once.\n"
               "\n"
               "Example:\n"
               "  chronosctl top\n",
};
