/* Prepares the process of a supervisor for its attempt, by the rules of the host: user, session and plugin. */
#ifndef CHRONOS_AGENT_SUPERVISOR_SETUP_H
#define CHRONOS_AGENT_SUPERVISOR_SETUP_H

#include "agent/supervisor/supervisor.h"
#include "lib/plugin/program.h"

/* Lives as long as the process. */
struct setup {
    const struct plugin_component *component;
    cJSON *options;           /* of the executor */
    cJSON *config;            /* of the job, with its overrides */
    cJSON *session_variables; /* see struct job */
    /* The job's executor, if it is a program; otherwise NULL. `component` and `options` are then the shell's. */
    const struct program *program;
    cJSON *program_options;
};

/* Call it once, before threads start. FORBIDDEN and INVALID: another attempt would fail as well. */
must_use enum status setup_make(const struct supervisor_host *host, const struct run_assignment *assignment,
                                struct setup *ret, struct error *err);

#endif
