#include "node/views/retry/warnings.h"

#include <string.h>

#include "state/hosts/match.h"
#include "state/problems/problems.h"
#include "state/rounds/conditions.h"
#include "state/rounds/read.h"
#include "state/rounds/values.h"
#include "state/tables.h"

enum { LINKS_READ_MAX = 100 }; /* the callers are on the loop */

/* NOT_FOUND: neither the job nor a step below it has such a problem. */
static enum status find_missing_times(struct state_view *view, const struct scope *scope, uint64_t serial,
                                      uint64_t values, struct problem *ret, struct error *err)
{
    enum status status = row_get(view, KEY(&problems_table, serial, values, PROBLEM_TIMES, 0), ret, err);
    struct link_walk below;
    link_walk_init(&below, view, &children_table, serial, err);
    for (int i = 0; status == STATUS_NOT_FOUND && i < LINKS_READ_MAX && link_walk_next(&below); i++) {
        status = row_get(view, KEY(&problems_table, below.to, values, PROBLEM_TIMES, 0), ret, err);
        if (!status && !scope_has_job(view, below.to, scope))
            status = STATUS_NOT_FOUND;
    }
    return link_walk_end(&below, status);
}

enum status warn_of_missing_times(struct warnings *warnings, struct state_view *view, const struct scope *scope,
                                  const struct id *execution, struct error *err)
{
    struct round round;
    struct bytes params;
    struct problem problem;
    enum status status = state_find_round(view, execution, &round, err);
    if (!status)
        status = state_get_step_params(view, &round, (uint64_t)round.row.first, &params, err);
    if (!status)
        status = find_missing_times(view, scope, (uint64_t)round.row.first, values_key(params), &problem, err);
    if (status || problem.since_ms >= round.row.scheduled_ms)
        return or_absent(status);

    char id[ID_TEXT_SIZE];
    id_format(PROBLEM_ID_PREFIX, &problem.id, id);
    warnings_add(
        warnings, "problem_stays_open", "",
        "a trigger runs for the present time, so the missing due times stay a problem; to run them: chronosctl "
        "retry %s",
        id);
    return STATUS_OK;
}

enum status warn_of_uncounted_steps(struct warnings *warnings, struct state_view *view, uint64_t serial,
                                    struct error *err)
{
    struct job_spec spec;
    TRY(state_get_spec(view, serial, &spec, err));
    const bool counts = spec.rules.every_run_counts != 0;
    if (!counts && spec.rules.depends_count == 0)
        return STATUS_OK;

    struct link_walk walk;
    enum status status = STATUS_OK;
    bool differs = false;
    link_walk_init(&walk, view, counts ? &children_table : &parents_table, serial, err);
    for (int i = 0; !status && !differs && i < LINKS_READ_MAX && link_walk_next(&walk); i++) {
        status = state_get_spec(view, walk.to, &spec, err);
        const bool is_work = walk.on != LINK_ON_FAILED && walk.on != LINK_ON_ALWAYS;
        differs = !status && is_work && counts != (spec.rules.every_run_counts != 0);
    }
    if (differs)
        warnings_add(
            warnings, "step_does_not_count", "/every_run_counts",
            "is set on %s, so a later success covers a failed due time of that step; set it on each step that must "
            "succeed for every due time",
            counts ? "this job but not on a step below it" : "a job above this step but not here");
    return link_walk_end(&walk, status);
}

/* `ret_drained` names a matching host that is drained, or stays empty. */
static enum status find_free_host(struct state_view *view, const struct job_spec *spec, bool *ret_is_found,
                                  char ret_drained[HOST_NAME_TEXT_SIZE], struct error *err)
{
    struct rows rows = rows_of(view, KEY(&hosts_table), err);
    struct host_row host;
    while (!*ret_is_found && rows_next(&rows, &host)) {
        if (!host_matches(&host, spec))
            continue;
        if (host.is_draining)
            memcpy(ret_drained, host.name, HOST_NAME_TEXT_SIZE);
        else
            *ret_is_found = true;
    }
    return rows_end(&rows, STATUS_OK);
}

enum status warn_of_drained_host(struct warnings *warnings, struct state_view *view, uint64_t serial, struct error *err)
{
    struct job_spec spec;
    TRY(state_get_spec(view, serial, &spec, err));
    if (!spec.rules.on_all_hosts)
        return STATUS_OK;

    struct rows rows = rows_of(view, KEY(&hosts_table), err);
    struct host_row host;
    while (rows_next(&rows, &host)) {
        const bool will_owe = host.is_draining && !host.is_ephemeral;
        if (!will_owe || !host_matches(&host, &spec))
            continue;
        warnings_add_about(warnings, "host_drained", "", SUBJECT("host", host.name),
                           "drained hosts such as %s miss these due times; after the drain: chronosctl retry %s",
                           host.name, spec.name);
        break;
    }
    return rows_end(&rows, STATUS_OK);
}

enum status warn_of_no_host(struct warnings *warnings, struct state_view *view, uint64_t serial, struct error *err)
{
    struct job_spec spec;
    TRY(state_get_spec(view, serial, &spec, err));
    if (!job_runs_on_hosts(&spec.rules) || spec.rules.on_all_hosts)
        return STATUS_OK;

    char drained[HOST_NAME_TEXT_SIZE] = "";
    bool is_found = false;
    TRY(find_free_host(view, &spec, &is_found, drained, err));
    if (is_found)
        return STATUS_OK;

    if (drained[0] != '\0')
        warnings_add_about(warnings, "host_drained", "", SUBJECT("host", drained),
                           "each host of %s is drained, so its run is skipped unless the drain ends in time: "
                           "chronosctl host drain %s --undo",
                           spec.name, drained);
    else
        warnings_add_about(warnings, "no_host_matches", "", SUBJECT("job", spec.name),
                           "no host matches %s, so its run is skipped unless one joins in time; add a host, or "
                           "change the job's placement",
                           spec.name);
    return STATUS_OK;
}
