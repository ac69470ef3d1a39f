/* Decides whether a new run of a set starts, waits or is skipped. It reads only the open runs of that set, so the work
 * does not grow with the number of sets. A run is never dropped or replaced for another set. */
#include "lib/base/array.h"
#include "state/problems/problems.h"
#include "state/rounds/values.h"
#include "state/runs/apply/runs_internal.h"
#include "state/runs/excluded_hours.h"
#include "state/sets/apply/sets_internal.h"

enum { STEP_ROLLOUTS_MAX = 100 }; /* of a step on all hosts, at once: each reads the others on each host */

enum status list_runs_of_set(struct apply *a, const struct open_run *run, uint32_t *ret_count)
{
    struct state *state = a->state;
    struct rows rows = apply_rows(a, KEY(&set_runs_table, run->serial, values_key(run->extras.params)));
    *ret_count = 0;
    while (rows_next_key(&rows)) {
        if (!ARRAY_RESERVE(&state->open_runs, &state->open_run_capacity, *ret_count + 1))
            return rows_end(&rows, error_no_memory(a->err));
        state->open_runs[(*ret_count)++] = (struct job_open_run){.execution = key_id(&rows.key, 2)};
    }
    return rows_end(&rows, STATUS_OK);
}

/* --- the other runs of the set --- */

struct peers {
    uint32_t count, waiting;
    enum reason overlap;   /* why the new run may be dropped beside one of them; NONE: it may not */
    bool has_next_in_line; /* such a one waits for its turn */
};

static bool needs_own_turn(const struct job_spec *spec, const struct open_run *run)
{
    return run_delays_due_times(run) || (run->extras.round_flags & RUN_QUEUES) != 0 ||
           policy_keeps_turn(spec->concurrency, run->trigger);
}

static bool shares_lane(const struct open_run *run, const struct open_run *other)
{
    const bool is_elsewhere = run->pinned && other->pinned && run->node[0] != '\0' && other->node[0] != '\0' &&
                              strcmp(run->node, other->node) != 0;
    return other->phase != PHASE_APPROVAL && !is_elsewhere && !run_passes_held(run, other);
}

static bool has_same_trigger_options(const struct open_run *run, const struct open_run *other)
{
    return texts_equal(run->overrides, other->overrides) && !other->extras.lacks_values &&
           texts_equal(run->extras.only_hosts, other->extras.only_hosts);
}

/* A due time that was decided late waits for the runs that came after it was due. */
static bool does_its_work(const struct apply *a, const struct job_spec *spec, const struct open_run *run,
                          const struct open_run *other)
{
    const int64_t late_ms = a->wall_ms > run->scheduled_ms ? a->wall_ms - run->scheduled_ms : 0;
    if (needs_own_turn(spec, other) || !has_same_trigger_options(run, other) ||
        (run->trigger == TRIGGER_SCHEDULE && a->now_ms - other->created_ms <= late_ms) ||
        (run->trigger == TRIGGER_MANUAL && !values_include(other->extras.params, run->extras.params)))
        return false;
    return run_stands_in(a, spec, run, other);
}

static enum status count_peers(struct apply *a, const struct job_spec *spec, const struct open_run *run,
                               struct peers *ret)
{
    uint32_t count = 0;
    enum status status = list_runs_of_set(a, run, &count);
    *ret = (struct peers){.overlap = REASON_NONE};
    for (uint32_t i = 0; i < count && !status; i++) {
        struct open_run other;
        status = need_open(a, &a->state->open_runs[i].execution, &other);
        if (status || !shares_lane(run, &other))
            continue;
        ret->count++;
        ret->waiting += other.phase == PHASE_WAITING;
        if (!does_its_work(a, spec, run, &other))
            continue;
        ret->has_next_in_line |= other.phase == PHASE_WAITING;
        if (ret->overlap == REASON_NONE)
            ret->overlap = run_held_by(&other) != REASON_NONE ? run_held_by(&other) : REASON_OVERLAP;
    }
    return status;
}

/* --- the policy --- */

