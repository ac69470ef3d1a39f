/* Shows a round, and follows it to its end. */
#include <stdio.h>
#include <unistd.h>

#include "ctl/client/resolve.h"
#include "ctl/client/rest.h"
#include "ctl/commands/executions.h"
#include "ctl/commands/round/draw.h"
#include "ctl/commands/round/round.h"
#include "ctl/commands/round/hook_names.h"
#include "ctl/commands/round/steps.h"
#include "ctl/terminal/card.h"
#include "ctl/terminal/screen.h"
#include "ctl/terminal/show.h"
#include "ctl/terminal/text.h"
#include "lib/base/cleanup.h"
#include "lib/base/clock.h"
#include "lib/base/json_get.h"
#include "lib/base/map.h"
#include "lib/base/system_clock.h"

enum { REDRAW_MS = 250, REDRAW_LARGE_MS = 1000, NEWS_MAX = 20 /* lines about one answer */ };

int round_get(struct invocation *invocation, const char *id, cJSON **ret)
{
    struct buffer path;
    api_path(&path, "rounds", id, NULL);
    const int code = rest_json(invocation, NULL, &(struct request){.method = "GET", .path = path.data}, ret, NULL);
    buffer_deinit(&path);
    if (code == EXIT_CODE_OK)
        hook_names_insert(invocation, *ret);
    return code;
}

static void draw(const struct invocation *invocation, const cJSON *round, bool is_whole, struct buffer *out)
{
    struct round_drawing how = {.now_ms = invocation->now_ms,
                                .colour = invocation->colour,
                                .for_people = invocation->for_people,
                                .is_whole = is_whole};
    if (invocation->out_is_terminal)
        how.columns = screen_known_columns();

    auto_buffer struct buffer due = {.limit = CELL_TEXT_MAX};
    int64_t due_ms;
    if (invocation->for_people && json_get_time(round, "scheduled_time", &due_ms))
        say_time(invocation, due_ms, NULL, &due);
    how.due = due.data;
    round_draw(round, &how, out);
}

int round_show(struct invocation *invocation, const cJSON *round, bool is_whole)
{
    const char *id = json_get_string(round, "id");
    if (invocation->format == FORMAT_TABLE) {
        draw(invocation, round, is_whole, &invocation->out);
    } else if (invocation->format != FORMAT_NAME) {
        return invocation_show(invocation, round);
    } else if (id != NULL) {
        text_append_safe(&invocation->out, id, strlen(id), TEXT_ONE_LINE);
        buffer_append_char(&invocation->out, '\n');
    }
    return EXIT_CODE_OK;
}

/* --- progress --- */

static const cJSON *steps_of(const cJSON *round)
{
    return json_get(round, "steps");
}

static bool is_large(const cJSON *round)
{
    return cJSON_GetArraySize(steps_of(round)) > STEPS_SHOWN_MAX;
}

static bool is_news(const cJSON *step, const cJSON *before, bool only_trouble)
{
    const char *status = json_get_string(step, "status");
    if (step_awaits_approval(step))
        return !step_awaits_approval(before);
    if (status == NULL || json_has_string(before, "status", status))
        return false;
    return only_trouble ? step_has_failed(step) : strcmp(status, "waiting") != 0 && strcmp(status, "pending") != 0;
}

static void report_step(const cJSON *step)
{
    const char *run = json_get_string(step, "execution_id");
    char time[RELATIVE_TEXT_SIZE] = "";
    struct buffer details;
    buffer_init(&details, CELL_TEXT_MAX);
    if (json_get_int(step, "duration_ms", -1) >= 0)
        show_elapsed(json_get_int(step, "duration_ms", 0), time);
    if (step_awaits_approval(step) && run != NULL)
        buffer_appendf(&details, "waits for chronosctl run approve %s", run);
    else if (!json_has_string(step, "status", "success"))
        step_details_append(step, &details);
    complain(NULL, "step %s: %s%s%s%s%s", step_name(step), json_get_string(step, "status"), time[0] ? " after " : "",
             time, details.size > 0 ? ", " : "", details.size > 0 ? details.data : "");
    buffer_deinit(&details);
}

/* Lines for a log. Steps can join a round, so their positions change. Returns whether there was any news. */
static bool report_changes(const cJSON *round, const cJSON *before)
{
    const bool only_trouble = is_large(round);
    struct map known;
    cJSON *step;
    const char *job;
    int count = 0;
    map_init(&known);
    cJSON_ArrayForEach(step, steps_of(before))
        if ((job = json_get_string(step, "job_id")) != NULL &&
            map_put(&known, job, strlen(job), step, NULL) != STATUS_OK)
            break; /* the others are reported again */
    cJSON_ArrayForEach(step, steps_of(round))
        if ((job = json_get_string(step, "job_id")) != NULL &&
            is_news(step, map_get(&known, job, strlen(job)), only_trouble) && count++ < NEWS_MAX)
            report_step(step);
    map_deinit(&known);
    return count > 0;
}

