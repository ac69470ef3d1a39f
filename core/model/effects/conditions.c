#include "model/effects/conditions.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "lib/base/json_get.h"
#include "lib/base/secret_reference.h"
#include "lib/base/value_reference.h"
#include "model/effects/values.h"
#include "model/dependencies.h"
#include "model/effects/old_agents.h"
#include "model/scope.h"
#include "state/rounds/conditions.h"
#include "state/rows/members.h"
#include "state/values/outputs.h"
#include "lib/options/secret_name.h"

struct check {
    struct state_view view;
    const struct scope *scope; /* NULL: all jobs */
    struct job_document *job;
    uint64_t serial;  /* 0: the job is new */
    struct error err; /* after an error there is no warning */
};

static bool is_in_scope(struct check *c, uint64_t serial)
{
    return c->scope == NULL || scope_has_job(&c->view, serial, c->scope);
}

static enum link_on condition_at(const struct buffer *depends, size_t at)
{
    return (enum link_on)depends->data[at + sizeof(struct id)];
}

static bool has_condition(const struct buffer *depends, bool (*is_such)(enum link_on))
{
    for (size_t at = 0; at < depends->size; at += DEPENDS_ITEM_SIZE)
        if (is_such(condition_at(depends, at)))
            return true;
    return false;
}

static bool find_job(struct check *c, const struct id *id, struct job_spec *ret)
{
    return state_get_spec_by_id(&c->view, id, ret, &c->err) == STATUS_OK;
}

/* --- `on: any` --- */

/* A parent with `on: any` has a warning of its own if it can be skipped. */
static bool may_skip(enum link_on on)
{
    return on != LINK_ON_ANY && on != LINK_ON_ALWAYS;
}

/* How the job can end without starting a dependent with `on: any`; NULL: only by a person's cancel or pause. */
static const char *find_gap(const struct job_rules *rules, bool has_skipping_link)
{
    if (has_skipping_link)
        return "is skipped because of a job above it";
    if (rules->skip_exit_codes.size > 0)
        return "ends with one of its skip_exit_codes";
    return rules->approval_role != 0 && rules->depends_count > 0 ? "is not approved" : NULL;
}

static const char *find_stored_gap(struct check *c, uint64_t serial)
{
    struct rows rows = rows_of(&c->view, KEY(&parents_table, serial), &c->err);
    struct link_row link;
    struct job_spec spec;
    bool has_skipping_link = false;
    while (!has_skipping_link && rows_next(&rows, &link))
        has_skipping_link = may_skip((enum link_on)link.on);
    if (rows_end(&rows, STATUS_OK) || state_get_spec(&c->view, serial, &spec, &c->err))
        return NULL;
    return find_gap(&spec.rules, has_skipping_link);
}

/* A step that gathers runs after the last item, also if that item was skipped. */
static void warn_of_own_any(struct check *c)
{
    if (c->job->spec.rules.gathers)
        return;

    const struct buffer *depends = &c->job->depends;
    for (size_t at = 0; at < depends->size; at += DEPENDS_ITEM_SIZE) {
        struct job_spec parent;
        struct id id;
        memcpy(id.bytes, depends->data + at, sizeof id.bytes);
        if (condition_at(depends, at) != LINK_ON_ANY || !find_job(c, &id, &parent))
            continue;
        const char *gap = find_stored_gap(c, parent.serial);
        if (gap == NULL)
            continue;
        const struct warning advice = {.code = "cleanup_may_not_run",
                                       .field = "/depends_on",
                                       .subject = SUBJECT("job", parent.name),
                                       .is_advice = true};
        warnings_put(&c->job->warnings, &advice,
                     "with on: any this job does not run if %s %s; for a cleanup, use on: always", parent.name, gap);
        return;
    }
}

