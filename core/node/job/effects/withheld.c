#include "node/job/effects/withheld.h"

#include "lib/base/json_members.h"
#include "node/job/lineage.h"
#include "node/job/scope.h"
#include "state/level.h"
#include "state/rounds/inheritance.h"

#define REMEDY "to get one, declare it in params, or write ${param:NAME} into env"

struct survey {
    struct lineage above;
    struct scope inherited;
    const struct job_rules *rules;
    struct buffer own, foreign; /* texts: the parameters above that the job does not name, by the team of their job */
};

static void add_names(struct survey *s, uint64_t serial)
{
    struct job_spec spec;
    if (!lineage_read(&s->above, serial, &spec) || spec.rules.param_names.size == 0)
        return;
    struct buffer *names = scope_has_job(s->above.view, serial, &s->inherited) ? &s->own : &s->foreign;
    if (!lineage_read(&s->above, serial, &spec)) /* what it had borrowed is gone */
        return;
    for (const char *name = NULL; (name = texts_next(spec.rules.param_names, name)) != NULL;)
        if (!rules_name_param(s->rules, name) && !value_names_have(texts_of(names), name))
            texts_add(names, name);
}

static void warn(const struct survey *s, bool shows_names, struct job_warnings *warnings)
{
    struct buffer list;
    buffer_init(&list, ERROR_MESSAGE_SIZE); /* a long one is cut */
    for (const char *name = NULL; (name = texts_next(texts_of(&s->foreign), name)) != NULL;)
        if (!value_names_have(texts_of(&s->own), name))
            buffer_appendf(&list, "%s%s", list.size > 0 ? ", " : "", name);
    if (list.size > 0 && shows_names)
        job_warnings_add(warnings, "/depends_on",
                         "the job does not inherit these parameters of jobs outside of its team: %s; " REMEDY,
                         list.data);
    else if (list.size > 0)
        job_warnings_add(warnings, "/depends_on",
                         "the job does not inherit the parameters of jobs outside of its team; " REMEDY);
    buffer_deinit(&list);
}

void withheld_warn(const struct job_defaults *defaults, const struct teams *teams, const struct job_document *job,
                   struct job_warnings *warnings)
{
    struct survey s = {.rules = &job->spec.rules};
    struct job_label label;
    struct state_view view;
    struct error ignored;
    if (job->depends.size == 0 || defaults->feature_level < LEVEL_POLICY)
        return;
    job_label_of_document(buffer_bytes(&job->text), &label);
    inheritance_scope(teams, &label, &s.inherited);
    job_label_deinit(&label);
    if (scope_is_all(&s.inherited) || state_view_begin(defaults->state, &view, &ignored) != STATUS_OK)
        return;
    buffer_init(&s.own, RUN_PARAMS_BYTES_MAX);
    buffer_init(&s.foreign, RUN_PARAMS_BYTES_MAX);
    lineage_init(&s.above, &view, &parents_table);
    lineage_add_depends(&s.above, buffer_bytes(&job->depends));
    for (const struct relative *at = NULL; (at = lineage_next(&s.above, at)) != NULL;)
        add_names(&s, at->serial);
    warn(&s, defaults->scope == NULL || scope_is_all(defaults->scope), warnings);
    lineage_deinit(&s.above);
    buffer_deinit(&s.own);
    buffer_deinit(&s.foreign);
    state_view_end(&view);
}

/* --- a change that takes parameters from other jobs --- */

enum { JOBS_READ_MAX = 2000 }; /* beyond them, it warns in any case */

struct loss {
    struct state_view *view;
    const struct scope *caller; /* NULL: all jobs */
    struct job_warnings *warnings;
    uint32_t read;
    bool is_told;
};

static void tell_in_general(struct loss *loss)
{
    if (!loss->is_told)
        job_warnings_add(loss->warnings, "/tags",
                         "jobs may stop inheriting the parameters of jobs outside of their team; " REMEDY);
    loss->is_told = true;
}

static bool goes_on(struct loss *loss)
{
    if (loss->read++ == JOBS_READ_MAX)
        tell_in_general(loss);
    return !loss->is_told;
}

