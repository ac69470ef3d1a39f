/* What a resume, a retry and a replay need to know about the work that they repeat (state/rounds/resume.h). */
#include <stdio.h>

#include "state/calls/calls.h"
#include "state/jobs/selection.h"
#include "state/retention/history.h"
#include "state/rounds/correction.h"
#include "state/rounds/resume.h"
#include "state/rows/members.h"

enum { RUNS_READ_MAX = 10000 };

const char lost_work_refusal[] =
    "the result of this work is lost or unknown, so it may have been done; check that, then "
    "dismiss the problem, or repeat the work with include_lost (--include-lost)";

bool work_may_be_done(int64_t status, int64_t reason)
{
    return status == RUN_LOST || reason == REASON_RESTORED || reason == REASON_NOT_REPORTED;
}

/* A run that was skipped or refused had no hosts. */
enum status state_find_run_with_hosts(struct state_view *view, const struct step_row *step, struct id *ret,
                                      struct error *err)
{
    struct rollout_row rollout;
    const enum status status = state_get_rollout(view, &step->execution, &rollout, err);
    *ret = !status && rollout.is_all ? step->execution : step->repeats;
    return or_absent(status);
}

enum status state_keep_only_hosts(struct state_view *view, const struct id *round, uint64_t serial, struct buffer *ret,
                                  struct error *err)
{
    struct execution_row run;
    const enum status status = state_get_execution(view, round, &run, err);
    if (status || run.serial != serial || run.only_hosts.size == 0)
        return or_absent(status);
    buffer_append(ret, run.only_hosts.data, run.only_hosts.size);
    return ret->failed ? error_no_memory(err) : STATUS_OK;
}

enum status state_count_hosts_of_step(struct state_view *view, const struct round *round, uint64_t serial,
                                      const struct step_row *step, struct missing_hosts *ret, struct error *err)
{
    struct host_work work = {.serial = serial, .due_ms = step->scheduled_ms};
    struct job_spec spec;
    struct bytes params;
    *ret = (struct missing_hosts){.done = 0};
    enum status status = state_get_spec(view, serial, &spec, err);
    if (status || !spec.rules.on_all_hosts)
        return or_absent(status);
    status = state_find_run_with_hosts(view, step, &work.run, err);
    if (status || id_is_zero(&work.run) || (status = state_get_step_params(view, round, serial, &params, err)))
        return status;
    work.values = step_work_values(step, params);
    struct buffer only_hosts;
    buffer_init(&only_hosts, ENTRY_SIZE_MAX);
    status = state_keep_only_hosts(view, &round->id, serial, &only_hosts, err);
    work.only_hosts = buffer_bytes(&only_hosts);
    if (!status)
        status = state_count_missing_hosts(view, &work, ret, err);
    buffer_deinit(&only_hosts);
    return status;
}

enum status state_job_has_changed(struct state_view *view, uint64_t serial, uint32_t version, bool *ret,
                                  struct error *err)
{
    struct job_spec spec;
    struct job_row job, stored;
    enum status status = state_get_spec(view, serial, &spec, err);
    *ret = !status && version != spec.version;
    if (!*ret || (status = state_get_version(view, serial, version, &stored, err)))
        return or_absent(status);
    TRY(state_get_job(view, &spec.id, &job, err));
    *ret = !texts_equal(document_behind_name(stored.document), document_behind_name(job.document));
    return STATUS_OK;
}

/* --- later successes --- */

/* Which successes the work may overwrite. */
struct rivals {
    bool need_values;
    char call[CALL_KEY_MAX + 1]; /* not "": only steps of a call with this key */
};

/* "": the round is not that of a call, or retention has deleted that. */
static enum status read_call_key(struct state_view *view, const struct id *round, char ret[CALL_KEY_MAX + 1],
                                 struct error *err)
{
    struct execution_row run;
    ret[0] = '\0';
    const enum status status = state_get_execution(view, round, &run, err);
    const struct bytes call = status ? (struct bytes){NULL, 0} : document_member(run.json, "call");
    if (call.size == 0)
        return or_absent(status);
    const struct bytes key = document_member_text(call, "key");
    (void)snprintf(ret, CALL_KEY_MAX + 1, "%.*s", (int)key.size, (const char *)key.data);
    return STATUS_OK;
}

static enum status find_rivals(struct state_view *view, const struct older_work *work, struct rivals *ret,
                               struct error *err)
{
    struct job_spec spec;
    struct step_row step;
    struct round round;
    enum status status = state_get_spec(view, work->serial, &spec, err);
    *ret = (struct rivals){.need_values = !status && spec.rules.set_count > 0};
    if (status || (status = state_find_round(view, &work->round, &round, err)))
        return or_absent(status);
    if (round.row.trigger == TRIGGER_CALL && (uint64_t)round.row.first != work->serial)
        return read_call_key(view, &round.id, ret->call, err);
    if (!(status = state_get_step(view, &round.id, work->serial, &step, err)))
        ret->need_values |= (step.flags & ROUND_OF_SET) != 0;
    return or_absent(status);
}

static enum status is_rival(struct state_view *view, const struct older_work *work, const struct rivals *rivals,
                            const struct execution_row *run, bool *ret, struct error *err)
{
    char key[CALL_KEY_MAX + 1];
    if (rivals->call[0] == '\0') {
        *ret = !rivals->need_values || values_key(run->params) == work->values;
        return STATUS_OK;
    }
    const enum status status = read_call_key(view, &run->round, key, err);
    *ret = strcmp(key, rivals->call) == 0;
    return status;
}

/* A run is created at its due time or later, so older ones need no look. Results of agents may have no run. Beyond the
 * limit of the search, any later success counts. */
static enum status find_success(struct state_view *view, const struct older_work *work, bool needs_values, bool *ret,
                                struct error *err)
{
    struct execution_row run;
    struct job_marks marks;
    struct rivals rivals;
    *ret = false;
    enum status status = state_get_marks(view, work->serial, &marks, err);
    if (status || (status = find_rivals(view, work, &rivals, err)))
        return or_absent(status);
    rivals.need_values |= needs_values;
    bool has_any = marks.last_status == RUN_SUCCESS && marks.last_run_ms > work->due_ms &&
                   marks.last_run_ms <= marks.success_ms; /* a narrowed run does not move the latter */
    *ret = has_any && !rivals.need_values && rivals.call[0] == '\0';
    if (marks.success_ms <= work->due_ms)
        return STATUS_OK;
    int left = RUNS_READ_MAX;
    for (struct id at = marks.newest; left > 0 && !*ret && id_time_ms(&at) >= work->due_ms; left--, at = run.previous) {
        if ((status = history_read_run(view, &at, &run, err)))
            break;
        if (run.status != RUN_SUCCESS || run.scheduled_ms <= work->due_ms || run.trigger == TRIGGER_CALL ||
            run.is_narrowed)
            continue;
        has_any = true;
        if ((status = is_rival(view, work, &rivals, &run, ret, err)))
            break;
    }
    *ret |= left == 0 && has_any;
    return or_absent(status);
}

enum status state_find_later_success(struct state_view *view, const struct older_work *work, bool *ret,
                                     struct error *err)
{
    return find_success(view, work, false, ret, err);
}

/* The results of agents, which may have no run, have the default values. */
enum status state_find_newer_result(struct state_view *view, const struct older_work *work, bool *ret,
                                    struct error *err)
{
    struct job_spec spec = {.serial = 0};
    TRY(or_absent(state_get_spec(view, work->serial, &spec, err)));
    return find_success(view, work, work->values != 0 || !spec.rules.is_autonomous, ret, err);
}
