#include "node/api/jobs/protected_inputs.h"

#include "lib/base/json_get.h"
#include "lib/base/json_members.h"
#include "lib/base/loop/budget.h"
#include "node/api/cluster/consent.h"
#include "node/api/jobs/edit.h"
#include "node/api/request/output_rights.h"
#include "node/job/masks.h"
#include "model/scope.h"
#include "state/consent/consent.h"
#include "state/rounds/inheritance.h"

/* The job before and after the edit. */
struct side {
    cJSON *document;
    struct bytes depends;
};

struct review {
    uint64_t serial;
    struct side before, after;
    struct state_view *view;
    struct teams teams;
    struct output_rights rights;
    /* What the edit changes for the job and those below it: */
    struct buffer own;       /* texts: the parameters of this job that get other rules */
    struct lineage above;    /* the jobs behind changed links */
    struct lineage lost;     /* the jobs behind links that it removes or changes */
    struct buffer declarers; /* serials: the jobs in `above` that have parameters */
    bool loses_gate;         /* a job in `lost` needs the approval of an administrator */
    uint32_t pairs;          /* of a declarer and a job below; at most LINKS_FOLLOWED_MAX */
    struct error *err;
};

static bool differ(const struct review *r, const char *member)
{
    return !json_members_equal(r->before.document, r->after.document, member);
}

/* The field by which an edit may take the job's runs, and so the steps below, to another node. NULL: none. */
static const char *changed_place(const cJSON *before, const cJSON *after)
{
    static const char *const fields[] = {"/placement",     "/failover_after", "/executor", "/each",
                                         "/depends_match", "/calls",          "/gather"};
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
        if (!json_members_equal(before, after, fields[i] + 1))
            return fields[i];
    return NULL;
}

bool protected_steps_may_move(const cJSON *before, const cJSON *after)
{
    const bool may_change_team =
        !json_members_equal(before, after, "name") || !json_members_equal(before, after, "tags");
    return may_change_team || changed_place(before, after) != NULL;
}

bool protected_inputs_may_change(const cJSON *before, const cJSON *after)
{
    static const char *const always[] = {"params", "each", "gather", "depends_match", NULL};
    static const char *const with_values[] = {"name", "tags", "executor", "config", "placement", "outputs", NULL};
    const bool has_values = json_get(before, "params") != NULL || json_get(before, "outputs") != NULL;
    for (const char *const *member = always; *member != NULL; member++)
        if (!json_members_equal(before, after, *member))
            return true;
    for (const char *const *member = with_values; has_values && *member != NULL; member++)
        if (!json_members_equal(before, after, *member))
            return true;
    return false;
}

static void scope_of(const struct review *r, const cJSON *document, struct scope *ret)
{
    inheritance_scope(&r->teams, json_get_text(document, "name"), json_get(document, "tags"), ret);
}

static bool is_in(const struct scope *scope, const cJSON *document)
{
    return scope_matches(scope, json_get_text(document, "name"), json_get(document, "tags"));
}

/* --- what the edit changes --- */

static bool keeps_rules(const cJSON *param, const cJSON *counterpart)
{
    const cJSON *rule;
    if (!cJSON_IsObject(param) || !cJSON_IsObject(counterpart))
        return json_equal(param, counterpart);
    cJSON_ArrayForEach(rule, param)
        if (strcmp(rule->string, "description") != 0 && !json_equal(rule, json_get(counterpart, rule->string)))
            return false;
    return true;
}

static void add_changed_params(struct review *r, const struct side *side, const struct side *other)
{
    const bool has_other_sets = differ(r, "each");
    const cJSON *param;
    cJSON_ArrayForEach(param, json_get(side->document, "params"))
        if (has_other_sets || !keeps_rules(param, json_get(json_get(other->document, "params"), param->string)))
            texts_add(&r->own, param->string);
}

/* Both lists are sorted, so the search goes on where the last one ended. */
static bool has_link(struct bytes depends, const char *item, size_t *hint)
{
    for (size_t tried = 0; tried < depends.size; tried += DEPENDS_ITEM_SIZE) {
        *hint = (*hint + DEPENDS_ITEM_SIZE) % depends.size;
        if (memcmp((const char *)depends.data + *hint, item, DEPENDS_ITEM_SIZE) == 0)
            return true;
    }
    return false;
}

