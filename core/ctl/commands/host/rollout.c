#include "ctl/commands/host/rollout.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ctl/client/rest.h"
#include "ctl/commands/executions.h"
#include "ctl/commands/host/host.h"
#include "ctl/commands/job/jobs.h"
#include "ctl/terminal/name_ranges.h"
#include "ctl/terminal/show.h"
#include "ctl/terminal/text.h"
#include "lib/base/clock.h"
#include "lib/base/json_get.h"
#include "lib/base/system_clock.h"

enum { LINE_BYTES_MAX = 1024, LOOK_MS = 1000, QUIET_LOOK_MS = 5000, BLOCK = 10, LABEL_WIDTH_MAX = 40 };
enum { OPEN_READ_MAX = 100 };

/* `letter` is that of the API, `mark` that of the grid, where a failure must stand out also without colours. */
static const struct state {
    const char *name;
    char letter, mark;
} states[] = {{"success", 's', '.'},   {"failed", 'f', 'F'},  {"unknown", 'u', '?'}, {"skipped", 'k', '-'},
              {"cancelled", 'c', 'c'}, {"running", 'r', 'r'}, {"pending", 'p', 'p'}};
enum { STATE_COUNT = sizeof states / sizeof *states };

const cJSON *rollout_counts(const cJSON *run)
{
    const cJSON *counts = json_get(run, "hosts");
    return cJSON_IsObject(counts) ? counts : NULL;
}

bool rollout_was_missed(const cJSON *run)
{
    return rollout_counts(run) != NULL && json_has_string(run, "status", "success") &&
           json_get_string(run, "reason") != NULL;
}

void rollout_append_counts(const cJSON *counts, struct buffer *out)
{
    const int64_t total = json_get_int(counts, "total", 0);
    const char *separator = ": ";
    buffer_appendf(out, "%" PRId64 " %s", total, total == 1 ? "host" : "hosts");
    for (const struct state *state = states; state < states + STATE_COUNT; state++) {
        if (json_get_int(counts, state->name, 0) == 0)
            continue;
        buffer_appendf(out, "%s%" PRId64 " %s", separator, json_get_int(counts, state->name, 0), state->name);
        separator = ", ";
    }
    buffer_append_string(out, json_has_true(counts, "paused") ? "; paused" : "");
    buffer_append_string(out, json_has_true(counts, "stopped") ? "; the rollout stopped" : "");
}

/* --- the grid --- */

struct square {
    const char *name;
    char letter;
};

static int compare_squares(const void *a, const void *b)
{
    return strverscmp(((const struct square *)a)->name, ((const struct square *)b)->name);
}

static void append_mark(struct invocation *invocation, char letter)
{
    const struct state *state = states;
    while (state < states + STATE_COUNT - 1 && state->letter != letter)
        state++;
    style_append(&invocation->out, show_status_style(state->name), invocation->colour, &state->mark, 1);
}

/* Each row begins with the name of its first host. */
static void append_rows(struct invocation *invocation, const struct square *squares, size_t count)
{
    const size_t columns = count > 1000 ? 10 * BLOCK : 5 * BLOCK;
    struct buffer *out = &invocation->out;
    size_t width = 0;
    for (size_t i = 0; i < count; i += columns)
        if (strnlen(squares[i].name, LABEL_WIDTH_MAX) > width)
            width = strnlen(squares[i].name, LABEL_WIDTH_MAX);
    for (size_t i = 0; i < count; i++) {
        if (i % columns == 0) {
            const size_t size = strnlen(squares[i].name, LABEL_WIDTH_MAX);
            text_append_safe(out, squares[i].name, size, TEXT_ONE_LINE);
            buffer_appendf(out, "%*s", (int)(width - size + 1), "");
        }
        buffer_append_string(out, i % BLOCK == 0 ? " " : "");
        append_mark(invocation, squares[i].letter);
        buffer_append_string(out, (i + 1) % columns == 0 || i + 1 == count ? "\n" : "");
    }
}

static void append_legend(struct invocation *invocation, const char *letters)
{
    const char *separator = "(";
    for (const struct state *state = states; state < states + STATE_COUNT; state++) {
        if (strchr(letters, state->letter) == NULL)
            continue;
        buffer_append_string(&invocation->out, separator);
        append_mark(invocation, state->letter);
        buffer_appendf(&invocation->out, " %s", state->name);
        separator = "  ";
    }
    buffer_append_string(&invocation->out, ")\n");
}

static int append_grid(struct invocation *invocation, const cJSON *grid)
{
    const char *letters = json_get_string(grid, "states");
    const cJSON *name;
    size_t count = 0;
    if (letters == NULL || letters[0] == '\0')
        return EXIT_CODE_OK;
    struct square *squares = calloc(strlen(letters), sizeof *squares);
    if (squares == NULL)
        return complain_no_memory();
    cJSON_ArrayForEach(name, json_get(grid, "names")) {
        if (letters[count] == '\0')
            break;
        squares[count] = (struct square){cJSON_IsString(name) ? name->valuestring : "?", letters[count]};
        count++;
    }
    qsort(squares, count, sizeof *squares, compare_squares);
    buffer_append_char(&invocation->out, '\n');
    append_rows(invocation, squares, count);
    append_legend(invocation, letters);
    free(squares);
    return EXIT_CODE_OK;
}

