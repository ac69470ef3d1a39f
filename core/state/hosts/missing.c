#include "state/hosts/missing.h"

#include <stdio.h>

#include "state/hosts/keys_internal.h"
#include "state/hosts/match.h"
#include "state/problems/problems.h"
#include "state/rows/members.h"

enum { REPEATS_READ_MAX = 64 };

/* `time_counts`: a problem lists the due time, which only a success of its own closes. */
static enum host_need need_after(const struct host_run *run, const struct host_row *host, bool time_counts)
{
    const unsigned status = host_run_status(run);
    if (status == RUN_SUCCESS)
        return HOST_HAS_DONE;
    if (status == RUN_LOST || status == HOST_STATUS_UNKNOWN || run->reason == REASON_NOT_REPORTED)
        return HOST_MAY_HAVE_DONE;
    if (status != RUN_SKIPPED)
        return HOST_LACKS_WORK;
    if (host->is_ephemeral && !host->is_up)
        return HOST_OWES_NOTHING;

    /* A later drain does not excuse a time that counts: a retry without this host would close its problem. */
    if (time_counts && run->reason != REASON_HOST_DRAINING)
        return HOST_LACKS_WORK;
    return reason_is_overlap(run->reason) || host->is_draining ? HOST_OWES_NOTHING : HOST_LACKS_WORK;
}

enum status state_host_has_done(struct state_view *view, struct id at, uint32_t host, bool *ret, struct error *err)
{
    *ret = false;
    for (int i = 0; i < REPEATS_READ_MAX && !id_is_zero(&at); i++) {
        struct rollout_row rollout;
        struct host_run run;
        enum status status = state_get_host_run(view, &at, host, &run, err);
        *ret = !status && host_run_status(&run) == RUN_SUCCESS;
        if (*ret || or_absent(status) || (status = state_get_rollout(view, &at, &rollout, err)))
            return or_absent(status);
        at = rollout.failed_of;
    }
    return STATUS_OK;
}

/* A repetition has only some hosts, and names the run before it. A host that the job names lacks the work if it joined
 * after the first run. */
static enum status ask_runs(struct state_view *view, const struct host_work *work, const struct host_row *host,
                            bool is_named, enum host_need *ret, struct error *err)
{
    struct id at = work->run;
    for (int i = 0; i < REPEATS_READ_MAX && !id_is_zero(&at); i++) {
        struct rollout_row rollout;
        struct host_run run;
        enum status status = state_get_host_run(view, &at, host->serial, &run, err);
        struct problem_time time = {.keeps_round = 0}; /* a time from below level 5 does not count */
        if (!status && run.outcome == RUN_SKIPPED)
            TRY(row_get_or_zeros(view, KEY(&problem_times_table, work->serial, work->values, TIME_SINGLE, work->due_ms),
                                 &time, err));
        if (!status)
            *ret = need_after(&run, host, time.keeps_round != 0);
        if (status != STATUS_NOT_FOUND || (status = state_get_rollout(view, &at, &rollout, err)))
            return status;
        at = rollout.failed_of;
        if (id_is_zero(&at) && is_named && host->serial > rollout.last_host)
            *ret = HOST_LACKS_WORK;
    }
    return STATUS_OK;
}

static enum status get_health(struct state_view *view, const struct host_work *work, uint32_t host,
                              struct host_health *ret, struct error *err)
{
    return work->values == 0 ? row_get(view, KEY(&host_health_table, work->serial, host), ret, err)
                             : row_get(view, KEY(&owing_hosts_table, work->serial, work->values, host), ret, err);
}

/* A later trigger for some hosts covers their work, unless each time needs a success of its own. */
static enum status ask_narrowed_runs(struct state_view *view, const struct host_work *work, uint32_t host,
                                     enum host_need *ret, struct error *err)
{
    struct host_health health;
    struct problem_time time;
    enum status status = get_health(view, work, host, &health, err);
    if (status || !health.is_narrowed || health.status != RUN_SUCCESS || health.ran_ms < work->due_ms)
        return status;
    status =
        row_get(view, KEY(&problem_times_table, work->serial, work->values, TIME_SINGLE, work->due_ms), &time, err);
    if (status == STATUS_NOT_FOUND)
        *ret = HOST_HAS_DONE;
    return status;
}