/* NOT_FOUND: there is none. */
static enum status find_child_with_any(struct check *c, uint64_t *ret)
{
    struct rows rows = rows_of(&c->view, KEY(&children_table, c->serial), &c->err);
    struct link_row link;
    while (rows_next(&rows, &link) && link.on != LINK_ON_ANY)
        continue;
    *ret = rows.status ? 0 : key_number(&rows.key, 1);
    return rows_end(&rows, rows.status);
}

static void warn_of_any_below(struct check *c)
{
    const char *gap = find_gap(&c->job->spec.rules, has_condition(&c->job->depends, may_skip));
    struct job_spec child;
    uint64_t serial;
    if (gap == NULL || find_stored_gap(c, c->serial) != NULL || find_child_with_any(c, &serial) ||
        state_get_spec(&c->view, serial, &child, &c->err) || child.rules.gathers)
        return;
    warnings_put(&c->job->warnings, &(struct warning){.code = "cleanup_may_not_run", .is_advice = true},
                 "%s has on: any, so it does not run if this job %s; for a cleanup, give it on: always",
                 is_in_scope(c, serial) ? child.name : "a job outside of your scope", gap);
}

/* --- hooks --- */

static bool has_lone_hook(const struct job_rules *rules)
{
    return rules->has_hook && !rules->calls_dependents;
}

static void warn_of_hooks(struct check *c)
{
    const struct buffer *depends = &c->job->depends;
    struct job_marks marks;
    if (c->serial != 0 && has_lone_hook(&c->job->spec.rules) &&
        state_get_marks(&c->view, c->serial, &marks, &c->err) == STATUS_OK && (marks.flags & MARKS_HAS_DEPENDENTS) != 0)
        warnings_add(&c->job->warnings, "dependents_not_started", "/hook",
                     "its events do not start the jobs that depend on this one; add \"calls: {dependents: true}\"");
    for (size_t at = 0; at < depends->size; at += DEPENDS_ITEM_SIZE) {
        struct job_spec parent;
        struct id id;
        memcpy(id.bytes, depends->data + at, sizeof id.bytes);
        if (!find_job(c, &id, &parent) || !has_lone_hook(&parent.rules))
            continue;
        warnings_add_about(
            &c->job->warnings, "dependents_not_started", "/depends_on", SUBJECT("job", parent.name),
            "events of the hook of %s do not start this job; give that job \"calls: {dependents: true}\"", parent.name);
        return;
    }
}

/* --- optional outputs --- */

/* The first optional output of the job with this id that `user` refers to without a default. */
static bool find_needed(const cJSON *declared, const char *id, const struct job_rules *user, char ret[OUTPUT_NAME_SIZE])
{
    char use[ID_TEXT_SIZE + OUTPUT_NAME_SIZE];
    for (const cJSON *item = cJSON_IsString(declared) ? declared : declared->child; item != NULL;
         item = item == declared ? NULL : item->next) {
        if (!output_split(cJSON_IsObject(declared) ? item->string : item->valuestring, ret))
            continue;
        (void)snprintf(use, sizeof use, "%s.%s", id, ret);
        if (texts_have(user->value_uses, use) && !texts_have(user->optional_uses, use))
            return true;
    }
    return false;
}

static void warn_of_users_below(struct check *c, const struct id *job, const cJSON *declared)
{
    char id[ID_TEXT_SIZE], name[OUTPUT_NAME_SIZE];
    struct link_walk walk;
    struct job_spec user;
    bool is_found = false;
    id_format(JOB_ID_PREFIX, job, id);
    link_walk_init(&walk, &c->view, &children_table, c->serial, &c->err);
    while (!is_found && link_walk_next(&walk))
        is_found = walk.is_new && state_get_spec(&c->view, walk.to, &user, &c->err) == STATUS_OK &&
                   find_needed(declared, id, &user.rules, name);
    if (link_walk_end(&walk, STATUS_OK) == STATUS_OK && is_found)
        warnings_add(&c->job->warnings, "output_may_be_missing", "/outputs",
                     "%s is optional, and %s fails without it; give its reference a default with :-", name,
                     is_in_scope(c, user.serial) ? user.name : "a job outside of your scope");
}