static void redraw(const struct invocation *invocation, const cJSON *round)
{
    struct buffer text;
    enum screen_key key;
    buffer_init(&text, OUT_BYTES_MAX);
    draw(invocation, round, false, &text);
    if (text.failed == STATUS_OK)
        screen_draw(&text);
    buffer_deinit(&text);
    screen_wait_key(-1, is_large(round) ? REDRAW_LARGE_MS : REDRAW_MS, &key);
}

static int read_again(struct invocation *invocation, const char *id, cJSON **round, cJSON **before)
{
    cJSON *next;
    const int code = round_get(invocation, id, &next);
    if (code != EXIT_CODE_OK)
        return code;
    invocation->now_ms = clock_wall_ms();
    cJSON_Delete(*before);
    *before = *round;
    *round = next;
    return EXIT_CODE_OK;
}

/* Replaces *round by newer answers until it has ended, or a signal ends the live picture. */
static int wait_for_end(struct invocation *invocation, const char *id, cJSON **round)
{
    const bool is_table = invocation->format == FORMAT_TABLE;
    const bool is_live = is_table && invocation->out_is_terminal && tcgetpgrp(STDOUT_FILENO) == getpgrp();
    cJSON *before = NULL;
    int64_t pause_ms = 0;
    int code = EXIT_CODE_OK;
    if (is_live)
        (void)screen_open(); /* it needs no keys */
    while (code == EXIT_CODE_OK && !is_terminal(*round) && !screen_is_over()) {
        if (is_live)
            redraw(invocation, *round);
        else
            pause_ms = poll_pause(report_changes(*round, before) ? 0 : pause_ms);
        code = read_again(invocation, id, round, &before);
    }
    if (is_live)
        screen_close();
    if (is_live && code != EXIT_CODE_OK) /* the reason has vanished with the screen */
        complain(NULL, "cannot follow the round any further; try chronosctl round get %s --wait", id);
    cJSON_Delete(before);
    return code;
}

int round_follow(struct invocation *invocation, const char *id)
{
    cJSON *round;
    int code = invocation_print(invocation);
    if (code == EXIT_CODE_OK)
        code = round_get(invocation, id, &round);
    if (code != EXIT_CODE_OK)
        return code;
    if (!is_terminal(round))
        code = wait_for_end(invocation, id, &round);
    if (code == EXIT_CODE_OK)
        code = round_show(invocation, round, false);
    if (code == EXIT_CODE_OK && !json_has_string(round, "status", "success"))
        code = is_terminal(round) ? EXIT_CODE_RUN_FAILED : EXIT_CODE_REFUSED;
    cJSON_Delete(round);
    return code;
}

/* The answer names the runs set by set; those of one set share a round. */
static int follow_sets(struct invocation *invocation, const cJSON *answer, int sets)
{
    const cJSON *id, *ids = json_get(answer, "executions");
    const int runs_of_set = cJSON_GetArraySize(ids) > sets ? cJSON_GetArraySize(ids) / sets : 1;
    int worst = EXIT_CODE_OK, index = 0;
    cJSON_ArrayForEach(id, ids) {
        if (index++ % runs_of_set != 0 || !cJSON_IsString(id))
            continue;
        const int code = round_follow(invocation, id->valuestring);
        if (code != EXIT_CODE_OK && code != EXIT_CODE_RUN_FAILED)
            return code;
        worst = code != EXIT_CODE_OK ? code : worst;
    }
    return worst;
}

/* The success of the first job must not read as that of the whole pipeline. Frees `answer`. */
static int follow_first_job(struct invocation *invocation, cJSON *answer, const char *what)
{
    char id[REFERENCE_SIZE];
    (void)snprintf(id, sizeof id, "%s", json_get_text(answer, "id"));
    const int code = follow_runs(invocation, answer, what);
    if (code != EXIT_CODE_OK || invocation->format != FORMAT_TABLE ||
        !arguments_switch(&invocation->arguments, "wait", false))
        return code;

    auto_json cJSON *round = rest_peek(invocation, "rounds", id, NULL);
    if (cJSON_GetArraySize(json_get(round, "steps")) > 1)
        say_line(invocation, "  Other jobs run after it; for their results: chronosctl round get %s --wait",
                 say_id(invocation, id));
    return EXIT_CODE_OK;
}

int round_follow_runs(struct invocation *invocation, cJSON *answer, const char *what)
{
    const char *id = json_get_string(answer, "id");
    if (!arguments_switch(&invocation->arguments, "wait-dependents", false) || id == NULL)
        return follow_first_job(invocation, answer, what);
    const int sets = (int)json_get_int(answer, "sets", 1);
    int code = invocation->format == FORMAT_TABLE ? show_execution_done(invocation, answer, what) : EXIT_CODE_OK;
    if (code == EXIT_CODE_OK)
        code = sets > 1 ? follow_sets(invocation, answer, sets) : round_follow(invocation, id);
    cJSON_Delete(answer);
    return code;
}