/* Each host judges a job with sets that runs on all hosts, so its runs do not wait for each other as a whole. */
static enum concurrency policy_of(const struct job_spec *spec)
{
    return spec->rules.set_count > 0 && spec->rules.on_all_hosts ? CONCURRENCY_ALLOW : spec->concurrency;
}

static enum reason skip_reason(const struct job_spec *spec, const struct open_run *run, const struct peers *peers)
{
    const struct set_crowd set = {.crowd = {.waiting = peers->waiting, .overlap = peers->overlap},
                                  .open = peers->count,
                                  .is_queued_already = peers->has_next_in_line && run->trigger == TRIGGER_SCHEDULE};
    const bool keeps_turn = needs_own_turn(spec, run) || spec->concurrency == CONCURRENCY_QUEUE_ALL;
    return policy_skip_reason_in_set(policy_of(spec), &set, keeps_turn);
}

static enum status replace_one(struct apply *a, struct job_marks *marks, struct open_run *other)
{
    if (other->phase == PHASE_ASSIGNED || other->phase == PHASE_RUNNING) {
        const bool has_reporter = other->node[0] != '\0' || other->extras.on_hosts;
        return has_reporter ? cancel_open_run(a, other, REASON_REPLACED) : STATUS_OK;
    }
    const struct run_end end = cancelled_end(a, other, REASON_REPLACED);
    return finish_run(a, other, true, marks, &end);
}

/* The end of a run may list the open runs of its job, so this walks the index. */
static enum status replace_peers(struct apply *a, const struct job_spec *spec, struct job_marks *marks,
                                 const struct open_run *run)
{
    struct rows rows = apply_rows(a, KEY(&set_runs_table, run->serial, values_key(run->extras.params)));
    enum status status = STATUS_OK;
    while (!status && rows_next_key(&rows)) {
        const struct id execution = key_id(&rows.key, 2);
        struct open_run other;
        status = need_open(a, &execution, &other);
        if (!status && shares_lane(run, &other) && !needs_own_turn(spec, &other) &&
            has_same_trigger_options(run, &other) && !(spec->rules.every_run_counts && other.phase == PHASE_WAITING))
            status = replace_one(a, marks, &other);
    }
    return rows_end(&rows, status);
}

/* The steps of all sets share the places of their job. */
static uint32_t places_of(const struct job_spec *spec)
{
    if (job_runs_sets(&spec->rules))
        return policy_places(CONCURRENCY_ALLOW, spec->max_concurrent);
    return spec->rules.on_all_hosts ? STEP_ROLLOUTS_MAX : policy_places(spec->concurrency, spec->max_concurrent);
}

enum status set_admit(struct apply *a, const struct job_spec *spec, struct job_marks *marks, struct open_run *run,
                      bool *ret_waits, enum reason *ret_skipped_as)
{
    const bool is_on_all_hosts = spec->rules.on_all_hosts != 0;
    struct peers peers;
    if (is_on_all_hosts && (run->trigger == TRIGGER_MANUAL || run->trigger == TRIGGER_DEPENDENCY) &&
        spec->concurrency != CONCURRENCY_REPLACE && (run->extras.round_flags & RUN_QUEUES) == 0)
        run->extras.round_flags |= RUN_HAS_OTHER_WORK; /* or it would reach only the hosts that are idle */
    enum status status = count_peers(a, spec, run, &peers);
    if (status)
        return status;
    *ret_skipped_as = marks->active >= SET_RUNS_MAX ? REASON_QUEUE_FULL : skip_reason(spec, run, &peers);
    if (*ret_skipped_as == REASON_NONE && peers.count > 0 &&
        policy_replaces(policy_of(spec), needs_own_turn(spec, run)))
        status = replace_peers(a, spec, marks, run);
    if (peers.waiting + 1 >= STEPS_WAITING_MAX)
        run->extras.round_flags |= RUN_FILLS_SET_QUEUE;
    const bool waits_for_set = peers.count > 0 && policy_of(spec) != CONCURRENCY_ALLOW && !is_on_all_hosts;
    *ret_waits = waits_for_set || marks->waiting > marks->asking || marks->active - marks->asking >= places_of(spec);
    return status;
}
