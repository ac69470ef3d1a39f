/* TRIAL creates the temporary job, its run and the order to delete it in one entry, so no failure leaves a part. */
#include <inttypes.h>
#include <stdio.h>

#include "lib/base/cleanup.h"
#include "state/hosts/match.h"
#include "state/jobs/apply/jobs_internal.h"
#include "state/policy/policy.h"
#include "state/runs/apply/runs_internal.h"
#include "state/sets/sets.h"
#include "state/trials/trials.h"

/* --- the shared lock --- */

struct shared_lock {
    char name[JOB_NAME_TEXT_SIZE];
};

static struct shared_lock lock_of(uint64_t saved)
{
    struct shared_lock lock;
    (void)snprintf(lock.name, sizeof lock.name, "trial-of-job-%" PRIu64, saved);
    return lock;
}

/* *locks then borrows from `memory`. */
static enum status edit_list(struct apply *a, struct bytes *locks, const char *name, bool has_it, struct buffer *memory)
{
    for (const char *other = texts_next(*locks, NULL); other != NULL; other = texts_next(*locks, other))
        if (strcmp(other, name) != 0)
            texts_add(memory, other);
    if (has_it)
        texts_add(memory, name);
    if (memory->failed)
        return apply_buffer_failed(a, memory, "a list of locks");

    *locks = buffer_bytes(memory);
    return STATUS_OK;
}

static enum status set_lock(struct apply *a, uint64_t serial, struct shared_lock lock, bool has_it)
{
    auto_buffer struct buffer locks = {.limit = ENTRY_SIZE_MAX};
    struct job_spec spec;
    struct job_marks marks;
    TRY(load_spec(a, serial, &spec));
    TRY(need_marks(a, serial, &marks));
    if (spec.rules.is_autonomous)
        return STATUS_OK;

    TRY(edit_list(a, &spec.rules.locks, lock.name, has_it, &locks));
    marks.flags = marks_flags_of(&spec.rules, marks.flags);
    TRY(save_spec(a, &spec));
    TRY(store_marks(a, serial, &marks));
    return publish_job(a, &spec, &marks);
}

/* A run that is under way has passed the gate before its job had the lock. */
static enum status give_lock_to_runs(struct apply *a, uint64_t saved)
{
    const struct shared_lock lock = lock_of(saved);
    uint32_t count = 0;
    TRY(list_open_runs(a, saved, &count));
    for (uint32_t i = 0; i < count; i++) {
        struct open_run run;
        TRY(need_open(a, &a->state->open_runs[i].execution, &run));
        const bool is_under_way = run.phase == PHASE_ASSIGNED || run.phase == PHASE_RUNNING;
        if (!is_under_way || texts_have(run.extras.locks, lock.name))
            continue;

        auto_buffer struct buffer locks = {.limit = ENTRY_SIZE_MAX};
        TRY(edit_list(a, &run.extras.locks, lock.name, true, &locks));
        TRY(apply_insert_key(a, KEY(&holders_table, lock.name, &run.execution)));
        TRY(save_open(a, &run));
    }
    return STATUS_OK;
}

static enum status share_lock(struct apply *a, uint64_t saved, uint64_t trial)
{
    TRY(apply_insert_key(a, KEY(&trials_table, saved, trial)));

    struct job_spec spec;
    TRY(load_spec(a, saved, &spec));
    if (spec.rules.is_autonomous)
        return STATUS_OK;

    TRY(set_lock(a, saved, lock_of(saved), true));
    TRY(set_lock(a, trial, lock_of(saved), true));
    return give_lock_to_runs(a, saved);
}

enum status trials_follow_edit(struct apply *a, uint64_t serial)
{
    bool has_trials = false;
    TRY(rows_exist(&a->view, KEY(&trials_table, serial), &has_trials, a->err));
    if (!has_trials)
        return STATUS_OK;
    return set_lock(a, serial, lock_of(serial), true);
}

enum status trials_forget_job(struct apply *a, const struct job *job)
{
    const uint64_t saved = (uint64_t)job->spec.rules.trial_of;
    if (saved == 0)
        return STATUS_OK;

