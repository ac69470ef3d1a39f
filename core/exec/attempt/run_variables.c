/* The job's own parameters keep their positions, because chronos_run.inserted and holds_secret refer to them. */
#include "exec/attempt/run_variables.h"

#include <stdlib.h>
#include <string.h>

#include <as_cron_marks.h>
#include <chronos/plugin.h>

#include "exec/attempt/check/check.h"
#include "exec/attempt/dispatcher.h"
#include "exec/attempt/job.h"
#include "exec/attempt/jobs_file/inherited.h"
#include "exec/attempt/run_values.h"
#include "exec/attempt/strict_run.h"
#include "lib/options/line_user.h"
#include "lib/base/json_get.h"
#include "lib/shell/command_uses.h"

/* No option can have these names. plugins/run_params.h knows the first, and executors ignore the second. */
#define PARAM_VARIABLE "$variable"
#define PARAM_HANDLED "$handled"
/* For plugins/accepted_warnings.h and plugins/run_outputs.c. */
#define PARAM_ACCEPTED_WARNINGS "$accepted_warnings"
#define PARAM_LISTS "$lists"

enum { FACTS_MAX = 5, PERIOD_FACTS_MAX = 4, MARKS_MAX = 2, RULES_MAX = 2 };

bool executor_takes_run_variables(const char *executor)
{
    static const char *const names[] = {"shell", "container", "kubernetes"};

    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (executor[0] == names[i][0] && strcmp(executor, names[i]) == 0)
            return true;
    return false;
}

bool executor_has_placeholders(const char *executor)
{
    return command_is_among(executor, " http smtp mqtt sql ");
}

static struct chronos_param make_param(const char *name, const char *key, const char *value)
{
    return (struct chronos_param){
        .name = name, .key = key, .type = CHRONOS_OPTION_STRING, .value = {value, strlen(value)}};
}

/* --- env_file --- */

static struct chronos_param *find_in_env(struct chronos_param *params, uint32_t count, const char *name)
{
    for (uint32_t i = 0; i < count; i++)
        if (strcmp(params[i].name, "env") == 0 && strcmp(params[i].key, name) == 0)
            return &params[i];
    return NULL;
}

/* The job's `env` overrides the file, and the file overrides the login session of a host. */
static void add_file(struct run_variables *variables, const struct job *job)
{
    struct chronos_param *params = variables->params;
    const uint32_t own_count = variables->count;
    for (uint32_t i = 0; i < own_count; i++)
        if (strcmp(params[i].name, "env_file") == 0 || strcmp(params[i].name, "env_file_secrets") == 0)
            params[i].name = PARAM_HANDLED;

    for (uint32_t i = 0; i < variables->file->count; i++) {
        const struct dotenv_variable *variable = &variables->file->variables[i];
        const struct chronos_param param = make_param("env", variable->name, variable->value);
        struct chronos_param *present = find_in_env(params, own_count, variable->name);
        if (present == NULL)
            params[variables->count++] = param;
        else if (json_get(job->session_variables, variable->name) != NULL)
            *present = param;
    }
}

/* --- the node's own environment, which gives way to both --- */

static void add_inherited(struct run_variables *variables, const struct job *job)
{
    const struct inherited *inherited = inherited_of(job);
    const uint32_t own_count = variables->count;
    for (uint32_t i = 0; i < inherited->count; i++) {
        const struct dotenv_variable *variable = &inherited->variables[i];
        const bool is_of_other_user =
            command_is_among(variable->name, " HOME USER LOGNAME ") && json_get(job->config, "user") != NULL;
        if (!is_of_other_user && find_in_env(variables->params, own_count, variable->name) == NULL)
            variables->params[variables->count++] = make_param("env", variable->name, variable->value);
    }
    if (inherited->directory != NULL && json_get(job->config, "cwd") == NULL)
        variables->params[variables->count++] = make_param("cwd", NULL, inherited->directory);
}

/* --- facts --- */

static void add_fact(struct run_variables *variables, const char *name, const char *value)
{
    variables->params[variables->count++] = make_param(PARAM_VARIABLE, name, value);
}

static void format_date(struct local_time time, char out[TIME_TEXT_SIZE])
{
    time_format(time.at_ms + time.utc_offset_s * INT64_C(1000), out);
    out[strlen("YYYY-MM-DD")] = '\0';
}

/* plugins/run_params.h knows these names. */
static void add_period(struct run_variables *variables, const struct run_period *period)
{
    if (period->original.at_ms == 0)
        return;
    format_date(period->original, variables->original.date);
    time_format(period->original.at_ms, variables->original.time);
    add_fact(variables, "CHRONOS_ORIGINAL_DATE", variables->original.date);
    add_fact(variables, "CHRONOS_ORIGINAL_TIME", variables->original.time);

    if (period->previous.at_ms == 0)
        return;
    format_date(period->previous, variables->previous.date);
    time_format(period->previous.at_ms, variables->previous.time);
    add_fact(variables, "CHRONOS_PREVIOUS_DATE", variables->previous.date);
    add_fact(variables, "CHRONOS_PREVIOUS_TIME", variables->previous.time);
}

