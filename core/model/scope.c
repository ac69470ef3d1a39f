#include "model/scope.h"

#include <string.h>

#include "lib/base/json_get.h"
#include "model/notifier_scope.h"
#include "state/jobs/selection.h"
#include "state/trials/trials.h"

static bool is_in_scope(const struct scope *scope, const char *name, const cJSON *tags, bool is_watched)
{
    return scope_matches(scope, name, tags) && !(is_watched && scope->hides_watched && cJSON_GetArraySize(tags) == 0);
}

/* A notifier without tags reports all watched jobs, and its runs have these messages. */
static bool tells_of_all(struct state_view *view, uint64_t serial)
{
    struct job_spec spec;
    struct error ignored; /* a deleted one may have done so */
    return state_get_spec(view, serial, &spec, &ignored) != STATUS_OK || spec.rules.tells_of.size == 0;
}

bool scope_has_job(struct state_view *view, uint64_t serial, const struct scope *scope)
{
    struct job_label job;
    if (scope_sees_all(scope))
        return true;
    state_get_label(view, serial, &job);
    const bool is_in =
        (job.name[0] != '\0' || scope_is_all(scope)) && is_in_scope(scope, job.name, job.tags, job.is_watched);
    const bool is_hidden = job_name_is_hidden(job.name) && !job_name_is_trial(job.name) && !scope_is_all(scope);
    const bool is_notifier = strncmp(job.name, NOTIFIER_PREFIX, strlen(NOTIFIER_PREFIX)) == 0;
    job_label_deinit(&job);
    if (is_notifier && scope->hides_watched && tells_of_all(view, serial))
        return false;
    return is_hidden ? scope_has_notifier(view, serial, scope) : is_in;
}

bool scope_has_run(struct state_view *view, const struct id *execution, const struct scope *scope)
{
    struct open_run open;
    struct execution_row ended;
    struct error ignored; /* as above */
    if (scope_sees_all(scope))
        return true;
    if (state_get_open(view, execution, &open, &ignored) == STATUS_OK)
        return scope_has_job(view, open.serial, scope);
    return state_get_execution(view, execution, &ended, &ignored) == STATUS_OK
               ? scope_has_job(view, ended.serial, scope)
               : scope_is_all(scope);
}

bool scope_has_document(const struct scope *scope, const cJSON *document)
{
    const char *name = json_get_string(document, "name");
    if (!scope_is_all(scope) && (name == NULL || job_name_is_hidden(name)))
        return false;
    return is_in_scope(scope, name != NULL ? name : "", json_get(document, "tags"), json_has_true(document, "watched"));
}

enum status scope_lookup(struct state_view *view, struct bytes text, const struct scope *scope, struct id *ret,
                         struct error *err)
{
    struct job_row row;
    struct id id;
    enum status status = job_lookup(view, text, &id, err);
    if (status == STATUS_OK && !scope_sees_all(scope)) {
        status = state_get_job(view, &id, &row, err);
        if (status == STATUS_OK && !scope_has_job(view, row.serial, scope))
            status = job_missing(text, err);
    }
    if (status == STATUS_OK)
        *ret = id;
    return status;
}

enum plugin_reader job_reader(const struct caller *caller)
{
    if (caller->role > ROLE_VIEWER)
        return PLUGIN_READER_KNOWN;
    return caller->name[0] != '\0' ? PLUGIN_READER_VIEWER : PLUGIN_READER_ANYBODY;
}
