#include "node/job/effects/withheld.h"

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