/* With `any`, each parent decides whether the job runs without the values of the others. `gather` decides whether the
 * values of items pass through the links. */
static void add_changed_links(struct review *r, const struct side *side, const struct side *other, struct lineage *out)
{
    const bool has_any = json_has_string(side->document, "depends_match", "any") ||
                         json_has_string(other->document, "depends_match", "any");
    const bool changes_all = differ(r, "gather");
    if (texts_equal(side->depends, other->depends) && !differ(r, "depends_match") && !changes_all)
        return;
    for (size_t at = 0, hint = 0; at < side->depends.size && !budget_is_spent(); at += DEPENDS_ITEM_SIZE) {
        const char *item = (const char *)side->depends.data + at;
        if (has_any || changes_all || !has_link(other->depends, item, &hint))
            lineage_add_depends(out, (struct bytes){item, DEPENDS_ITEM_SIZE});
    }
}

static enum status find_changes(struct review *r)
{
    struct job_spec spec;
    add_changed_params(r, &r->before, &r->after);
    add_changed_params(r, &r->after, &r->before);
    add_changed_links(r, &r->before, &r->after, &r->lost);
    add_changed_links(r, &r->before, &r->after, &r->above);
    add_changed_links(r, &r->after, &r->before, &r->above);
    for (const struct relative *at = NULL; !budget_is_spent() && (at = lineage_next(&r->above, at)) != NULL;)
        if (lineage_read(&r->above, at->serial, &spec) && spec.rules.param_names.size > 0)
            buffer_append(&r->declarers, &at->serial, sizeof at->serial);
    for (const struct relative *at = NULL; !budget_is_spent() && (at = lineage_next(&r->lost, at)) != NULL;)
        r->loses_gate |= lineage_read(&r->lost, at->serial, &spec) && spec.rules.approval_role == ROLE_ADMINISTRATOR;
    if (r->above.status || r->lost.status)
        return lineage_error(r->above.status ? &r->above : &r->lost, r->err);
    return r->own.failed || r->declarers.failed ? error_no_memory(r->err) : STATUS_OK;
}

/* --- outputs --- */

/* NULL: the job produces its outputs as before. */
static const char *changed_production(const struct review *r)
{
    static const char *const fields[] = {"/config", "/executor", "/outputs", "/placement", "/each", "/gather"};
    struct scope before, after;
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
        if (differ(r, fields[i] + 1))
            return fields[i];
    scope_of(r, r->before.document, &before);
    scope_of(r, r->after.document, &after);
    if (!scope_equals(&before, &after))
        return differ(r, "tags") ? "/tags" : "/name";
    return r->own.size > 0 ? "/params" : NULL;
}

/* Without its link, a reader would run with the default of the reference, or with the output of a failure. */
static enum status check_outputs(struct review *r)
{
    const struct guarded_job *producer = output_rights_get(&r->rights, r->serial, "");
    const char *field = producer != NULL ? changed_production(r) : NULL;
    if (field != NULL)
        return output_rights_refuse(&r->rights, producer, field, "change how this job produces its output", r->err);
    for (const struct relative *at = r->lost.first; at != NULL; at = at->next)
        if ((producer = output_rights_get(&r->rights, at->serial, "")) != NULL)
            return output_rights_refuse(&r->rights, producer, "/depends_on", "change the links that an output takes",
                                        r->err);
    return STATUS_OK;
}

/* --- parameters and gates --- */

struct heir {
    struct guarded_job job;
    struct scope inherited;
    struct job_spec spec;
};

/* A job that declares a parameter checks its value itself. */
static bool is_unchecked(const struct heir *heir, const char *name, bool inherits)
{
    return !value_names_have(heir->spec.rules.param_names, name) &&
           (inherits || rules_name_param(&heir->spec.rules, name));
}

static bool takes_unchecked(const struct heir *heir, struct bytes names, bool inherits)
{
    for (const char *name = NULL; (name = texts_next(names, name)) != NULL;)
        if (is_unchecked(heir, name, inherits))
            return true;
    return false;
}