/* The rows of problems know of earlier times, and of results of agents that have no run. */
static enum status ask_problems(struct state_view *view, const struct host_work *work, uint32_t host,
                                enum host_need *ret, struct error *err)
{
    struct host_health health;
    const enum status status = get_health(view, work, host, &health, err);
    if (!status && health.missed_for == REASON_USER) /* dismissed */
        health.missed_ms = 0;
    if (status || health.ran_ms > work->due_ms || health.missed_ms > work->due_ms)
        return status;
    if (health.missed_ms > health.ran_ms)
        *ret = health.missed_for == REASON_NOT_REPORTED ? HOST_MAY_HAVE_DONE : HOST_LACKS_WORK;
    else if (health.status == RUN_LOST || health.status == HOST_STATUS_UNKNOWN)
        *ret = HOST_MAY_HAVE_DONE;
    else if (host_status_is_failure(health.status))
        *ret = HOST_LACKS_WORK;
    else if (health.ran_ms == work->due_ms)
        *ret = HOST_HAS_DONE;
    return STATUS_OK;
}

enum status state_find_host_need(struct state_view *view, const struct host_work *work, const struct host_row *host,
                                 bool is_named, enum host_need *ret, struct error *err)
{
    *ret = HOST_OWES_NOTHING;
    if (work->only_hosts.size > 0 && !host_patterns_match(work->only_hosts, host->name))
        return STATUS_OK;
    bool has_done = false;
    enum status status = ask_runs(view, work, host, is_named, ret, err);
    if (!or_absent(status) && *ret >= HOST_LACKS_WORK) /* a report may have come after a repetition */
        status = state_host_has_done(view, work->run, host->serial, &has_done, err);
    if (has_done)
        *ret = HOST_HAS_DONE;
    if (!or_absent(status) && *ret >= HOST_LACKS_WORK && !work->has_overrides)
        status = ask_narrowed_runs(view, work, host->serial, ret, err);
    if (!or_absent(status) && *ret == HOST_OWES_NOTHING && !work->has_overrides && !host->is_draining)
        status = ask_problems(view, work, host->serial, ret, err);
    return or_absent(status);
}

static void count_host(struct counted_hosts *hosts, const char *name)
{
    const size_t size = strlen(hosts->names);
    if (hosts->count++ <= HOSTS_NAMED_MAX)
        (void)snprintf(hosts->names + size, sizeof hosts->names - size, "%s%s", size > 0 ? ", " : "",
                       hosts->count <= HOSTS_NAMED_MAX ? name : "...");
}

static enum status count_hosts(struct state_view *view, const struct host_work *work, const struct job_spec *spec,
                               struct missing_hosts *ret, struct error *err)
{
    struct rows rows = rows_of(view, KEY(&hosts_table), err);
    struct host_row host;
    enum status status = STATUS_OK;
    while (!status && rows_next(&rows, &host)) {
        enum host_need need = HOST_OWES_NOTHING;
        if (host_matches(&host, spec))
            status = state_find_host_need(view, work, &host, texts_have(spec->rules.hosts, host.name), &need, err);
        ret->done += need == HOST_HAS_DONE;
        ret->absent += need == HOST_LACKS_WORK && !host.is_up;
        if (need == HOST_LACKS_WORK || need == HOST_MAY_HAVE_DONE)
            count_host(need == HOST_LACKS_WORK ? &ret->lacking : &ret->lost, host.name);
    }
    return rows_end(&rows, status);
}

enum status state_count_missing_hosts(struct state_view *view, const struct host_work *work, struct missing_hosts *ret,
                                      struct error *err)
{
    struct job_spec spec;
    struct rollout_row rollout;
    TRY(row_get_or_zeros(view, KEY(&rollouts_table, &work->run), &rollout, err));
    const int64_t unknown = rollout.counts[RUN_LOST] + rollout.counts[HOST_STATUS_UNKNOWN];
    *ret = (struct missing_hosts){.has_lost_result = unknown > 0};

    TRY(state_get_spec(view, work->serial, &spec, err));
    return count_hosts(view, work, &spec, ret, err);
}
