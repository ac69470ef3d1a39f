#include "node/job/reference_users.h"

#include "lib/base/cleanup.h"
#include "lib/base/jobs/job_file_values.h"
#include "lib/base/json.h"
#include "lib/base/json_get.h"
#include "model/lineage.h"
#include "model/mistakes/lost_parameter.h"
#include "model/references.h"
#include "model/scope.h"
#include "state/rounds/values.h"
#include "state/rows/members.h"
#include "state/tables.h"

struct search {
    struct state_view view;
    uint64_t serial;
    const struct job_document *after;
    const cJSON *input;
    const struct job_set *set; /* NULL: none */
    const struct scope *scope; /* NULL: all jobs */
    struct warnings *warnings;
    struct lineage below;
    struct lineage before, then; /* the job and those above it, before and after the edit */
    struct buffer kept;          /* texts: parameters that the edit does not take away */
};

static void begin_above(struct search *s, struct lineage *lineage, bool is_edited)
{
    lineage_init(lineage, &s->view, &parents_table);
    lineage->edited = is_edited ? s->serial : 0;
    lineage->edited_rules = &s->after->spec.rules;
    lineage->edited_depends = buffer_bytes(&s->after->depends);
}

/* `use`: one of job_rules.value_uses. */
static bool offers(struct lineage *lineage, const char *use)
{
    const char *dot = strrchr(use, '.');
    struct job_spec spec;
    if (dot == NULL)
        return lineage_declares(lineage, use);
    return lineage_find(lineage, (struct bytes){use, (size_t)(dot - use)}, &spec) &&
           texts_have(spec.rules.outputs, dot + 1);
}

static bool is_taken_away(struct search *s, const char *use)
{
    if (texts_have(texts_of(&s->kept), use))
        return false;
    if (offers(&s->before, use) && !offers(&s->then, use))
        return true;
    if (strchr(use, '.') == NULL)
        texts_add(&s->kept, use); /* only saves time */
    return false;
}

static bool is_in_scope(struct search *s, uint64_t serial)
{
    return s->scope == NULL || scope_has_job(&s->view, serial, s->scope);
}

static bool is_changing(const struct search *s, const char *name)
{
    return references_is_changing(s->input, name) || (s->set != NULL && s->set->has_job(s->set, name));
}

/* The job may have the value by another path. All these searches together have the limit of one. */
static bool keeps(struct search *s, uint64_t user, const char *use)
{
    struct lineage above;
    struct job_spec spec;
    if (!lineage_read(&s->below, user, &spec) || value_names_have(spec.rules.param_names, use) ||
        (is_changing(s, spec.name) && is_in_scope(s, user)))
        return true;
    begin_above(s, &above, true);
    above.followed = s->below.followed;
    lineage_add_links(&above, user);
    const bool is_kept = offers(&above, use) || above.status != STATUS_OK;
    s->below.followed = above.followed;
    s->below.status = above.status;
    lineage_deinit(&above);
    return is_kept;
}

static void add_in_use_error(struct search *s, uint64_t user, const char *use, struct field_errors *errors)
{
    const char *dot = strrchr(use, '.'), *name = dot != NULL ? dot + 1 : use;
    struct job_spec spec;
    const bool is_own =
        dot != NULL
            ? lineage_find(&s->before, (struct bytes){use, (size_t)(dot - use)}, &spec) && spec.serial == s->serial
            : lineage_read(&s->before, s->serial, &spec) && value_names_have(spec.rules.param_names, use);
    const char *field = !is_own ? "/depends_on" : dot != NULL ? "/outputs" : "/params";
    const char *kind = dot != NULL ? "output" : "parameter";
    if (is_in_scope(s, user) && lineage_read(&s->below, user, &spec)) {
        field_errors_add(errors, field,
                         "the job \"%.100s\" uses the %s \"%s\"; change that job first, or both in one file", spec.name,
                         kind, name);
        field_errors_set_cause(errors, "value_in_use", SUBJECT("job", spec.name));
    } else {
        field_errors_add(errors, field, "a job outside of your scope uses the %s \"%s\"; ask an administrator", kind,
                         name);
        field_errors_set_cause(errors, "value_in_use_elsewhere", NO_SUBJECT);
    }
}

struct param_user {
    struct search *search;
    uint64_t serial;
};

static bool is_lost(void *arg, const char *name)
{
    const struct param_user *user = arg;
    return is_taken_away(user->search, name) && !keeps(user->search, user->serial, name);
}