static enum status refuse(struct review *r, const struct heir *heir, const char *field)
{
    if (heir->job.reader != heir->job.serial)
        return output_rights_refuse(&r->rights, &heir->job, field,
                                    "change which parameters reach the job that produces an output", r->err);
    const bool is_named =
        heir->job.serial != r->serial && scope_has_job(r->view, heir->job.serial, &r->rights.caller->scope);
    return error_set_field(r->err, STATUS_FORBIDDEN, field,
                           "only an administrator may change which parameters reach a job that has \"%s\"%s%.100s%s",
                           heir->job.option, is_named ? ", as \"" : "", is_named ? heir->spec.name : "",
                           is_named ? "\" does; if that job declares them itself, editors may" : "");
}

static enum status check_own_params(struct review *r, const struct heir *heir)
{
    const bool inherited = is_in(&heir->inherited, r->before.document),
               inherits = is_in(&heir->inherited, r->after.document);
    const cJSON *param;
    if (takes_unchecked(heir, texts_of(&r->own), inherited || inherits))
        return refuse(r, heir, differ(r, "params") ? "/params" : "/each");
    cJSON_ArrayForEach(param, json_get(r->after.document, "params"))
        if (inherited != inherits && is_unchecked(heir, param->string, true))
            return refuse(r, heir, differ(r, "tags") ? "/tags" : "/name");
    return STATUS_OK;
}

static enum status check_params_above(struct review *r, const struct heir *heir)
{
    struct job_spec spec;
    uint64_t serial;
    for (size_t at = 0; at < r->declarers.size; at += sizeof serial) {
        if (budget_is_spent())
            return budget_refusal(r->err);
        if (r->pairs++ == LINKS_FOLLOWED_MAX)
            return error_set_field(r->err, STATUS_FORBIDDEN, "/depends_on",
                                   "only an administrator may change links between so many jobs with parameters and "
                                   "protected jobs: they form more than %d pairs",
                                   LINKS_FOLLOWED_MAX);
        memcpy(&serial, r->declarers.data + at, sizeof serial);
        const bool inherits = scope_has_job(r->view, serial, &heir->inherited);
        if (lineage_read(&r->above, serial, &spec) && takes_unchecked(heir, spec.rules.param_names, inherits))
            return refuse(r, heir, "/depends_on");
    }
    return r->above.status ? lineage_error(&r->above, r->err) : STATUS_OK;
}

static enum status check_guarded(struct review *r, struct heir *heir)
{
    if (r->loses_gate && heir->job.reader == heir->job.serial)
        return error_set_field(r->err, STATUS_FORBIDDEN, "/depends_on",
                               "only an administrator may change the links between an approval by administrators and "
                               "a job that has \"%s\"",
                               heir->job.option);
    enum status status = state_get_inheritance(r->view, heir->job.serial, &heir->inherited, r->err);
    if (!status && heir->job.serial != r->serial)
        status = check_own_params(r, heir);
    return status ? status : check_params_above(r, heir);
}

static enum status check_heir(struct review *r, uint64_t serial)
{
    const struct guarded_job *producer = output_rights_get(&r->rights, serial, "");
    struct heir heir = {.job = {serial, serial, NULL}};
    if (budget_is_spent())
        return budget_refusal(r->err);
    enum status status = state_get_spec(r->view, serial, &heir.spec, r->err);
    if (!status)
        status = job_read_restricted_option(r->rights.api, r->view, &heir.spec.id, &heir.job.option, r->err);
    if (heir.job.option == NULL && producer != NULL)
        heir.job = *producer;
    if (!status && heir.job.option != NULL)
        status = check_guarded(r, &heir);
    return or_absent(status);
}

/* --- the node of a step --- */

static const struct team *team_of(const struct teams *teams, const cJSON *document)
{
    return teams_find(teams, json_get_text(document, "name"), json_get(document, "tags"));
}

/* *ret NULL: the edit moves nothing. A team can have nodes of its own. */
static enum status find_move(struct review *r, const char **ret)
{
    __attribute__((cleanup(teams_deinit))) struct teams teams = {.count = 0};
    TRY(teams_load(&teams, r->view, r->err));

    if (!texts_equal(r->before.depends, r->after.depends))
        *ret = "/depends_on";
    else if (team_of(&teams, r->before.document) != team_of(&teams, r->after.document))
        *ret = differ(r, "tags") ? "/tags" : "/name";
    else
        *ret = changed_place(r->before.document, r->after.document);
    return STATUS_OK;
}

