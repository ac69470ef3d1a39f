#include "model/effects/old_agents.h"

#include "lib/base/turn.h"
#include "state/hosts/match.h"
#include "state/hosts/old_agent.h"
#include "state/tables.h"

/* Finds a host whose agent cannot compute the job's due times. */
static bool find_old_host(const struct state *state, const struct job_spec *spec, struct host_row *ret)
{
    struct state_view view;
    struct error ignored;
    if (state_view_begin(state, &view, &ignored) != STATUS_OK)
        return false;

    enum status status = STATUS_NOT_FOUND;
    const struct turn_slice slice = turn_slice_begin();
    struct rows rows = rows_of(&view, KEY(&hosts_table), &ignored);
    for (struct host_row host; rows_next(&rows, &host) && !turn_slice_is_over(slice);) {
        const char *field;
        if (job_timing_unknown_to_agent(spec, host.facts.version, &field) != NULL && host_matches(&host, spec)) {
            *ret = host;
            status = STATUS_OK;
            break;
        }
    }
    status = rows_end(&rows, status);
    state_view_end(&view);
    return status == STATUS_OK;
}

void old_agents_warn(const struct job_defaults *defaults, struct job_document *job)
{
    /* An adopted job matches each host, even those that do not have its line. */
    const bool selects_hosts = job_runs_on_hosts(&job->spec.rules) && job->spec.rules.cron_entry.size == 0;
    if (!selects_hosts || !job->spec.rules.is_autonomous || defaults->state == NULL)
        return;

    struct host_row host;
    const char *field;
    const bool has_new_timing = job_timing_unknown_to_agent(&job->spec, OLDEST_AGENT_VERSION, &field) != NULL;
    if (!has_new_timing || !find_old_host(defaults->state, &job->spec, &host))
        return;

    const char *feature = job_timing_unknown_to_agent(&job->spec, host.facts.version, &field);
    warnings_add_about(&job->warnings, "agent_too_old", field, SUBJECT("host", host.name),
                       "the agent of %s does not know %s, so it does not get this job; upgrade that agent", host.name,
                       feature);
}
