#include "model/effects/old_agents.h"

#include <string.h>

#include "lib/base/turn.h"
#include "state/hosts/match.h"
#include "state/hosts/old_agent.h"
#include "state/tables.h"

static bool find_old_host(const struct state *state, const struct job_spec *spec, char ret[HOST_NAME_TEXT_SIZE])
{
    struct state_view view;
    struct error ignored;
    if (state_view_begin(state, &view, &ignored) != STATUS_OK)
        return false;

    enum status status = STATUS_NOT_FOUND;
    const struct turn_slice slice = turn_slice_begin();
    struct rows rows = rows_of(&view, KEY(&hosts_table), &ignored);
    for (struct host_row host; rows_next(&rows, &host) && !turn_slice_is_over(slice);) {
        if (agent_version_is_before_0_9(host.facts.version) && host_matches(&host, spec)) {
            memcpy(ret, host.name, HOST_NAME_TEXT_SIZE);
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

    char host[HOST_NAME_TEXT_SIZE];
    const char *field;
    const char *feature = job_timing_since_0_9(&job->spec, &field);
    if (feature != NULL && find_old_host(defaults->state, &job->spec, host))
        warnings_add_about(&job->warnings, "agent_too_old", field, SUBJECT("host", host),
                           "the agent of %s does not know %s, so it does not get this job; upgrade that agent", host,
                           feature);
}