static enum status check_step(struct review *r, uint64_t serial, const char *field)
{
    if (budget_is_spent())
        return budget_refusal(r->err);

    bool is_guarded = false;
    TRY(or_absent(consent_guards_home(r->view, serial, &is_guarded, r->err)));
    if (is_guarded)
        return error_set_field(
            r->err, STATUS_FORBIDDEN, field,
            "only an administrator may change this, because it can move a step that has \"user\" to another node; editors may if that step is pinned with --node");
    return STATUS_OK;
}

/* A step runs on its parent's node, and only an administrator chooses the machine for an allowed user. */
static enum status check_steps(struct review *r)
{
    bool has_consent = false;
    const char *field = NULL;
    TRY(state_find_any_consent(r->view, &has_consent, r->err));
    if (has_consent)
        TRY(find_move(r, &field));
    if (field == NULL)
        return STATUS_OK;
    TRY(check_step(r, r->serial, field));

    __attribute__((cleanup(lineage_deinit))) struct lineage below;
    lineage_init(&below, r->view, &children_table);
    lineage_add_links(&below, r->serial);
    for (const struct relative *at = lineage_next(&below, NULL); at != NULL; at = lineage_next(&below, at))
        TRY(check_step(r, at->serial, field));
    return below.status ? lineage_error(&below, r->err) : STATUS_OK;
}

/* --- all together --- */

static enum status check_changes(struct review *r)
{
    const bool may_move = json_get(r->after.document, "params") != NULL && (differ(r, "tags") || differ(r, "name"));
    enum status status = find_changes(r);
    const bool concerns_heirs = r->own.size > 0 || r->declarers.size > 0 || r->loses_gate || may_move;
    if (status || (!concerns_heirs && r->lost.first == NULL && json_get(r->before.document, "outputs") == NULL))
        return status;
    output_rights_add(&r->rights, r->serial);
    if ((status = teams_load(&r->teams, r->view, r->err)) || (status = output_rights_find(&r->rights, r->err)) ||
        (status = check_outputs(r)))
        return status;
    for (const struct relative *at = r->rights.jobs.first; concerns_heirs && !status && at != NULL; at = at->next)
        status = check_heir(r, at->serial);
    return status;
}

static enum status read_sides(struct review *r, const struct edit *edit, struct buffer *depends)
{
    const struct plugin_registry *registry = edit->change.api->config.registry;
    const bool is_blind = change_is_blind(&edit->change);
    struct job_row row;
    enum status status = state_get_job(r->view, &edit->job, &row, r->err);
    if (status || (status = masks_parse(registry, row.document, is_blind, &r->before.document, r->err)) ||
        (status = depends_load(r->view, r->serial, depends, r->err)))
        return status;
    r->before.depends = buffer_bytes(depends);
    r->after.depends = buffer_bytes(&edit->depends);
    return masks_parse(registry, buffer_bytes(&edit->written.document), is_blind, &r->after.document, r->err);
}

enum status protected_inputs_check(void *data, struct state_view *view, struct buffer *out, struct error *err)
{
    const struct edit *edit = data;
    struct review r = {.serial = edit->serial, .view = view, .err = err};
    struct buffer depends;
    (void)out;
    buffer_init(&depends, DEPENDS_BYTES_MAX);
    buffer_init(&r.own, JOB_DOCUMENT_MAX);
    buffer_init(&r.declarers, LINKS_FOLLOWED_MAX * sizeof r.serial + 1);
    lineage_init(&r.above, view, &parents_table);
    lineage_init(&r.lost, view, &parents_table);
    output_rights_init(&r.rights, edit->change.api, edit->change.caller, view);
    enum status status = read_sides(&r, edit, &depends);
    if (!status)
        status = check_changes(&r);
    if (!status)
        status = check_steps(&r);
    output_rights_deinit(&r.rights);
    lineage_deinit(&r.lost);
    lineage_deinit(&r.above);
    buffer_deinit(&r.declarers);
    buffer_deinit(&r.own);
    buffer_deinit(&depends);
    teams_deinit(&r.teams);
    cJSON_Delete(r.before.document);
    cJSON_Delete(r.after.document);
    return status;
}