/* NULL: it cannot be read. Free it with cJSON_Delete. */
static cJSON *get_job_of(struct invocation *invocation, const cJSON *run)
{
    cJSON *job = NULL;
    struct buffer path;
    struct response response = {.status = 0};
    struct error ignored; /* the job may be deleted */
    api_path(&path, "jobs", json_get_string(run, "job_id"), NULL);
    const struct request request = {.method = "GET", .path = path.data};
    if (client_call(invocation->client, &request, &response, &ignored) == STATUS_OK)
        job = cJSON_ParseWithLength(response.body.data, response.body.size);
    response_deinit(&response);
    buffer_deinit(&path);
    return job;
}

bool rollout_job_is_paused(struct invocation *invocation, const cJSON *run)
{
    cJSON *job = get_job_of(invocation, run);
    const bool is_paused = show_health(job) != NULL && strcmp(show_health(job), "paused") == 0;
    cJSON_Delete(job);
    return is_paused;
}

static bool is_of_watched_job(struct invocation *invocation, const cJSON *run)
{
    cJSON *job = get_job_of(invocation, run);
    const bool is_watched = json_has_true(job, "watched");
    cJSON_Delete(job);
    return is_watched;
}

bool rollout_is_asked_for(const cJSON *run)
{
    const char *trigger = json_get_string(run, "trigger");
    return trigger != NULL && (strcmp(trigger, "manual") == 0 || strcmp(trigger, "replay") == 0);
}

static void append_advice(struct invocation *invocation, const cJSON *run)
{
    const cJSON *counts = rollout_counts(run);
    const char *id = json_get_string(run, "id");
    struct buffer *out = &invocation->out;
    const bool is_paused = !is_terminal(run) && json_has_true(counts, "paused");
    const bool is_restored = json_has_string(run, "reason", "restored");
    const bool has_unknown = !is_restored && json_get_int(counts, "unknown", 0) > 0;
    const bool has_failed = is_terminal(run) && !is_restored && !json_has_string(run, "status", "cancelled") &&
                            (has_unknown || json_get_int(counts, "failed", 0) > 0);
    const bool has_cancelled =
        is_terminal(run) && json_get_int(counts, "cancelled", 0) > 0 && json_has_string(run, "reason", "user");
    const bool has_missed =
        is_terminal(run) && !has_failed && json_get_int(counts, "skipped", 0) > 0 &&
        (json_has_string(run, "reason", "host_absent") || json_has_string(run, "reason", "host_paused") ||
         json_has_string(run, "reason", "host_lost") || json_has_string(run, "reason", "rollout") ||
         json_has_string(run, "reason", "missed"));
    if ((has_unknown || has_failed || has_missed || is_restored) && is_of_watched_job(invocation, run))
        return; /* nothing can repeat it */
    buffer_append_string(
        out, is_paused || is_restored || has_unknown || has_failed || has_missed || has_cancelled ? "\n" : "");
    if (is_restored)
        buffer_append_string(out,
                             "The unknown hosts may have run it. Check there before a replay: chronos agent status\n");
    if (is_paused && !rollout_is_asked_for(run) && rollout_job_is_paused(invocation, run))
        buffer_append_string(out,
                             "A pause of the job holds the further hosts. To see its end: chronosctl pause list\n");
    else if (is_paused)
        buffer_appendf(out, "To continue: chronosctl run resume %s\n", id);
    if (has_unknown)
        buffer_appendf(out, "To stop waiting for a lost host: chronosctl run give-up %s HOST\n", id);
    if (has_cancelled)
        buffer_appendf(out, "To do the rest: chronosctl retry %s\n", id);
    else if (has_failed || has_missed)
        buffer_appendf(out, "To repeat it on the %s: chronosctl retry %s\n",
                       has_failed ? "failed hosts" : "hosts that missed it", id);
}

int rollout_describe(struct invocation *invocation, const cJSON *run)
{
    cJSON *grid = NULL;
    if (json_get_string(run, "id") == NULL || json_get_int(rollout_counts(run), "total", 0) == 0)
        return EXIT_CODE_OK;
    int code = host_call(invocation, "GET", "executions", json_get_string(run, "id"), "/grid", NULL, &grid);
    if (code == EXIT_CODE_OK)
        code = append_grid(invocation, grid);
    cJSON_Delete(grid);
    if (code != EXIT_CODE_OK)
        return code;
    buffer_append_char(&invocation->out, '\n');
    code = outputs_show(invocation, run, OUTPUTS_BRIEF);
    append_advice(invocation, run);
    return code;
}

/* --- replays --- */

bool rollout_is_used(struct invocation *invocation, const char *job)
{
    cJSON *answer = NULL;
    const bool is_used = host_call(invocation, "GET", "jobs", job, NULL, NULL, &answer) == EXIT_CODE_OK &&
                         job_hosts(answer) != NULL && json_has_true(json_get(answer, "placement"), "all");
    cJSON_Delete(answer);
    return is_used;
}