/* A command reads a parameter as a variable, of which `value_uses` has no record. */
static bool check_command(struct search *s, uint64_t user, const struct id *id, struct field_errors *errors)
{
    struct job_row row;
    struct error ignored; /* then the edit passes */
    auto_json cJSON *job = NULL;
    if (state_get_job(&s->view, id, &row, &ignored) != STATUS_OK ||
        memmem(row.document.data, row.document.size, PARAMETER_PREFIX, strlen(PARAMETER_PREFIX)) == NULL ||
        json_parse(row.document.data, row.document.size, &job, &ignored) != STATUS_OK)
        return true;

    struct lost_parameter lost;
    if (!lost_parameter_find(job, is_lost, &(struct param_user){s, user}, &lost))
        return true;
    const bool is_visible = is_in_scope(s, user);
    if (lost.is_needed && is_visible) {
        add_in_use_error(s, user, lost.name, errors);
        return false;
    }

    if (is_visible)
        warnings_add(s->warnings, "parameter_missing", "",
                     "the job \"%s\" names the variable of the parameter \"%s\", and no longer gets it",
                     json_get_text(job, "name"), lost.name);
    else
        warnings_add(s->warnings, "parameter_missing", "",
                     "a job outside of your scope names the variable of the parameter \"%s\", and no longer gets it",
                     lost.name);
    return true;
}

static bool check_user(struct search *s, uint64_t user, struct field_errors *errors)
{
    struct job_spec spec;
    if (!lineage_read(&s->below, user, &spec))
        return true;
    for (const char *use = NULL; (use = texts_next(spec.rules.value_uses, use)) != NULL;) {
        if (!is_taken_away(s, use) || keeps(s, user, use))
            continue;
        if (strchr(use, '.') != NULL || is_in_scope(s, user)) {
            add_in_use_error(s, user, use, errors);
            return false;
        }
        warnings_add(s->warnings, "parameter_missing", "",
                     "a job outside of your scope uses the parameter \"%s\", and will fail without it", use);
    }
    return check_command(s, user, &spec.id, errors);
}

static bool lacks_one(struct bytes after, struct bytes before)
{
    for (const char *name = NULL; (name = texts_next(before, name)) != NULL;)
        if (!texts_have(after, name))
            return true;
    return false;
}

static bool may_break(const struct job_rules *before, struct bytes depends, const struct job_document *after)
{
    return lacks_one(after->spec.rules.outputs, before->outputs) ||
           lacks_one(after->spec.rules.param_names, before->param_names) ||
           (depends.size > 0 && !texts_equal(depends, buffer_bytes(&after->depends)));
}

static bool check_users(struct search *s, const struct id *job, struct field_errors *errors)
{
    uint8_t item[sizeof job->bytes + 1] = {0}; /* as in job_document.depends */
    bool is_valid = true;
    memcpy(item, job->bytes, sizeof job->bytes);
    buffer_init(&s->kept, JOB_DOCUMENT_MAX);
    begin_above(s, &s->before, false);
    begin_above(s, &s->then, true);
    lineage_add_depends(&s->before, (struct bytes){item, sizeof item});
    lineage_add_depends(&s->then, (struct bytes){item, sizeof item});
    lineage_add_links(&s->below, s->serial);
    for (const struct relative *at = NULL; is_valid && (at = lineage_next(&s->below, at)) != NULL;)
        is_valid = check_user(s, at->serial, errors);
    lineage_deinit(&s->before);
    lineage_deinit(&s->then);
    buffer_deinit(&s->kept);
    return is_valid;
}

/* Beyond the limit of links the edit passes: a run whose value is missing fails by name. */
bool reference_users_check(const struct job_defaults *defaults, const struct job_spec *before, struct bytes depends,
                           const cJSON *input, const struct job_document *after, struct warnings *warnings,
                           struct field_errors *errors)
{
    struct search s = {.serial = before->serial,
                       .after = after,
                       .input = input,
                       .set = defaults->set,
                       .scope = defaults->scope,
                       .warnings = warnings};
    struct error err;
    if (!may_break(&before->rules, depends, after))
        return true;
    if (state_view_begin(defaults->state, &s.view, &err) != STATUS_OK) {
        field_errors_add_error(errors, "", &err);
        return false;
    }
    lineage_init(&s.below, &s.view, &children_table);
    const bool is_valid = check_users(&s, &before->id, errors);
    lineage_deinit(&s.below);
    state_view_end(&s.view);
    return is_valid;
}
