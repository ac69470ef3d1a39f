/* Holds a job's first start outside the sandbox until SANDBOX_LEAVE is committed. Otherwise a crash of this node could
 * let the repetition run in the sandbox of another. One command is in flight, and the next takes all that wait.
 *
 * A held attempt has `in_dispatcher`, like an attempt that the dispatcher prepares, so nothing frees it. */
#include "lib/base/cleanup.h"
#include "lib/base/codec.h"
#include "lib/base/invariant.h"
#include "node/runner/consent/consent.h"
#include "node/runner/starts.h"

/* NULL: the end. */
static struct attempt *take_attempt(struct runner *runner, struct reader *tokens)
{
    if (tokens->at == tokens->end)
        return NULL;
    return attempts_by_token(&runner->attempts, take_u64(tokens));
}

static void release(struct runner *runner, bool is_committed)
{
    struct buffer *proposed = &runner->consent->proposed;
    struct reader tokens = reader_of(proposed->data, proposed->size);
    for (struct attempt *attempt; (attempt = take_attempt(runner, &tokens)) != NULL;)
        if (starts_check_held(runner, attempt, is_committed))
            starts_dispatch(runner, attempt);

    buffer_clear(proposed);
    attempts_wake(&runner->attempts); /* the loop sends the reports */
}

static void propose_waiting(struct runner *runner);

static void on_committed(void *arg, uint64_t token, const struct outcome *outcome)
{
    struct runner *runner = arg;
    (void)token;
    if (runner->stage >= RUNNER_FLUSHING || runner->consent == NULL)
        return;

    release(runner, outcome->status == STATUS_OK && outcome->result.status == STATUS_OK);
    propose_waiting(runner);
}

static enum status propose(struct runner *runner, struct error *err)
{

    auto_buffer struct buffer jobs = {.limit = ENTRY_SIZE_MAX};
    struct reader tokens = reader_of(runner->consent->proposed.data, runner->consent->proposed.size);
    for (const struct attempt *attempt; (attempt = take_attempt(runner, &tokens)) != NULL;)
        buffer_append(&jobs, attempt->job_id.bytes, sizeof attempt->job_id.bytes);

    auto_buffer struct buffer command = {.limit = ENTRY_SIZE_MAX};
    sandbox_leave_encode(runner->node_id, buffer_bytes(&jobs), &command);
    if (jobs.failed || command.failed)
        return error_no_memory(err);
    return cluster_propose(runner->cluster, PROPOSE_REPORT, buffer_bytes(&command),
                           (struct waiter){on_committed, runner, 0}, err);
}

static void propose_waiting(struct runner *runner)
{
    struct consent *consent = runner->consent;
    if (consent->proposed.size > 0 || consent->waiting.size == 0)
        return;

    const struct buffer empty = consent->proposed;
    consent->proposed = consent->waiting;
    consent->waiting = empty;

    struct error ignored; /* the leader assigns the runs again */
    if (propose(runner, &ignored) != STATUS_OK)
        release(runner, false);
}

void first_start_hold(struct runner *runner, struct attempt *attempt)
{
    invariant(attempt->outside_user[0] != '\0');

    struct buffer *waiting = &runner->consent->waiting;
    if (waiting->size == 0)
        buffer_clear(waiting); /* forgets an earlier lack of memory */
    put_u64(waiting, attempt->token);
    if (waiting->failed) {
        attempt_give_back(runner, attempt, REASON_CAPACITY);
        return;
    }

    attempt->in_dispatcher = true;
    propose_waiting(runner);
}
