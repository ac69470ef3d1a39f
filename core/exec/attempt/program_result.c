#include "exec/attempt/program_result.h"

#include <stdio.h>

#include "exec/attempt/output_end.h"
#include "exec/attempt/verdict.h"
#include "state/notices/notices.h"

#define STILL_RUNNING "still_running" /* see policy_loss_is_final */

struct result_form {
    const char *start;
    bool is_lost, is_final;
};

void last_line_read(struct last_line *line, struct bytes output)
{
    const char *first = output.data, *end = first + output.size;
    while (end > first && end[-1] == '\n')
        end--;

    if (end > first) {
        const char *newline = memrchr(first, '\n', (size_t)(end - first));
        if (newline != NULL || line->has_ended)
            *line = (struct last_line){.size = 0};

        const char *at = newline != NULL ? newline + 1 : first;
        while (at < end && line->size < sizeof line->start - 1)
            line->start[line->size++] = *at++;
    }
    line->has_ended |= end < first + output.size;
}

static const char *skip_start(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0 ? text + strlen(start) : text;
}

/* Returns NULL if the last line is no result line. */
static const struct result_form *find_form(const struct last_line *line)
{
    static const struct result_form forms[] = {{RESULT_FAILED, false, false},
                                               {RESULT_FAILED_FINALLY, false, true},
                                               {RESULT_LOST, true, false},
                                               {RESULT_LOST_FINALLY, true, true}};

    const char *text = skip_start(line->start, "stderr: "); /* if the node keeps the streams apart */
    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++)
        if (skip_start(text, forms[i].start) != text)
            return &forms[i];
    return NULL;
}

static void take_error(struct attempt *attempt, const struct result_form *form)
{
    output_end_write(attempt->capture, 1, attempt->message);
    verdict_set_error(attempt, skip_start(attempt->message, form->start));
}

/* A run that was to be stopped gets no further attempt, because its work may continue. */
static void lose(struct attempt *attempt, bool is_final)
{
    struct run_report *report = &attempt->report;
    report->outcome = RUN_LOST;
    report->reason = reason_is_interruption(attempt->cancel) ? attempt->cancel : REASON_EXECUTOR_FAILED;
    report->exit_code = -1;
    report->term_signal = 0;

    attempt->cause[0] = '\0';
    if (is_final || attempt->cancel != REASON_NONE) {
        report->retry = CHRONOS_RETRY_NO;
        memcpy(attempt->cause, STILL_RUNNING, sizeof STILL_RUNNING);
    }

    if (attempt->cancel == REASON_TIMEOUT) {
        char limit[DURATION_TEXT_SIZE], error[2 * ERROR_TEXT_SIZE];
        duration_format(attempt_start_limit_ms(attempt), limit);
        (void)snprintf(error, sizeof error, "timed out after %s (timeout of the job); %s", limit, attempt->message);
        verdict_set_error(attempt, error);
    }
}

/* The program of `ssh` exits by itself only when it knows what has happened on the other machine. */
static bool judge_killed_client(struct attempt *attempt)
{
    const bool was_killed = attempt->result.term_signal != 0 || attempt->result.outcome == CHRONOS_OUTCOME_LOST;
    if (!attempt->is_remote || !was_killed)
        return false;

    if (attempt->cancel != REASON_NONE) {
        verdict_set_error(attempt, "the other machine did not confirm the stop, so the command may still run");
    } else {
        char error[2 * ERROR_TEXT_SIZE];
        (void)snprintf(error, sizeof error, "the result is unknown, because the client on the node was killed: %s",
                       attempt->message);
        verdict_set_error(attempt, error);
    }
    lose(attempt, false);
    return true;
}

bool program_result_judge(struct attempt *attempt)
{
    if (!attempt->is_of_program || attempt->result.outcome == CHRONOS_OUTCOME_SUCCESS)
        return false;
    if (judge_killed_client(attempt))
        return true;

    const struct result_form *form = find_form(&attempt->last_line);
    if (form == NULL)
        return false;
    if (form->is_lost) {
        take_error(attempt, form);
        lose(attempt, form->is_final);
        return true;
    }

    attempt->report.exit_code = -1; /* so that no rule for exit codes turns the failure into a success */
    if (form->is_final)
        attempt->report.retry = CHRONOS_RETRY_NO;
    if (attempt->cancel != REASON_NONE)
        return false;

    attempt->report.outcome = RUN_FAILED;
    take_error(attempt, form);
    return true;
}
