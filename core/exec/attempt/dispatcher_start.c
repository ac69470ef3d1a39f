/* Turns an attempt into a run, and calls start() with it. A program becomes a command, and a check becomes a probe. */
#include <stdlib.h>
#include <string.h>

#include <chronos/ext/check.h>
#include <chronos/ext/draft/reattach.h>
#include <chronos/plugin_error.h>

#include "exec/attempt/check/check.h"
#include "exec/attempt/command_notes.h"
#include "exec/attempt/crash_notes.h"
#include "exec/attempt/dispatcher_internal.h"
#include "exec/attempt/guard_notice.h"
#include "exec/attempt/mail/whole_text.h"
#include "exec/attempt/params.h"
#include "exec/attempt/progress.h"
#include "exec/attempt/run_values.h"
#include "exec/attempt/run_variables.h"
#include "exec/attempt/strict_run.h"
#include "lib/base/cleanup.h"
#include "lib/base/logging.h"
#include "lib/plugin/call.h"

void dispatcher_fail_start(struct dispatcher *dispatcher, struct attempt *attempt, enum chronos_retry retry,
                           const char *message)
{
    if (attempts_call_failed(dispatcher->config.attempts, attempt, retry, message))
        LOG_WARN("plugin misbehaviour", LOG_STRING("executor", dispatcher->config.component->id),
                 LOG_STRING("reason", "start() failed for a run that was completed; the completion counts"));
}

static const char *name_of_call(const struct attempt *attempt)
{
    if (attempt_attaches(attempt))
        return "attach";
    return attempt->is_found ? "reattach" : "start";
}

static int32_t start_or_find(const struct dispatcher *dispatcher, const struct attempt *attempt,
                             const struct chronos_run *run, struct chronos_error *err)
{
    void *self = dispatcher->instance->self;
    const struct chronos_bytes data = {attempt->found.data, attempt->found.size};
    if (attempt_attaches(attempt))
        return dispatcher_detach_table(dispatcher)->attach(self, run, attempt->found_version, &data, err);
    if (attempt->runs_alone)
        return dispatcher_processes(dispatcher)->start_alone(self, run, err);
    return attempt->is_found ? dispatcher_reattach(dispatcher)->reattach(self, run, attempt->found_version, &data, err)
                             : dispatcher->ops->start(self, run, err);
}

/* The process of an isolated plugin cannot end this one. */
static int32_t call_noted(const struct dispatcher *dispatcher, struct attempt *attempt, const struct chronos_run *run,
                          struct chronos_error *err)
{
    if (dispatcher->config.component->isolated != NULL)
        return start_or_find(dispatcher, attempt, run, err);

    const uint64_t token = attempt->token;
    struct plugin_call call = {.component = dispatcher->config.component,
                               .function = name_of_call(attempt),
                               .job = attempt->job_name,
                               .execution = attempt->execution};
    crash_notes_begin(call.component, token, &attempt->execution);
    plugin_call_begin(&call);
    int32_t code = start_or_find(dispatcher, attempt, run, err);
    plugin_call_end(&call);
    if (code != CHRONOS_OK || attempt->detaching != NULL) /* a later crash only detaches such an attempt */
        crash_notes_end(token);
    return code;
}

/* A command gets the code that makes it strict, also if its executor is isolated, as that for pods is. */
static int32_t start_noted(const struct dispatcher *dispatcher, struct attempt *attempt, const struct chronos_run *run,
                           struct chronos_error *err)
{
    if (strcmp(dispatcher->config.component->id, "shell") == 0)
        command_notes_take(attempt, run);

    __attribute__((cleanup(observed_run_deinit))) struct observed_run observed = {.params = NULL};
    const bool is_strict = strict_run_is_wanted(dispatcher->config.component->id, run);
    if (attempt->is_of_shell && run_values_of(buffer_bytes(&attempt->values)).observes_guards)
        attempt->observes_guards = observed_run_init(&observed, run, is_strict);
    if (attempt->observes_guards)
        run = &observed.run;

    __attribute__((cleanup(strict_run_deinit))) struct strict_run strict = {.params = NULL};
    const enum status status = is_strict ? strict_run_init(&strict, run, attempt) : STATUS_OK;
    if (status == STATUS_TOO_LARGE)
        return plugin_error(err, CHRONOS_TOOBIG, 0, "command: is too long to be strict; move it into a file");
    if (status != STATUS_OK)
        return plugin_error_retryable(err, CHRONOS_NOMEM, 0, "out of memory");
    return call_noted(dispatcher, attempt, is_strict ? &strict.run : run, err);
}

static bool executor_checks(const struct dispatcher *dispatcher)
{
    const struct plugin_component *component = dispatcher->config.component;
    if (component->get_extension == NULL)
        return false;
    return component->get_extension(dispatcher->instance->self, CHRONOS_CHECK) != NULL;
}