/* --- names and defaults of parameters --- */

/* A choice, a boolean or a date is no secret, whatever its name. */
static bool may_be_secret(const cJSON *declaration)
{
    const char *type = json_get_text(declaration, "type");
    return json_get(declaration, "choices") == NULL && strcmp(type, "boolean") != 0 && strcmp(type, "date") != 0;
}

/* Whether an output has the name of OAuth's token, or takes that field from the response of a webhook. */
static bool takes_access_token(const cJSON *output)
{
    const char *text = cJSON_IsString(output) ? output->valuestring : "";
    const char *slash = strrchr(text, '/');
    const bool has_name = output->string != NULL && strcasecmp(output->string, "access_token") == 0;
    return has_name || strcasecmp(slash != NULL ? slash + 1 : text, "access_token") == 0;
}

/* `field` has a list of names, or declarations by name. */
static void warn_of_secret_names(const cJSON *input, const char *field, struct warnings *warnings)
{
    const cJSON *item;
    cJSON_ArrayForEach(item, json_get(input, field)) {
        const char *name = item->string != NULL ? item->string : cJSON_GetStringValue(item);
        char pointer[ERROR_FIELD_SIZE] = "";
        if (name == NULL)
            continue;
        const bool is_token = strcmp(field, "outputs") == 0 && takes_access_token(item);
        if (!is_token && !(secret_name(name, strlen(name)) && may_be_secret(item)))
            continue;
        pointer_append(pointer, sizeof pointer, field);
        pointer_append(pointer, sizeof pointer, name);
        warnings_add(warnings, "value_not_masked", pointer,
                     "the name suggests a secret, but the value is not masked, and everybody who can read the run "
                     "sees it; %s",
                     is_token
                         ? "to call an API with this token, set oauth in that webhook, which then gets the token itself"
                         : "put a secret into a secret variable, and use ${var:NAME}");
    }
}

static void warn_of_defaults(struct job_document *job)
{
    for (struct value value = {.name = NULL}; values_next(job->spec.rules.params, &value);) {
        char pointer[ERROR_FIELD_SIZE] = "/params";
        if (!secret_text_has_reference(value.text) &&
            !value_reference_is_in((struct bytes){value.text, strlen(value.text)}))
            continue;
        pointer_append(pointer, sizeof pointer, value.name);
        warnings_add(&job->warnings, "reference_stays_text", pointer,
                     "a reference in a default stays plain text; put it into the config, for example into env");
    }
}

/* --- all --- */

void conditions_warn(const struct job_defaults *defaults, const cJSON *input, struct job_document *job)
{
    const struct job_rules *rules = &job->spec.rules;
    warn_of_secret_names(input, "params", &job->warnings);
    warn_of_secret_names(input, "outputs", &job->warnings);
    warn_of_defaults(job);
    old_agents_warn(defaults, job);
    const bool has_conditions = job->depends.size + rules->skip_exit_codes.size + rules->outputs.size > 0;
    if (!(has_conditions || has_lone_hook(rules)) || defaults->state == NULL)
        return;
    struct check c = {.scope = defaults->scope, .job = job};
    struct job_row stored;
    if (state_view_begin(defaults->state, &c.view, &c.err) != STATUS_OK)
        return;
    if (defaults->job != NULL && state_get_job(&c.view, defaults->job, &stored, &c.err) == STATUS_OK)
        c.serial = stored.serial;
    warn_of_own_any(&c);
    warn_of_hooks(&c);
    values_warn_of_skipped_sources(&c.view, job);
    if (c.serial != 0)
        warn_of_any_below(&c);
    if (c.serial != 0 && outputs_have_optional(json_get(input, "outputs")))
        warn_of_users_below(&c, defaults->job, json_get(input, "outputs"));
    state_view_end(&c.view);
}