    bool has_others = false;
    TRY(apply_drop(a, KEY(&trials_table, saved, job->spec.serial)));
    TRY(rows_exist(&a->view, KEY(&trials_table, saved), &has_others, a->err));
    if (has_others)
        return STATUS_OK;
    return or_absent(set_lock(a, saved, lock_of(saved), false));
}

/* --- the command --- */

/* Whether the runs that the trial must not overlap are on its own host, and their agent decides them. */
static bool shares_agent(const struct job_spec *saved, const struct job_spec *trial)
{
    if (!saved->rules.is_autonomous || !job_runs_on_hosts(&trial->rules))
        return false;
    return saved->rules.on_all_hosts || texts_equal(saved->rules.hosts, trial->rules.hosts);
}

/* Clears `trial_of` unless the lock or an agent keeps the jobs apart. May refuse the entry. */
static enum status judge_saved_job(struct apply *a, struct job_spec *trial)
{
    struct job_spec saved;
    const enum status status = load_spec(a, (uint64_t)trial->rules.trial_of, &saved);
    if (status == STATUS_NOT_FOUND)
        return apply_refuse(a, status);
    TRY(status);

    struct job_marks marks;
    uint32_t trials = 0;
    TRY(need_marks(a, saved.serial, &marks));
    TRY(rows_count(&a->view, KEY(&trials_table, saved.serial), TRIALS_OF_JOB_MAX, &trials, a->err));
    if (trials == TRIALS_OF_JOB_MAX)
        return apply_refuse(a, STATUS_TOO_MANY);

    const uint32_t saved_places = policy_places(saved.concurrency, saved.max_concurrent);
    const uint32_t own_places = policy_places(trial->concurrency, trial->max_concurrent);
    const uint32_t places = own_places < saved_places ? own_places : saved_places;
    const bool can_lock = !saved.rules.is_autonomous && saved.rules.ping_grace_ms == 0;
    if (places == 1 && can_lock)
        return STATUS_OK;

    if (places == saved_places && shares_agent(&saved, trial))
        return STATUS_OK;

    trial->rules.trial_of = 0;
    if (marks.active - marks.waiting >= places)
        return apply_refuse(a, STATUS_CONFLICT);
    return STATUS_OK;
}

enum status apply_trial(struct apply *a)
{
    const struct bytes row = take_blob(&a->body);
    struct job_put put = {.document = take_blob(&a->body)};
    struct trigger_run run = {.home_count = take_u8(&a->body)};
    for (uint32_t i = 0; i < run.home_count && i < COMMAND_NODES_MAX; i++)
        take_string(&a->body, run.homes[i].node, sizeof run.homes[i].node);
    if (!reader_done(&a->body) || run.home_count > COMMAND_NODES_MAX)
        return apply_malformed(a);

    TRY(job_spec_decode(0, row, &put.spec, a->err));
    const bool has_homes = (put.spec.placement == PLACEMENT_ALL) == (run.home_count > 0);
    if (!job_name_is_trial(put.spec.name) || !has_homes)
        return apply_malformed(a);
    put.id = run.job = run.execution = a->result->id = put.spec.id;
    for (uint32_t i = 0; i < run.home_count; i++)
        run.homes[i].execution = set_run_id(&run.execution, i);

    /* The log may have the command twice, and the job of the first one may be deleted already. */
    bool has_run = false;
    TRY(apply_exists(a, KEY(&executions_table, &run.execution), &has_run));
    if (has_run)
        return apply_refuse(a, STATUS_EXISTS);
    if (put.spec.rules.trial_of != 0)
        TRY(judge_saved_job(a, &put.spec));
    if (a->result->status == STATUS_OK)
        TRY(add_new_job(a, &put));
    if (a->result->status != STATUS_OK)
        return STATUS_OK;

    if (put.spec.rules.trial_of != 0)
        TRY(share_lock(a, (uint64_t)put.spec.rules.trial_of, put.spec.serial));
    TRY(trigger_job(a, &run));
    const struct event_row last = {
        .kind = EVENT_LAST, .serial = (int64_t)put.spec.serial, .at_ms = a->wall_ms, .count = put.spec.version};
    return add_event(a, &last);
}