static void add_facts(struct run_variables *variables, const struct run_facts *facts, int64_t due_ms)
{
    if (facts->timezone[0] != '\0') {
        format_date((struct local_time){due_ms, facts->utc_offset_s}, variables->date);
        add_fact(variables, "CHRONOS_TIMEZONE", facts->timezone);
        add_fact(variables, "CHRONOS_SCHEDULED_DATE", variables->date);
    }

    if (facts->last_success_ms != 0) {
        time_format(facts->last_success_ms, variables->last_success);
        add_fact(variables, "CHRONOS_LAST_SUCCESS_TIME", variables->last_success);
    }

    if (facts->failed_step[0] == '\0')
        return;
    add_fact(variables, "CHRONOS_FAILED_STEP", facts->failed_step);
    if (facts->failed_exit_code >= 0) {
        (void)decimal_format((uint64_t)facts->failed_exit_code, variables->exit_code);
        add_fact(variables, "CHRONOS_FAILED_EXIT_CODE", variables->exit_code);
    }
}

/* --- a command outside the sandbox --- */

static void add_marks(struct run_variables *variables, const struct attempt *attempt)
{
    const char *name = attempt->is_user_inherited ? AS_CRON_INHERITED : AS_CRON_NAMED;
    variables->params[variables->count++] = make_param(name, NULL, attempt->outside_user);
    if (attempt->check != 0 && (attempt->check & CHECK_EXPLICIT) == 0)
        variables->params[variables->count++] = make_param(AS_CRON_NO_SESSION, NULL, "true");
}

/* --- the list --- */

/* Gives the run a copy of its parameters, with the job's rules behind them, and with room for `more`. */
static bool begin_list(struct run_variables *variables, const struct attempt *attempt, size_t more,
                       struct chronos_run *run)
{
    const size_t capacity = (size_t)run->n_params + RULES_MAX + more;
    variables->params = malloc(capacity * sizeof *variables->params + capacity);
    if (variables->params == NULL)
        return false;

    for (uint32_t i = 0; i < run->n_params; i++)
        variables->params[i] = run->params[i];
    variables->count = run->n_params;
    if (run->holds_secret != NULL) {
        uint8_t *holds_secret = (uint8_t *)(variables->params + capacity);
        memset(holds_secret, 0, capacity);
        memcpy(holds_secret, run->holds_secret, run->n_params);
        run->holds_secret = holds_secret;
    }

    const struct run_values values = run_values_of(buffer_bytes(&attempt->values));
    if (values.accepted_warnings != NULL)
        variables->params[variables->count++] = make_param(PARAM_ACCEPTED_WARNINGS, NULL, values.accepted_warnings);
    const char *executor = dispatcher_component(attempt->dispatcher)->id;
    if (values.lists != NULL && (command_is_among(executor, " http sql ") || strict_run_is_wanted(executor, run)))
        variables->params[variables->count++] = make_param(PARAM_LISTS, NULL, values.lists);

    run->params = variables->params;
    run->n_params = variables->count;
    return true;
}

bool run_variables_give_rules(struct run_variables *variables, const struct attempt *attempt, struct chronos_run *run)
{
    const struct run_values values = run_values_of(buffer_bytes(&attempt->values));
    const bool takes_period = attempt->facts.period.original.at_ms != 0 &&
                              executor_has_placeholders(dispatcher_component(attempt->dispatcher)->id);
    if (values.accepted_warnings == NULL && values.lists == NULL && !takes_period)
        return true;
    if (!begin_list(variables, attempt, PERIOD_FACTS_MAX, run))
        return false;

    if (takes_period)
        add_period(variables, &attempt->facts.period);
    run->n_params = variables->count;
    return true;
}

bool run_variables_give(struct run_variables *variables, const struct attempt *attempt, struct chronos_run *run)
{
    size_t more = (size_t)FACTS_MAX + PERIOD_FACTS_MAX + MARKS_MAX + inherited_of(attempt->job)->count + 1;
    if (variables->file != NULL)
        more += variables->file->count;
    if (!begin_list(variables, attempt, more, run))
        return false;

    if (variables->file != NULL)
        add_file(variables, attempt->job);
    add_inherited(variables, attempt->job);
    if (attempt->job->is_of_jobs_file && strcmp(attempt->job->executor, "shell") == 0)
        line_user_allow(line_user_of(attempt->job->tags, attempt->job->config), variables->params, variables->count);
    add_facts(variables, &attempt->facts, attempt->scheduled_ms);
    add_period(variables, &attempt->facts.period);
    if (attempt->outside_user[0] != '\0')
        add_marks(variables, attempt);

    run->n_params = variables->count;
    return true;
}

void run_variables_deinit(struct run_variables *variables)
{
    dotenv_free(variables->file);
    free(variables->params);
}
