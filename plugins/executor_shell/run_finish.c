/* Gives the result of a run to the host. */
#include <assert.h>
#include <stdlib.h>
#include <unistd.h>

#include <chronos/ext/draft/secrets.h>

#include "supervisor_internal.h"

struct run_list *supervisor_list_of(struct supervisor *s, const struct run *run)
{
    if (run->state == RUN_WAITING) {
        return &s->waiting;
    }
    return run->deadline_ns != 0 || run->pending_signal != 0 ? &s->timed : &s->running;
}

static void forget(struct supervisor *s, struct run *run)
{
    (void)pthread_mutex_lock(&s->lock);
    run_table_remove(&s->table, run);
    for (struct run **at = &s->cancel_inbox; run->cancel_posted && *at != NULL; at = &(*at)->cancel_next) {
        if (*at == run) {
            *at = run->cancel_next;
            break;
        }
    }
    (void)pthread_mutex_unlock(&s->lock);
}

/* Every run completes here. */
void run_finish(struct supervisor *s, struct run *run, const struct chronos_result *result)
{
    assert(run->state != RUN_DONE);
    run_list_remove(supervisor_list_of(s, run), run);
    for (int i = 0; i < 2; i++) {
        if (run->state == RUN_LINGERING) {
            run_pipe_leave(s, &run->pipes[i]);
        } else {
            run_pipe_close(s, &run->pipes[i]);
        }
    }
    run->state = RUN_DONE;
    run_output_end(&run->output, run->pid, chronos_output_is_whole(result));
    forget(s, run);
    /* NOTFOUND: the host has given up the run in the meantime. */
    (void)s->host->ops->complete(s->host, run->token, result);
    run_list_append(&s->done, run);
}

void run_finish_with(struct supervisor *s, struct run *run, int32_t outcome, int32_t retry, const char *message)
{
    struct chronos_result result = outcome_plain(outcome, retry, message);

    run_finish(s, run, &result);
}

/* A failure keeps its own message. */
static void add_outputs(struct run *run, struct chronos_result *result, char *message)
{
    static_assert((int)MESSAGE_SIZE >= (int)OUTPUTS_PROBLEM_SIZE, "it fits");
    char ignored[MESSAGE_SIZE];
    const bool is_success = result->outcome == CHRONOS_OUTCOME_SUCCESS;

    /* Without memory, the outputs are missing, and the host fails the attempt. */
    const off_t length = lseek(run->outputs_fd, 0, SEEK_END);
    char *text = length > 0 ? malloc((size_t)length) : NULL;
    const ssize_t size = text != NULL ? pread(run->outputs_fd, text, (size_t)length, 0) : 0;

    char *problem = is_success ? message : ignored;
    if (run_outputs_read(&run->job.outputs, size > 0 ? text : "", size > 0 ? (size_t)size : 0, problem)) {
        run_outputs_give(&run->job.outputs, result);
    } else if (is_success) {
        result->outcome = CHRONOS_OUTCOME_FAILED;
        result->message = message;
    }
    free(text);
}

void run_finish_exited(struct supervisor *s, struct run *run)
{
    char message[MESSAGE_SIZE];
    struct chronos_result result = outcome_of_exit(run, message);

    if (run->outputs_fd >= 0) {
        add_outputs(run, &result, message);
    }
    outcome_warn_of_long_input(run, &result, message);
    run_finish(s, run, &result);
}

void run_fail_waiting(struct supervisor *s, const char *cause, const char *message)
{
    struct chronos_result result = outcome_plain(CHRONOS_OUTCOME_FAILED, CHRONOS_RETRY_BY_OUTCOME, message);

    result.cause = cause;
    while (s->waiting.first != NULL) {
        run_finish(s, s->waiting.first, &result);
    }
}