/* A retryable error makes the result "unknown". */
static int32_t start_check(const struct dispatcher *dispatcher, struct attempt *attempt, const struct dotenv *env_file,
                           struct chronos_run *run, struct chronos_error *err)
{
    const struct plugin_component *component = dispatcher->config.component;
    run->trigger = CHRONOS_CHECK_TRIGGER;
    if (component->isolated != NULL || strcmp(component->id, "shell") != 0) {
        if ((attempt->check & CHECK_EXPLICIT) == 0 || !executor_checks(dispatcher))
            return plugin_error_retryable(err, CHRONOS_INVALID, 0, "the executor %s does not check its target",
                                          component->id);

        const int32_t code = start_noted(dispatcher, attempt, run, err);
        if (code != CHRONOS_OK) /* a parameter may complete the config */
            err->flags |= CHRONOS_ERROR_RETRYABLE;
        return code;
    }

    if (check_lacks_shell(run))
        return plugin_error_retryable(err, CHRONOS_INVALID, 0, "the check needs /bin/sh, but the job does not");

    struct check_probe probe = {.params = NULL};
    if (env_file != NULL && env_file->doubt[0] != '\0')
        probe.remark = env_file->doubt;
    int32_t code;
    if (check_probe_give(&probe, attempt, run))
        code = start_noted(dispatcher, attempt, run, err);
    else
        code = plugin_error_retryable(err, CHRONOS_TOOBIG, 0, "the command is too long for a check");
    check_probe_deinit(&probe);
    return code;
}

static int32_t start_or_order(const struct dispatcher *dispatcher, struct attempt *attempt,
                              const struct chronos_run *run, struct chronos_error *err)
{
    if (!attempt->is_supervised)
        return start_noted(dispatcher, attempt, run, err);

    command_notes_take(attempt, run); /* for verdict_hint_at_guards */
    if (!dispatcher->config.write_order(attempt, run))
        return plugin_error_retryable(err, CHRONOS_NOMEM, 0, "out of memory");
    return CHRONOS_OK;
}

static int32_t start_with_values(const struct dispatcher *dispatcher, struct attempt *attempt,
                                 struct run_variables *variables, struct chronos_run *run, struct chronos_error *err)
{
    const struct plugin_component *component = dispatcher->config.component;
    if (executor_takes_run_variables(component->id)) {
        if (!run_variables_give(variables, attempt, run))
            return plugin_error_retryable(err, CHRONOS_NOMEM, 0, "out of memory");
    } else if (!run_variables_give_rules(variables, attempt, run)) {
        return plugin_error_retryable(err, CHRONOS_NOMEM, 0, "out of memory");
    }
    if (attempt->check != 0)
        return start_check(dispatcher, attempt, variables->file, run, err);

    const struct run_values values = run_values_of(buffer_bytes(&attempt->values));
    struct chronos_kv *pairs;
    if (!run_values_give(&values, run, &pairs))
        return plugin_error_retryable(err, CHRONOS_NOMEM, 0, "out of memory");
    const int32_t code = start_or_order(dispatcher, attempt, run, err);
    free(pairs);
    return code;
}

struct offered_program *dispatcher_find_offered(const struct dispatcher *dispatcher, const char *executor)
{
    for (uint32_t i = 0; i < dispatcher->program_count; i++)
        if (strcmp(dispatcher->programs[i].program->id, executor) == 0)
            return &dispatcher->programs[i];
    return NULL;
}

static int32_t start_as_command(const struct dispatcher *dispatcher, struct offered_program *offered,
                                struct attempt *attempt, struct run_variables *variables, struct chronos_run *run,
                                struct chronos_error *err)
{
    const struct run_values values = run_values_of(buffer_bytes(&attempt->values));
    auto_free struct chronos_kv *pairs = NULL;
    if (attempt->check == 0 && !run_values_give(&values, run, &pairs))
        return plugin_error_retryable(err, CHRONOS_NOMEM, 0, "out of memory");

    __attribute__((cleanup(program_command_deinit))) struct program_command command = {.count = 0};
    const int32_t code = program_command_give(&command, offered, attempt, run, err);
    if (code != CHRONOS_OK)
        return code;

    if (!run_variables_give(variables, attempt, run))
        return plugin_error_retryable(err, CHRONOS_NOMEM, 0, "out of memory");
    return start_or_order(dispatcher, attempt, run, err);
}

void dispatcher_call_discard(const struct dispatcher *dispatcher, uint32_t version, struct bytes data)
{
    const struct chronos_bytes bytes = {data.data, data.size};
    struct plugin_call call = {.component = dispatcher->config.component, .function = "discard", .job = ""};
    plugin_call_begin(&call);
    dispatcher_reattach(dispatcher)->discard(dispatcher->instance->self, version, &bytes);
    plugin_call_end(&call);
}

static enum status check_detaching(const struct dispatcher *dispatcher, const struct attempt *attempt,
                                   struct error *err)
{
    const char *id = dispatcher->config.component->id;
    if (attempt->check != 0 || dispatcher_detaches(dispatcher) == (attempt->detaching != NULL))
        return STATUS_OK;
    return attempt->detaching != NULL
               ? error_set(err, STATUS_INVALID, "this node's executor \"%s\" cannot attach", id)
               : error_set(err, STATUS_INVALID, "the executor \"%s\" runs only jobs on nodes, at feature level 3", id);
}