/* `names` must not borrow from the view. */
static void tell_loss(struct loss *loss, uint64_t heir, struct bytes names)
{
    const bool is_named = loss->caller == NULL || scope_has_job(loss->view, heir, loss->caller);
    struct job_spec spec;
    struct error ignored;
    if (state_get_spec(loss->view, heir, &spec, &ignored) != STATUS_OK)
        return;
    for (const char *name = NULL; !loss->is_told && (name = texts_next(names, name)) != NULL;) {
        loss->is_told = !rules_name_param(&spec.rules, name);
        if (loss->is_told)
            job_warnings_add(loss->warnings, "/tags",
                             "%.100s stops inheriting parameters such as %s, whose job is outside of its team; " REMEDY,
                             is_named ? spec.name : "a job outside of your scope", name);
    }
}

void withheld_warn_of_move(const struct job_defaults *defaults, const struct teams *teams, uint64_t serial,
                           const struct job_document *job, struct job_warnings *warnings)
{
    struct state_view view;
    struct loss loss = {.view = &view, .caller = defaults->scope, .warnings = warnings};
    struct job_label before, after, heir;
    struct lineage below;
    struct scope inherited;
    struct error ignored;
    if (job->spec.rules.param_names.size == 0 || defaults->feature_level < LEVEL_POLICY ||
        state_view_begin(defaults->state, &view, &ignored) != STATUS_OK)
        return;
    state_get_label(&view, serial, &before);
    job_label_of_document(buffer_bytes(&job->text), &after);
    lineage_init(&below, &view, &children_table);
    if (strcmp(before.name, after.name) != 0 || (before.tags != after.tags && !json_equal(before.tags, after.tags)))
        lineage_add_links(&below, serial);
    for (const struct relative *at = NULL; (at = lineage_next(&below, at)) != NULL && goes_on(&loss);) {
        state_get_label(&view, at->serial, &heir);
        inheritance_scope(teams, &heir, &inherited);
        job_label_deinit(&heir);
        if (scope_matches(&inherited, before.name, before.tags) && !scope_matches(&inherited, after.name, after.tags))
            tell_loss(&loss, at->serial, job->spec.rules.param_names);
    }
    lineage_deinit(&below);
    job_label_deinit(&before);
    job_label_deinit(&after);
    state_view_end(&view);
}

static void look_above(struct loss *loss, uint64_t heir, const struct scope *before, const struct scope *after)
{
    struct lineage above;
    struct job_spec spec;
    struct buffer names;
    buffer_init(&names, JOB_DOCUMENT_MAX);
    lineage_init(&above, loss->view, &parents_table);
    lineage_add_links(&above, heir);
    for (const struct relative *at = NULL; (at = lineage_next(&above, at)) != NULL && goes_on(loss);) {
        if (!lineage_read(&above, at->serial, &spec) || spec.rules.param_names.size == 0)
            continue;
        buffer_clear(&names);
        buffer_append(&names, spec.rules.param_names.data, spec.rules.param_names.size);
        if (scope_has_job(loss->view, at->serial, before) && !scope_has_job(loss->view, at->serial, after))
            tell_loss(loss, heir, texts_of(&names));
    }
    lineage_deinit(&above);
    buffer_deinit(&names);
}

static void look_at_member(struct loss *loss, const struct teams *teams, struct team *team, uint64_t serial)
{
    struct job_label job;
    struct scope before, after;
    state_get_label(loss->view, serial, &job);
    const struct team *present = teams_find(teams, job.name, job.tags);
    const bool stays =
        present != NULL && strcmp(present->name, team->name) != 0 && scope_is_within(&present->scope, &team->scope);
    const bool joins = !stays && team_matches(team, job.name, job.tags);
    inheritance_scope(teams, &job, &before);
    inheritance_scope(&(struct teams){team, 1}, &job, &after);
    job_label_deinit(&job);
    if (joins && !scope_equals(&before, &after))
        look_above(loss, serial, &before, &after);
}

void withheld_warn_of_team(struct state_view *view, const struct teams *teams, struct team *team,
                           struct job_warnings *warnings)
{
    const struct team *present = teams_get(teams, team->name);
    struct loss loss = {.view = view, .warnings = warnings};
    struct error ignored;
    uint64_t child = 0;
    if (present != NULL && scope_equals(&present->scope, &team->scope))
        return;
    struct rows rows = rows_of(view, KEY(&parents_table), &ignored);
    while (rows_next_key(&rows) && goes_on(&loss)) {
        if (key_number(&rows.key, 0) == child)
            continue;
        child = key_number(&rows.key, 0);
        look_at_member(&loss, teams, team, child);
    }
    if (rows_end(&rows, STATUS_OK) != STATUS_OK)
        tell_in_general(&loss);
}
