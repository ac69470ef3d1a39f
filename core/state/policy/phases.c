#include "state/policy/phases.h"

#include "lib/base/invariant.h"

void run_move(struct open_run *run, enum run_phase phase, enum reason reason)
{
    /* A ping starts a run in any phase. A run on hosts is ASSIGNED between its attempts. One that an edit
     * moves may have to wait for its turn. */
    static const uint32_t moves[] = {
        [0] = TO(PHASE_APPROVAL) | TO(PHASE_WAITING) | TO(PHASE_READY) | TO(PHASE_ASSIGNED) | TO(PHASE_RUNNING) |
              TO(PHASE_BACKOFF),
        [PHASE_APPROVAL] = TO(PHASE_WAITING) | TO(PHASE_READY) | TO(PHASE_RUNNING),
        [PHASE_WAITING] = TO(PHASE_READY) | TO(PHASE_ASSIGNED) | TO(PHASE_RUNNING),
        [PHASE_READY] = TO(PHASE_WAITING) | TO(PHASE_ASSIGNED) | TO(PHASE_RUNNING),
        [PHASE_ASSIGNED] = TO(PHASE_RUNNING) | TO(PHASE_READY) | TO(PHASE_BACKOFF),
        [PHASE_RUNNING] = TO(PHASE_ASSIGNED) | TO(PHASE_READY) | TO(PHASE_BACKOFF),
        [PHASE_BACKOFF] = TO(PHASE_ASSIGNED) | TO(PHASE_RUNNING) | TO(PHASE_READY),
    };
    invariant_of_move(moves, run->phase, phase);
    run->phase = phase;
    run->reason = reason;
    if (phase == PHASE_ASSIGNED || phase == PHASE_RUNNING) {
        run->extras.wait.node = (struct bytes){NULL, 0};
        run->extras.wait.until_ms = 0;
    }
}

void host_run_move(struct host_run *run, enum host_phase phase, enum reason reason)
{
    enum {
        /* Until its attempt is sent, each look at a host run decides anew. An agent may report that it has run it. */
        FROM_UNSENT = TO(HOST_DELAYED) | TO(HOST_ABSENT) | TO(HOST_WAITING) | TO(HOST_READY) | TO(HOST_ASSIGNED) |
                      TO(HOST_AWAITED) | TO(HOST_RUNNING) | TO(HOST_ENDED),
    };
    static const uint32_t moves[] = {
        [0] = TO(HOST_RUNNING),
        [HOST_DELAYED] = FROM_UNSENT,
        [HOST_ABSENT] = FROM_UNSENT,
        [HOST_WAITING] = FROM_UNSENT,
        [HOST_READY] = FROM_UNSENT,
        [HOST_ASSIGNED] = TO(HOST_RUNNING) | TO(HOST_UNKNOWN) | TO(HOST_REBOOTING) | TO(HOST_DELAYED) | TO(HOST_ENDED),
        [HOST_RUNNING] = TO(HOST_UNKNOWN) | TO(HOST_REBOOTING) | TO(HOST_DELAYED) | TO(HOST_AWAITED) | TO(HOST_ENDED),
        [HOST_UNKNOWN] = TO(HOST_RUNNING) | TO(HOST_REBOOTING) | TO(HOST_DELAYED) | TO(HOST_ENDED),
        [HOST_REBOOTING] = TO(HOST_UNKNOWN) | TO(HOST_ENDED),
        [HOST_AWAITED] = TO(HOST_RUNNING) | TO(HOST_DELAYED) | TO(HOST_ENDED),
        /* A lost run moves to another host, and a late report corrects an end. */
        [HOST_ENDED] = TO(HOST_DELAYED) | TO(HOST_RUNNING),
    };
    invariant_of_move(moves, run->phase, phase);
    run->phase = phase;
    run->reason = reason;
}

void rollout_move(struct rollout_row *row, enum rollout_stage stage)
{
    static const uint32_t moves[] = {
        [ROLLOUT_PENDING] = TO(ROLLOUT_SELECTING),
        [ROLLOUT_SELECTING] = TO(ROLLOUT_SELECTED),
        [ROLLOUT_SELECTED] = TO(ROLLOUT_SELECTING), /* its run moves, or it gets further hosts */
    };
    invariant_of_move(moves, row->stage, stage);
    row->stage = stage;
}
