/* --wait without -o. Each attempt is shown once, in order, and the last line is the result.
 *
 * Only the run decides the exit code. Output that cannot be read does not end the wait. */
#include <stdio.h>

#include "ctl/commands/executions.h"
#include "ctl/commands/host/rollout.h"
#include "ctl/commands/round/steps.h"
#include "ctl/commands/run_view.h"
#include "ctl/terminal/output.h"
#include "ctl/terminal/result.h"
#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/base/system_clock.h"
#include "state/words/result.h"

struct progress {
    struct invocation *invocation;
    const char *id;
    int64_t started, ended;      /* the last attempts whose start and end were shown */
    int64_t printed;             /* bytes of the output of `started` */
    char wait[RESULT_TEXT_SIZE]; /* the last reason to wait that was shown */
};

static void say_start(const struct progress *p, const cJSON *run, const cJSON *attempt)
{
    auto_buffer struct buffer text = {.limit = CELL_TEXT_MAX};
    if (json_get(run, "params") != NULL) {
        buffer_append_string(&text, " with ");
        step_values_append(json_get(run, "params"), &text);
    }

    const char *host = json_get_string(json_get(attempt, "host") != NULL ? attempt : run, "host");
    const char *machine = host != NULL ? host : json_get_string(attempt, "node_id");
    if (machine != NULL)
        buffer_appendf(&text, " on %s", machine);
    buffer_appendf(&text, " (run %s", say_id(p->invocation, p->id));
    if (p->started > 1)
        buffer_appendf(&text, ", attempt %lld", (long long)p->started);
    say_line(p->invocation, "Started %s%s)", json_get_text(run, "job_name"), text.size > 0 ? text.data : "");

    /* The note is about the newest attempt. It says that the node is a substitute, and for which one. */
    const bool is_newest = attempt == NULL || attempt->next == NULL;
    if (is_newest && json_get_string(run, "placement_note") != NULL)
        say_line(p->invocation, "  Note: it %s", json_get_text(run, "placement_note"));
}

static void say_wait(struct progress *p, const cJSON *run)
{
    const bool has_reason = json_get_string(run, "reason") != NULL || json_get_string(run, "waiting_for") != NULL;
    auto_buffer struct buffer text = {.limit = sizeof p->wait - 1};
    result_append_text(run, &text);
    const bool is_news = has_reason && text.size > 0 && strcmp(text.data, p->wait) != 0;
    if (!is_news)
        return;
    (void)snprintf(p->wait, sizeof p->wait, "%s", text.data);

    p->invocation->now_ms = clock_wall_ms();
    auto_buffer struct buffer room = {.limit = CELL_TEXT_MAX};
    int64_t at_ms;
    if (json_get_time(run, "next_attempt_at", &at_ms)) {
        if (json_has_string(run, "reason", "retry")) {
            buffer_clear(&text);
            buffer_append_string(&text, "will be retried ");
        } else {
            buffer_append_string(&text, "; its next attempt is due ");
        }
        if (at_ms > p->invocation->now_ms)
            people_append_distance(&text, at_ms, p->invocation->now_ms);
        else
            buffer_append_string(&text, "now");
    }
    say_line(p->invocation, "Run %s %s", say_id(p->invocation, p->id),
             run_view_reword(p->invocation, run, text.data, &room));
    if (step_awaits_approval(run))
        say_line(p->invocation, "  To approve it: chronosctl run approve %s", p->id);
}

/* Reports the attempts that did not end the run. Returns the first attempt that was not shown yet, or NULL. */
static const cJSON *say_ended_attempts(struct progress *p, const cJSON *run)
{
    const cJSON *attempt;
    cJSON_ArrayForEach(attempt, json_get(run, "attempts")) {
        const int64_t number = json_get_int(attempt, "attempt", 0);
        if (number > p->started)
            return attempt;

        const bool ends_run = attempt->next == NULL && is_terminal(run);
        const bool is_news = number > p->ended && json_get_string(attempt, "outcome") != NULL;
        if (!is_news || ends_run)
            continue;
        char label[48];
        (void)snprintf(label, sizeof label, "Attempt %lld ", (long long)number);
        run_view_result(p->invocation, label, attempt);
        p->ended = number;
    }
    return NULL;
}

static int say_end(const struct progress *p, const cJSON *run)
{
    struct invocation *invocation = p->invocation;

    /* The record has the beginning and the end of the output, even if its node has not kept it. */
    const char *excerpt = p->printed == 0 ? json_get_text(run, "output") : "";
    const size_t size = strlen(excerpt);
    output_append(&invocation->out, excerpt, size, invocation->colour);
    if (size > 0 && excerpt[size - 1] != '\n')
        buffer_append_char(&invocation->out, '\n');
    const int64_t written = json_get_int(run, "output_bytes", 0);
    if (p->printed + (int64_t)size < written)
        say_line(invocation, "This is not the whole output, which had %lld bytes.", (long long)written);

    run_view_result(invocation, "", run);
    const bool is_done = json_has_string(run, "status", "success") && !rollout_was_missed(run);
    return is_done ? EXIT_CODE_OK : EXIT_CODE_RUN_FAILED;
}

/* The outputs of many hosts are grouped, which is possible only at the end. */
static int follow_rollout(struct progress *p, const cJSON *run)
{
    if (step_awaits_approval(run))
        say_wait(p, run);
    else
        say_start(p, run, NULL);

    auto_json cJSON *ended = NULL;
    int code = invocation_print(p->invocation);
    if (code == EXIT_CODE_OK)
        code = rollout_wait(p->invocation, p->id, NULL, &ended);
    if (code == EXIT_CODE_OK)
        code = outputs_show(p->invocation, ended, OUTPUTS_WHOLE);
    if (code != EXIT_CODE_OK)
        return code;
    return say_end(p, ended);
}

int run_follow(struct invocation *invocation, const char *id)
{
    struct progress p = {.invocation = invocation, .id = id};
    for (int64_t pause_ms = 0;;) {
        auto_json cJSON *run = NULL;
        int code = get_execution(invocation, id, &run);
        if (code != EXIT_CODE_OK)
            return code;
        if (rollout_counts(run) != NULL)
            return follow_rollout(&p, run);

        const cJSON *attempt = say_ended_attempts(&p, run);
        if (attempt != NULL) {
            p.started = json_get_int(attempt, "attempt", 0);
            p.wait[0] = '\0';
            say_start(&p, run, attempt);
        } else if (is_terminal(run)) {
            return say_end(&p, run);
        } else {
            say_wait(&p, run);
        }

        code = invocation_print(invocation);
        if (code != EXIT_CODE_OK)
            return code;
        if (attempt != NULL)
            p.printed = print_attempt_output(invocation, id, p.started);
        pause_ms = attempt != NULL ? 0 : poll_pause(pause_ms);
    }
}

int run_follow_all(struct invocation *invocation, const cJSON *runs)
{
    const int count = cJSON_GetArraySize(runs);
    int succeeded = 0;
    const cJSON *run;
    cJSON_ArrayForEach(run, runs) {
        const int code = run_follow(invocation, json_get_text(run, "id"));
        if (code != EXIT_CODE_OK && code != EXIT_CODE_RUN_FAILED)
            return code;
        succeeded += code == EXIT_CODE_OK;
    }

    if (count > 1)
        say_line(invocation, "%d of %d runs succeeded", succeeded, count);
    return succeeded == count ? EXIT_CODE_OK : EXIT_CODE_RUN_FAILED;
}
