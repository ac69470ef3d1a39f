/* Agents before 0.5.0 fail a run with an unknown option, but an unknown variable is only empty. */
#include "model/effects/old_agents.h"

#include <string.h>

#include "lib/base/json_get.h"
#include "lib/base/turn.h"
#include "state/hosts/match.h"
#include "state/hosts/old_agent.h"
#include "state/tables.h"

/* NULL: older agents can run the command. */
static const char *find_new_feature(const cJSON *config, const char **ret_field)
{
    static const char *const variables[] = {"CHRONOS_TIMEZONE", "CHRONOS_SCHEDULED_DATE", "CHRONOS_LAST_SUCCESS_TIME",
                                            "CHRONOS_FAILED_STEP", "CHRONOS_FAILED_EXIT_CODE"};

    *ret_field = "/config/strict";
    if (json_has_true(config, "strict"))
        return "strict";

    *ret_field = "/config/env_file";
    if (json_get_string(config, "env_file") != NULL)
        return "env_file";

    *ret_field = "/config/command";
    for (size_t i = 0; i < sizeof variables / sizeof *variables; i++)
        if (strstr(json_get_text(config, "command"), variables[i]) != NULL)
            return variables[i];
    return NULL;
}

static bool is_before_0_5(const struct host_row *host)
{
    return host_has_old_agent(host) || strncmp(host->facts.version, "0.4.", strlen("0.4.")) == 0;
}

bool agent_ignores_observe_guards(const struct host_row *host)
{
    const char *version = host->facts.version;
    return is_before_0_5(host) || strncmp(version, "0.5.", strlen("0.5.")) == 0 ||
           strncmp(version, "0.6.", strlen("0.6.")) == 0;
}

static bool find_old_host(const struct state *state, const struct job_spec *spec,
                          bool (*is_old)(const struct host_row *host), char ret[HOST_NAME_TEXT_SIZE])
{
    struct state_view view;
    struct error ignored;
    if (state_view_begin(state, &view, &ignored) != STATUS_OK)
        return false;

    enum status status = STATUS_NOT_FOUND;
    const struct turn_slice slice = turn_slice_begin();
    struct rows rows = rows_of(&view, KEY(&hosts_table), &ignored);
    for (struct host_row host; rows_next(&rows, &host) && !turn_slice_is_over(slice);) {
        if (is_old(&host) && host_matches(&host, spec)) {
            memcpy(ret, host.name, HOST_NAME_TEXT_SIZE);
            status = STATUS_OK;
            break;
        }
    }
    status = rows_end(&rows, status);
    state_view_end(&view);
    return status == STATUS_OK;
}

static bool is_before_0_9(const struct host_row *host)
{
    return agent_version_is_before_0_9(host->facts.version);
}

static void warn_of_timing(const struct state *state, struct job_document *job)
{
    char host[HOST_NAME_TEXT_SIZE];
    const char *field;
    const char *feature = job->spec.rules.is_autonomous ? job_timing_since_0_9(&job->spec, &field) : NULL;
    if (feature != NULL && find_old_host(state, &job->spec, is_before_0_9, host))
        warnings_add_about(&job->warnings, "agent_too_old", field, SUBJECT("host", host),
                           "the agent of %s does not know %s, so it does not get this job; upgrade that agent", host,
                           feature);
}

void old_agents_warn(const struct job_defaults *defaults, const cJSON *input, struct job_document *job)
{
    /* An adopted job matches each host, even those that do not have its line. */
    const bool selects_hosts = job_runs_on_hosts(&job->spec.rules) && job->spec.rules.cron_entry.size == 0;
    if (selects_hosts && defaults->state != NULL)
        warn_of_timing(defaults->state, job);

    const bool is_command_on_hosts = selects_hosts && strcmp(job->spec.executor, "shell") == 0;
    if (!is_command_on_hosts || defaults->state == NULL)
        return;

    char host[HOST_NAME_TEXT_SIZE];
    if (json_has_true(input, "observe_guards") &&
        find_old_host(defaults->state, &job->spec, agent_ignores_observe_guards, host))
        warnings_add_about(&job->warnings, "agent_too_old", "/observe_guards", SUBJECT("host", host),
                           "the agent of %s ignores it, so exit code 1 is a failure there; upgrade that agent", host);

    const char *field;
    const char *feature = find_new_feature(json_get(input, "config"), &field);
    if (feature == NULL || !find_old_host(defaults->state, &job->spec, is_before_0_5, host))
        return;

    warnings_add_about(&job->warnings, "agent_too_old", field, SUBJECT("host", host),
                       "the agent of %s does not know %s, so this job does not work there; upgrade that agent", host,
                       feature);
}