static enum chronos_retry retry_of_config(const struct attempt *attempt, enum status status)
{
    bool is_final = status == STATUS_INVALID;
    if (attempt->check != 0)
        is_final = status != STATUS_NO_MEMORY && (attempt->check & CHECK_FILES_MAY_APPEAR) == 0;
    return is_final ? CHRONOS_RETRY_NO : CHRONOS_RETRY_BY_OUTCOME;
}

static void fail_with_code(struct dispatcher *dispatcher, struct attempt *attempt, int32_t code,
                           struct chronos_error *from)
{
    struct error err;
    (void)plugin_status(code, from, &err); /* any failure; only the message is needed */
    dispatcher_fail_start(dispatcher, attempt,
                          from->flags & CHRONOS_ERROR_RETRYABLE ? CHRONOS_RETRY_YES : CHRONOS_RETRY_NO, err.message);
}

void dispatcher_start_prepared(struct dispatcher *dispatcher, struct attempt *attempt)
{
    const struct prepared_run *prepared = attempt->prepared;
    struct chronos_error from = {.struct_size = sizeof from};
    attempts_call_began(dispatcher->config.attempts, attempt, prepared->started_ms, prepared->started_ns);

    const int32_t code = start_noted(dispatcher, attempt, &prepared->run, &from);
    if (code == CHRONOS_OK)
        attempts_call_ended(dispatcher->config.attempts, attempt);
    else
        fail_with_code(dispatcher, attempt, code, &from);
}

/* False: the attempt waits for a file. */
bool dispatcher_call_start(struct dispatcher *dispatcher, struct attempt *attempt)
{
    struct attempts *attempts = dispatcher->config.attempts;
    struct plugin_params params;
    struct run_message message;
    struct run_variables variables = {.file = NULL};
    struct error err;
    if (check_detaching(dispatcher, attempt, &err) != STATUS_OK) {
        dispatcher_fail_start(dispatcher, attempt, CHRONOS_RETRY_NO, err.message);
        return true;
    }
    const char *url = dispatcher->config.public_url != NULL ? *dispatcher->config.public_url : NULL;
    struct bytes base = {url, url != NULL ? strlen(url) : 0};
    while (base.size > 0 && url[base.size - 1] == '/')
        base.size--;

    /* The config of a program has the program's schema, and needs no instance. */
    struct offered_program *offered = dispatcher_find_offered(dispatcher, attempt->job->executor);
    const struct plugin_instance of_program = {.component = offered != NULL ? &offered->program->component : NULL};
    const struct plugin_instance *executor = offered != NULL ? &of_program : dispatcher->instance;

    enum status status = run_message_init(&message, attempt, base, &err);
    if (status == STATUS_OK)
        status = run_progress_add(&message, attempt, &err);
    if (status == STATUS_OK)
        status = run_params(executor, attempt, dispatcher->config.keys, &params, &variables.file, &err);
    if (attempt->files.awaited != NULL) {
        run_message_deinit(&message);
        return false;
    }
    const char *unread = config_files_unread(&attempt->files, &attempt->unread_errno);
    if (unread != NULL && attempt->unread_file == NULL)
        attempt->unread_file = strdup(unread);
    config_files_deinit(&attempt->files);
    buffer_deinit(&attempt->inputs);
    if (status != STATUS_OK && attempt->is_found) {
        run_message_deinit(&message);
        dispatcher_call_discard(dispatcher, attempt->found_version, buffer_bytes(&attempt->found));
        attempts_call_given_back(attempts, attempt); /* the attempt may be freed from here on */
        return true;
    }
    if (status != STATUS_OK) {
        run_message_deinit(&message);
        dispatcher_fail_start(dispatcher, attempt, retry_of_config(attempt, status), err.message);
        return true;
    }
    __attribute__((cleanup(whole_text_deinit))) struct whole_text whole = {.whole.data = NULL};
    whole_text_add(&whole, &message, attempt);

    struct run_environment env;
    run_environment_fill(&env, attempt, &params, &message, dispatcher->config.node_id, dispatcher->config.output_limit,
                         dispatcher->config.trace_sample_rate);
    env.run.team = attempt->has_teams ? attempt->team : NULL;
    env.run.places = attempt->places;
    struct chronos_error from = {.struct_size = sizeof from};
    attempts_call_begins(attempts, attempt);
    int32_t code;
    if (offered != NULL)
        code = start_as_command(dispatcher, offered, attempt, &variables, &env.run, &from);
    else
        code = start_with_values(dispatcher, attempt, &variables, &env.run, &from);
    if (code == CHRONOS_OK) {
        attempts_call_ended(attempts, attempt); /* the attempt may be freed from here on */
    } else if (attempt->is_found || (code == CHRONOS_SHUTDOWN && dispatcher->config.component->isolated != NULL)) {
        attempts_call_given_back(attempts, attempt); /* as above */
    } else {
        fail_with_code(dispatcher, attempt, code, &from);
    }
    run_variables_deinit(&variables);
    plugin_params_deinit(&params);
    run_message_deinit(&message);
    return true;
}
