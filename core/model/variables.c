#include "model/variables.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/json_get.h"
#include "lib/base/secret_reference.h"
#include "model/hook/fields.h"
#include "model/read_member.h"
#include "model/resource_scope.h"
#include "model/uses.h"
#include "state/rows/members.h"
#include "lib/base/messages/cause.h"

struct search {
    struct job_user user;
    struct warnings *warnings; /* of a dry run, which gets them in place of errors; otherwise NULL */
    bool allows_missing;
    struct buffer *names;
    plugin_problem_report report;
    void *arg;
    struct field_errors *errors;
    const struct chronos_param *param; /* that names the variable; NULL: hook.secret does */
};

static const char hook_secret[] = "/hook/secret";

/* "/headers/X-Token" */
static void place_of(const struct chronos_param *param, char out[ERROR_FIELD_SIZE])
{
    (void)snprintf(out, ERROR_FIELD_SIZE, "/%s", param->name); /* a long one is cut */
    for (char *at = out; *at != '\0'; at++)
        *at = *at == '.' ? '/' : *at;
    if (param->key != NULL)
        pointer_append(out, ERROR_FIELD_SIZE, param->key);
}

static void complain(const struct search *search, const char *message)
{
    char place[ERROR_FIELD_SIZE];
    if (search->param == NULL) {
        field_errors_add(search->errors, hook_secret, "%s", message);
        return;
    }
    place_of(search->param, place);
    search->report(search->arg, place, message);
}

static void check_use(const struct search *search, const char *name)
{
    char place[ERROR_FIELD_SIZE], pointer[sizeof "/config" + ERROR_FIELD_SIZE];
    struct error err;
    enum status status = job_use_check(&search->user, RESOURCE_VARIABLE, name, &err);
    if (status == STATUS_OK || (status == STATUS_NOT_FOUND && search->allows_missing))
        return;
    if (status == STATUS_NOT_FOUND && search->param == NULL)
        status = error_set_cause(&err, status, "reference_missing", SUBJECT("variable", name),
                                 "there is no variable \"%.128s\"; set it first", name);
    else if (status == STATUS_NOT_FOUND)
        status = error_set_cause(
            &err, status, "reference_missing", SUBJECT("variable", name),
            "there is no variable \"%.128s\"; %s, or write $${var:%.128s} for an expansion of the shell", name,
            search->warnings != NULL ? "the real request fails unless you set it first" : "set it first", name);
    if (search->warnings != NULL && status == STATUS_NOT_FOUND) {
        if (search->param != NULL) {
            place_of(search->param, place);
            (void)snprintf(pointer, sizeof pointer, "/config%s", place); /* fits */
        }
        warnings_add_about(search->warnings, "variable_missing", search->param != NULL ? pointer : hook_secret,
                           SUBJECT("variable", name), "%s", err.message);
        return;
    }
    complain(search, err.message);
    field_errors_set_cause(search->errors, err.cause.code, cause_subject(&err.cause));
    search->errors->is_of_state = true;
}

static void add_name(const struct search *search, const char *name)
{
    if (!variable_name_is_valid(name)) {
        complain(search, "names a variable with more than 128 bytes");
        return;
    }
    if (texts_have(texts_of(search->names), name))
        return;
    if (texts_count(texts_of(search->names)) == JOB_VARIABLES_MAX) {
        complain(search, "a job can name 100 variables");
        return;
    }
    texts_add(search->names, name);
    check_use(search, name);
}

static void read_text(const struct search *search, const char *at)
{
    char name[PLUGIN_REFERENCE_MAX + 1];
    for (struct secret_piece piece = secret_next(&at); piece.kind != SECRET_END; piece = secret_next(&at)) {
        if (piece.kind != SECRET_REFERENCE || strcmp(piece.reference, "var") != 0)
            continue;
        memcpy(name, piece.text, piece.size);
        name[piece.size] = '\0';
        add_name(search, name);
    }
}

static void read_params(struct search *search, const struct plugin_params *params)
{
    static_assert(JOB_NAME_MAX == 128 && JOB_VARIABLES_MAX == 100, "messages above name them");
    for (uint32_t i = 0; i < params->count; i++) {
        search->param = &params->items[i];
        if (search->param->type == CHRONOS_OPTION_STRING && strstr(search->param->value.data, "${var:") != NULL)
            read_text(search, search->param->value.data);
    }
}

bool variables_read(const struct job_defaults *defaults, struct job_document *job, plugin_problem_report report,
                    void *arg, struct field_errors *errors)
{
    char name[JOB_NAME_TEXT_SIZE];
    const bool has_any = job->text.failed == STATUS_OK && strstr(job->text.data, "${var:") != NULL;
    cJSON *document = has_any ? cJSON_ParseWithLength(job->text.data, job->text.size) : NULL;
    struct search search = {.user = {.state = defaults->state,
                                     .scope = defaults->scope,
                                     .tags = resource_tags(document),
                                     .is_trial = defaults->is_trial,
                                     .is_notifier = defaults->is_notifier},
                            .warnings = defaults->is_dry_run ? &job->warnings : NULL,
                            .names = &job->variables,
                            .report = report,
                            .arg = arg,
                            .errors = errors};
    buffer_init(search.names, JOB_DOCUMENT_MAX);
    read_params(&search, &job->params);
    search.param = NULL;
    if (hook_secret_name(json_get(document, "hook"), name))
        add_name(&search, name);
    if (search.names->size > 0)
        job->spec.rules.variables = texts_of(search.names);
    cJSON_Delete(document);
    return search.names->failed == STATUS_OK;
}

static void add_problem(void *arg, const char *field, const char *message)
{
    char pointer[sizeof "/config" + ERROR_FIELD_SIZE];
    (void)snprintf(pointer, sizeof pointer, "/config%s", field); /* fits */
    field_errors_add(arg, pointer, "%s", message);
}

bool variables_check_run(const struct state *state, const struct scope *scope, const cJSON *job,
                         const struct plugin_params *params, struct field_errors *errors)
{
    struct buffer names;
    struct search search = {.user = {.state = state, .scope = scope, .tags = resource_tags(job)},
                            .allows_missing = scope_is_all(scope), /* others must not reach one that comes later */
                            .names = &names,
                            .report = add_problem,
                            .arg = errors,
                            .errors = errors};
    buffer_init(&names, JOB_DOCUMENT_MAX);
    read_params(&search, params);
    buffer_deinit(&names);
    return errors->count == 0;
}
