#include "container_job.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cjson/cJSON.h>

#include <chronos/ext/check.h>
#include <chronos/plugin_error.h>
#include <chronos/plugin_time.h>
#include <chronos/plugin_values.h>
#include <chronos/secret_reference.h>

#include "../accepted_warnings.h"
#include "../run_params.h"
#include "archive.h"
#include "owner.h"

enum { VARIABLE_EXTRA = 2, TIME_SIZE = 48, ATTEMPT_SIZE = 16, VOLUME_NAME_MAX = 255 };

/* ---- Checks ---- */

static bool is_image(const char *text)
{
    static const char signs[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-/:@";

    return text[0] != '-' && text[strspn(text, signs)] == '\0';
}

size_t container_name_size(const char *text)
{
    static const char signs[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";

    return text[0] == '-' || text[0] == '.' ? 0 : strspn(text, signs);
}

static bool is_volume(const char *text)
{
    if (text[0] == '/') {
        return strstr(text, ":/") != NULL;
    }

    const size_t size = container_name_size(text);
    return size > 0 && size <= VOLUME_NAME_MAX && strncmp(text + size, ":/", strlen(":/")) == 0;
}

/* Returns what follows NAME or PROJECT/SERVICE, or NULL if the text begins with neither. */
static const char *skip_container(const char *text)
{
    size_t size = container_name_size(text);

    if (size > 0 && text[size] == '/') {
        text += size + 1;
        size = container_name_size(text);
    }
    return size > 0 ? text + size : NULL;
}

static bool names_container(const char *text)
{
    const char *rest = skip_container(text);

    return rest != NULL && rest[0] == '\0';
}

static bool names_volumes_of_container(const char *text)
{
    const char *rest = skip_container(text);

    return rest != NULL && rest - text < TARGET_NAME_SIZE && (rest[0] == '\0' || words_have(":ro :rw ", rest));
}

static int32_t check_param(const struct chronos_param *param, bool saving, struct chronos_error *err)
{
    const char *text = param_text(param);

    if (param_check_text(param, err) != CHRONOS_OK) {
        return CHRONOS_INVALID;
    }
    if (saving && text_has_secret(text)) {
        return CHRONOS_OK;
    }
    if (param_is(param, "image") && !is_image(text)) {
        return plugin_error(err, CHRONOS_INVALID, 0, "image: write a name such as docker.io/library/alpine:3");
    }
    if (param_is(param, "volumes") && !is_volume(text)) {
        return plugin_error(err, CHRONOS_INVALID, 0,
                            "volumes: write an absolute path or the name of a volume, and then the path in the "
                            "container, such as /srv/data:/data:ro or data:/data");
    }
    const bool is_of_existing = param_is(param, "exec") || param_is(param, "start");
    if (is_of_existing && !names_container(text)) {
        return plugin_error(err, CHRONOS_INVALID, 0,
                            "%s: write the name or id of a container, or PROJECT/SERVICE of Compose", param->name);
    }
    if (param_is(param, "volumes_from") && !names_volumes_of_container(text)) {
        return plugin_error(err, CHRONOS_INVALID, 0,
                            "volumes_from: write a container or PROJECT/SERVICE of Compose, such as db or shop/db:ro");
    }
    if (param_is(param, "env_file") && !saving) { /* Otherwise the node has replaced it by its variables. */
        return plugin_error(err, CHRONOS_INVALID, 0, "env_file: restart the agent to complete its upgrade");
    }
    if (param_is(param, "env_file") && text[0] != '/') {
        return plugin_error(err, CHRONOS_INVALID, 0, "env_file: write an absolute path");
    }
    if (param_is(param, "environment") && (param->key[0] == '\0' || strchr(param->key, '=') != NULL)) {
        return plugin_error(err, CHRONOS_INVALID, 0, "environment: a name must not be empty or contain =");
    }
    return CHRONOS_OK;
}

static enum container_mode mode_of(const struct chronos_run *run)
{
    if (run_param(run, "start") != NULL) {
        return MODE_START;
    }
    return run_param(run, "exec") != NULL ? MODE_EXEC : MODE_IMAGE;
}

/* Refuses the options that an existing container cannot take. */
static int32_t check_existing(const struct chronos_run *run, struct chronos_error *err)
{
    static const struct {
        const char *name;
        bool fits_exec;
    } options[] = {{"image", false},        {"entrypoint", false}, {"network", false},  {"memory", false},
                   {"cpus", false},         {"volumes", false},    {"exec", true},      {"args", true},
                   {"environment", true},   {"user", true},        {"directory", true}, {"hostname", false},
                   {"volumes_from", false}, {"env_file", true}};
    const bool is_exec = mode_of(run) == MODE_EXEC;

    for (size_t i = 0; i < sizeof(options) / sizeof(options[0]); i++) {
        const bool fits = is_exec && options[i].fits_exec;
        if (!fits && run_param(run, options[i].name) != NULL) {
            return plugin_error(err, CHRONOS_INVALID, 0, "%s: cannot be combined with %s, whose container exists",
                                options[i].name, is_exec ? "exec" : "start");
        }
    }
    if (is_exec && run_param(run, "args") == NULL) {
        return plugin_error(err, CHRONOS_INVALID, 0, "args: exec needs a command, such as [sh, -c, date]");
    }
    return CHRONOS_OK;
}

static int32_t check(const struct chronos_run *run, bool saving, struct chronos_error *err)
{
    int32_t status = CHRONOS_OK;

    for (uint32_t i = 0; i < run->n_params && status == CHRONOS_OK; i++) {
        status = check_param(&run->params[i], saving, err);
    }
    if (status == CHRONOS_OK && mode_of(run) != MODE_IMAGE) {
        return check_existing(run, err);
    }
    if (status == CHRONOS_OK && run_param_text(run, "image") == NULL) {
        status = plugin_error(err, CHRONOS_INVALID, 0, "image: is required, unless exec or start names a container");
    }
    return status;
}

int32_t container_job_check(const struct chronos_run *run, struct chronos_error *err)
{
    return check(run, true, err);
}

/* ---- The request ---- */

/* An array of the values of an option; no member without them. */
static bool add_list(cJSON *to, const char *member, const struct chronos_run *run, const char *name)
{
    cJSON *list = cJSON_GetObjectItemCaseSensitive(to, member);
    bool fits = true;

    for (uint32_t i = 0; i < run->n_params && fits; i++) {
        if (param_is(&run->params[i], name)) {
            list = list != NULL ? list : cJSON_AddArrayToObject(to, member);
            fits = cJSON_AddItemToArray(list, cJSON_CreateString(param_text(&run->params[i])));
        }
    }
    return fits;
}

static bool add_text(cJSON *to, const char *member, const char *text)
{
    return text == NULL || cJSON_AddStringToObject(to, member, text) != NULL;
}

static bool add_variable(cJSON *list, const char *name, const char *value)
{
    size_t size = strlen(name) + strlen(value) + VARIABLE_EXTRA;
    char *text = malloc(size);

    if (text == NULL) {
        return false;
    }
    (void)snprintf(text, size, "%s=%s", name, value);
    bool fits = cJSON_AddItemToArray(list, cJSON_CreateString(text));
    free(text);
    return fits;
}

static bool is_in_map(const struct chronos_run *run, const char *option, const char *name)
{
    for (uint32_t i = 0; i < run->n_params; i++) {
        if (param_is(&run->params[i], option) && strcmp(run->params[i].key, name) == 0) {
            return true;
        }
    }
    return false;
}

/* Whether the parameter is a variable that no other one overrides. The node passes those of `env_file` as "env". */
static bool is_effective_variable(const struct chronos_run *run, const struct chronos_param *param)
{
    if (param_is_run_variable(param)) {
        return !is_in_map(run, "environment", param->key) && !is_in_map(run, "env", param->key);
    }
    if (param_is(param, "env")) {
        return !is_in_map(run, "environment", param->key);
    }
    return param_is(param, "environment");
}

/* Those of shell jobs, then the job's own. */
static bool add_environment(cJSON *request, const struct chronos_run *run)
{
    char scheduled[TIME_SIZE], attempt[ATTEMPT_SIZE], fencing[FENCING_TEXT_SIZE], name[PLUGIN_PARAMETER_VARIABLE_SIZE];
    const char *const known[][2] = {
        {"CHRONOS_JOB_ID", run->job_id},
        {"CHRONOS_JOB_NAME", run->job_name},
        {"CHRONOS_EXECUTION_ID", run->execution_id},
        {"CHRONOS_SCHEDULED_TIME", scheduled},
        {"CHRONOS_ATTEMPT", attempt},
        {"CHRONOS_IDEMPOTENCY_KEY", run->idempotency_key},
        {"CHRONOS_NODE_ID", run->node_id},
        {"CHRONOS_FENCING_NUMBER", run_fencing_text(run, fencing)},
        {"TRACEPARENT", run->traceparent},
        {OUTPUTS_VARIABLE, plugin_output_count(run) > 0 ? "/" CONTAINER_OUTPUTS_FILE : NULL}};
    cJSON *list = cJSON_AddArrayToObject(request, "Env");
    bool fits = list != NULL;

    plugin_format_time(run->scheduled_unix_ns, scheduled, sizeof(scheduled));
    (void)snprintf(attempt, sizeof(attempt), "%u", run->attempt);
    for (size_t i = 0; i < sizeof(known) / sizeof(known[0]) && fits; i++) {
        fits = known[i][1] == NULL || known[i][1][0] == '\0' || add_variable(list, known[i][0], known[i][1]);
    }
    for (uint64_t i = 0; i < plugin_parameter_count(run) && fits; i++) {
        fits = add_variable(list, plugin_parameter_variable(&run->parameters[i], name), run->parameters[i].value.data);
    }
    for (uint32_t i = 0; i < run->n_params && fits; i++) {
        const struct chronos_param *param = &run->params[i];
        if (is_effective_variable(run, param)) {
            fits = add_variable(list, param->key, param_text(param));
        }
    }
    return fits;
}

static bool add_limits(cJSON *host, const struct chronos_run *run)
{
    const char *memory = run_param_text(run, "memory"), *processors = run_param_text(run, "cpus");

    return (memory == NULL || (cJSON_AddNumberToObject(host, "Memory", strtod(memory, NULL)) != NULL &&
                               cJSON_AddNumberToObject(host, "MemorySwap", strtod(memory, NULL)) != NULL)) &&
           (processors == NULL || cJSON_AddNumberToObject(host, "NanoCpus", 1e9 * strtod(processors, NULL)) != NULL);
}

static bool add_labels(cJSON *request, const struct chronos_run *run)
{
    char owner[OWNER_SIZE];
    cJSON *labels = cJSON_AddObjectToObject(request, "Labels");

    owner_name(owner);
    return labels != NULL && add_text(labels, OWNER_LABEL, owner) && add_text(labels, JOB_LABEL, run->job_name) &&
           add_text(labels, RUN_LABEL, run->execution_id);
}

static char *write_request(const struct chronos_run *run)
{
    cJSON *request = cJSON_CreateObject(), *host = cJSON_AddObjectToObject(request, "HostConfig");
    char *text = NULL;

    if (host != NULL && add_text(request, "Image", run_param_text(run, "image")) &&
        add_text(request, "User", run_param_text(run, "user")) &&
        add_text(request, "WorkingDir", run_param_text(run, "directory")) &&
        add_text(request, "Hostname", run_param_text(run, "hostname")) &&
        add_list(host, "VolumesFrom", run, "volumes_from") &&
        add_text(host, "NetworkMode", run_param_text(run, "network")) &&
        add_list(request, "Entrypoint", run, "entrypoint") && add_list(request, "Cmd", run, "args") &&
        add_list(host, "Binds", run, "volumes") && add_environment(request, run) && add_limits(host, run) &&
        add_labels(request, run)) {
        text = cJSON_PrintUnformatted(request);
    }
    cJSON_Delete(request);
    return text;
}

static char *write_exec_request(const struct chronos_run *run)
{
    cJSON *request = cJSON_Parse("{\"AttachStdout\":true,\"AttachStderr\":true}");

    if (request == NULL) {
        return NULL;
    }
    bool fits = add_list(request, "Cmd", run, "args");
    fits &= add_text(request, "User", run_param_text(run, "user"));
    fits &= add_text(request, "WorkingDir", run_param_text(run, "directory"));
    fits &= add_environment(request, run);

    char *text = fits ? cJSON_PrintUnformatted(request) : NULL;
    cJSON_Delete(request);
    return text;
}

/* ---- Life ---- */

static bool copy_sources(struct container_job *job, const struct chronos_run *run)
{
    for (uint32_t i = 0; i < run->n_params && job->source_count < VOLUMES_MAX; i++) {
        if (!param_is(&run->params[i], "volumes")) {
            continue;
        }
        const char *text = param_text(&run->params[i]);
        char *source = strndup(text, strcspn(text, ":"));
        if (source == NULL) {
            return false;
        }
        job->sources[job->source_count++] = source;
    }
    return true;
}

/* Copies what the job's mode needs. False: out of memory. */
static bool copy_options(struct container_job *job, const struct chronos_run *run)
{
    if (job->mode == MODE_START) {
        return text_copy(&job->existing, run_param_text(run, "start"));
    }
    if (job->mode == MODE_EXEC) {
        job->request = write_exec_request(run);
        job->existing = strdup(run_param_text(run, "exec"));
        return job->request != NULL && job->existing != NULL;
    }

    job->request = write_request(run);
    job->image = strdup(run_param_text(run, "image"));
    if (job->request == NULL || job->image == NULL) {
        return false;
    }
    return copy_sources(job, run) && accepted_warnings_copy(&job->accepted_warnings, run);
}

int32_t container_job_new(const struct chronos_run *run, void **ret, struct chronos_error *err)
{
    const char *pull = run_param_text(run, "pull");
    int32_t status = check(run, false, err);

    if (status != CHRONOS_OK) {
        return status;
    }
    struct container_job *job = calloc(1, sizeof(*job));
    if (job == NULL) {
        return plugin_error_retryable(err, CHRONOS_NOMEM, 0, "no memory for a run");
    }

    job->mode = mode_of(run);
    job->is_check = run->trigger != NULL && strcmp(run->trigger, CHRONOS_CHECK_TRIGGER) == 0;
    if (!copy_options(job, run)) {
        container_job_free(job);
        return plugin_error_retryable(err, CHRONOS_NOMEM, 0, "no memory for a run");
    }
    job->pull = pull == NULL || strcmp(pull, "missing") == 0 ? PULL_MISSING
                : strcmp(pull, "always") == 0                ? PULL_ALWAYS
                : strcmp(pull, "newer") == 0                 ? PULL_NEWER
                                                             : PULL_NEVER;
    *ret = job;
    return CHRONOS_OK;
}

void container_job_free(void *given)
{
    struct container_job *job = given;

    if (job == NULL) {
        return;
    }
    text_free_secret(job->request); /* its environment may have secrets */
    free(job->image);
    free(job->existing);
    free(job->accepted_warnings);
    for (size_t i = 0; i < job->source_count; i++) {
        free(job->sources[i]);
    }
    free(job);
}
