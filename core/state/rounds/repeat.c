/* What a resume, a retry and a replay need to know about the work that they repeat (state/rounds/resume.h). */
#include "state/jobs/selection.h"
#include "state/retention/history.h"
#include "state/rounds/correction.h"
#include "state/rounds/resume.h"
#include "state/rows/members.h"

enum { RUNS_READ_MAX = 1000 };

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
    return state_count_missing_hosts(view, &work, ret, err);
}

enum status state_job_has_changed(struct state_view *view, uint64_t serial, uint32_t version, bool *ret,
                                  struct error *err)
{
    struct job_spec spec;
    struct job_row job;
    struct bytes stored;
    struct buffer old;
    enum status status = state_get_spec(view, serial, &spec, err);
    *ret = !status && version != spec.version;
    if (!*ret || (status = state_get_version(view, serial, version, &stored, err)))
        return or_absent(status);
    buffer_init(&old, ENTRY_SIZE_MAX);
    buffer_append(&old, stored.data, stored.size);
    status = state_get_job(view, &spec.id, &job, err);
    if (!status && !old.failed)
        *ret = !texts_equal(document_behind_name(buffer_bytes(&old)), document_behind_name(job.document));
    buffer_deinit(&old);
    return status;
}

/* A run is created at its due time or later, so older ones need no look. Results of agents may have no run. */
enum status state_find_later_success(struct state_view *view, uint64_t serial, int64_t after_ms, int64_t *ret_ms,
                                     struct error *err)
{
    struct execution_row run;
    struct job_marks marks;
    enum status status = state_get_marks(view, serial, &marks, err);
    *ret_ms = 0;
    if (status || marks.success_ms <= after_ms) /* a narrowed run does not move it */
        return or_absent(status);
    if (marks.last_status == RUN_SUCCESS && marks.last_run_ms > after_ms && marks.last_run_ms <= marks.success_ms)
        *ret_ms = marks.last_run_ms;
    struct id at = marks.newest;
    for (int i = 0; i < RUNS_READ_MAX && *ret_ms == 0 && id_time_ms(&at) >= after_ms; i++, at = run.previous) {
        if ((status = history_read_run(view, &at, &run, err)))
            break;
        if (run.status == RUN_SUCCESS && run.scheduled_ms > after_ms && run.trigger != TRIGGER_CALL && !run.is_narrowed)
            *ret_ms = run.scheduled_ms;
    }
    return or_absent(status);
}