/* Both grids are in the order of the hosts' serials, and the hosts of the replay are among the old ones. */
static void find_left_out(const cJSON *old, const cJSON *replay, cJSON *names)
{
    const cJSON *name, *next = cJSON_GetArrayItem(json_get(replay, "names"), 0);
    const char *letter = json_get_string(old, "states");
    cJSON_ArrayForEach(name, json_get(old, "names")) {
        if (letter == NULL || *letter == '\0')
            return;
        if (cJSON_Compare(name, next, true))
            next = next->next;
        else if (strchr("fuc", *letter) != NULL) /* cJSON accepts NULL; without memory, less is shown */
            (void)cJSON_AddItemToArray(names, cJSON_Duplicate(name, false));
        letter++;
    }
}

void rollout_warn_of_left_out(struct invocation *invocation, const char *old, const char *replay)
{
    cJSON *before = NULL, *after = NULL, *names = cJSON_CreateArray();
    struct buffer text;
    buffer_init(&text, OUT_BYTES_MAX);
    if (names != NULL && host_call(invocation, "GET", "executions", old, "/grid", NULL, &before) == EXIT_CODE_OK &&
        host_call(invocation, "GET", "executions", replay, "/grid", NULL, &after) == EXIT_CODE_OK) {
        find_left_out(before, after, names);
        name_ranges_fold(names, &text);
    }
    if (text.size > 0)
        warn_user(NULL, "the replay left out %.*s, where the old run did not succeed either", LINE_BYTES_MAX,
                  text.data);
    buffer_deinit(&text);
    cJSON_Delete(names);
    cJSON_Delete(before);
    cJSON_Delete(after);
}

/* --- the wait --- */

struct waiting {
    const volatile sig_atomic_t *signal_caught;
    int64_t until_ms; /* of the open request */
    bool shows_progress, has_line, has_told_pause;
};

static bool is_interrupted(const struct waiting *waiting)
{
    return waiting->signal_caught != NULL && *waiting->signal_caught != 0;
}

static bool is_time_to_look(void *arg)
{
    const struct waiting *waiting = arg;
    return is_interrupted(waiting) || clock_monotonic_ms() >= waiting->until_ms;
}

static bool ignore_piece(void *arg, const char *data, size_t size)
{
    (void)arg;
    (void)data;
    (void)size;
    return true;
}

/* The output of a rollout is empty, and following it ends with the run. Errors show in the next request. */
static void wait_at_server(struct invocation *invocation, const char *id, struct waiting *waiting)
{
    struct buffer path;
    struct response response;
    struct error ignored;
    api_path(&path, "executions", id, "/output?follow=true");
    waiting->until_ms = clock_monotonic_ms() + (waiting->shows_progress ? LOOK_MS : QUIET_LOOK_MS);
    const struct request request = {
        .method = "GET", .path = path.data, .piece = ignore_piece, .piece_arg = waiting, .is_over = is_time_to_look};
    if (client_call(invocation->client, &request, &response, &ignored) == STATUS_OK)
        response_deinit(&response);
    buffer_deinit(&path);
}

static void clear_line(struct waiting *waiting)
{
    if (waiting->has_line)
        (void)fputs("\r\x1b[K", stderr);
    waiting->has_line = false;
}

static void show_progress(struct waiting *waiting, const char *id, const cJSON *counts)
{
    struct buffer line;
    if (json_has_true(counts, "paused") && !waiting->has_told_pause)
        complain(NULL, "the run is paused; chronosctl run resume %s continues it", id);
    waiting->has_told_pause = json_has_true(counts, "paused");
    buffer_init(&line, LINE_BYTES_MAX);
    rollout_append_counts(counts, &line);
    waiting->has_line = waiting->shows_progress && line.failed == STATUS_OK;
    if (waiting->has_line)
        (void)fprintf(stderr, "%.79s", line.data);
    buffer_deinit(&line);
}

int rollout_wait(struct invocation *invocation, const char *id, const volatile sig_atomic_t *signal_caught, cJSON **ret)
{
    const char *terminal = getenv("TERM");
    struct waiting waiting = {
        .signal_caught = signal_caught,
        .shows_progress = isatty(STDERR_FILENO) == 1 && terminal != NULL && strcmp(terminal, "dumb") != 0};
    for (int64_t pause_ms = 0;;) {
        cJSON *run = NULL;
        wait_at_server(invocation, id, &waiting);
        const bool has_waited = is_time_to_look(&waiting);
        clear_line(&waiting);
        const int code = get_execution(invocation, id, &run);
        if (code != EXIT_CODE_OK)
            return code;
        if (is_terminal(run) || is_interrupted(&waiting)) {
            *ret = run;
            return EXIT_CODE_OK;
        }
        show_progress(&waiting, id, rollout_counts(run));
        cJSON_Delete(run);
        pause_ms = has_waited ? 0 : poll_pause(pause_ms);
    }
}
