#include "node/job/effects/withheld.h"

#include "model/lineage.h"
#include "model/scope.h"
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
    for (const char *name = NULL; (name = texts_next(spec.rules.param_names, name)) != NULL;)
        if (!rules_name_param(s->rules, name) && !value_names_have(texts_of(names), name))
            texts_add(names, name);
}

static void warn(const struct survey *s, bool shows_names, struct warnings *warnings)
{
    struct buffer list;
    buffer_init(&list, ERROR_MESSAGE_SIZE); /* a long one is cut */
    for (const char *name = NULL; (name = texts_next(texts_of(&s->foreign), name)) != NULL;)
        if (!value_names_have(texts_of(&s->own), name))
            buffer_appendf(&list, "%s%s", list.size > 0 ? ", " : "", name);
    if (list.size > 0 && shows_names)
        warnings_add(warnings, "parameters_withheld", "/depends_on",
                     "the job does not inherit these parameters of jobs outside of its team: %s; " REMEDY, list.data);
    else if (list.size > 0)
        warnings_add(warnings, "parameters_withheld", "/depends_on",
                     "the job does not inherit the parameters of jobs outside of its team; " REMEDY);
    buffer_deinit(&list);
}

void withheld_warn(const struct job_defaults *defaults, const struct teams *teams, const struct job_document *job,
                   struct warnings *warnings)
{
    struct survey s = {.rules = &job->spec.rules};
    struct job_label label;
    struct state_view view;
    struct error ignored;
    if (job->depends.size == 0)
        return;
    job_label_of_document(buffer_bytes(&job->text), &label);
    inheritance_scope(teams, label.name, label.tags, &s.inherited);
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

/* --- changes that end the inheritance of other jobs --- */

enum { BEFORE, AFTER, SIDES };
enum { NAMED_MAX = 10, READS_MAX = 5000 /* of jobs and links, on the loop */ };

struct comparison {
    struct state_view *view;
    const struct teams *teams[SIDES];
    uint64_t moved; /* the job that gets `label`; 0: none */
    struct job_label label;
    const struct scope *scope; /* of the caller; NULL: all jobs */
    struct warnings *warnings;
    uint32_t reads, named, others;
};

/* Adds the parameters of a job above to those of each side on which they are inherited. */
static void add_inherited(struct comparison *c, struct lineage *above, uint64_t serial,
                          const struct scope scopes[SIDES], struct buffer names[SIDES])
{
    struct job_spec spec;
    struct job_label stored;
    if (!lineage_read(above, serial, &spec) || spec.rules.param_names.size == 0)
        return;
    state_get_label(c->view, serial, &stored);
    for (int side = BEFORE; side < SIDES; side++) {
        const struct job_label *label = side == AFTER && serial == c->moved ? &c->label : &stored;
        if (!scope_matches(&scopes[side], label->name, label->tags))
            continue;
        for (const char *name = NULL; (name = texts_next(spec.rules.param_names, name)) != NULL; c->reads++)
            if (!value_names_have(texts_of(&names[side]), name))
                texts_add(&names[side], name);
    }
    job_label_deinit(&stored);
}

static void name_losses(struct comparison *c, uint64_t serial, const struct buffer names[SIDES])
{
    struct job_spec spec;
    struct buffer list;
    struct error ignored; /* then there is no warning */
    const bool is_named = c->named < NAMED_MAX && (c->scope == NULL || scope_has_job(c->view, serial, c->scope));
    if (state_get_spec(c->view, serial, &spec, &ignored) != STATUS_OK)
        return;
    buffer_init(&list, ERROR_MESSAGE_SIZE); /* a long one is cut */
    for (const char *name = NULL; (name = texts_next(texts_of(&names[BEFORE]), name)) != NULL;)
        if (!value_names_have(texts_of(&names[AFTER]), name) && !rules_name_param(&spec.rules, name))
            buffer_appendf(&list, "%s%s", list.size > 0 ? ", " : "", name);
    if (list.size > 0 && is_named)
        warnings_add_about(c->warnings, "parameters_withheld", "", SUBJECT("job", spec.name),
                           "the job \"%s\" stops inheriting these parameters of jobs outside of its team: %s; " REMEDY,
                           spec.name, list.data);
    *(is_named ? &c->named : &c->others) += list.size > 0;
    buffer_deinit(&list);
}

static void compare_job(struct comparison *c, uint64_t serial)
{
    struct scope scopes[SIDES];
    struct buffer names[SIDES];
    struct job_label label;
    struct lineage above;
    c->reads++;
    state_get_label(c->view, serial, &label);
    for (int side = BEFORE; side < SIDES; side++)
        inheritance_scope(c->teams[side], label.name, label.tags, &scopes[side]);
    job_label_deinit(&label);
    if (c->moved != 0 ? scope_matches(&scopes[AFTER], c->label.name, c->label.tags)
                      : scope_is_within(&scopes[BEFORE], &scopes[AFTER]))
        return;
    for (int side = BEFORE; side < SIDES; side++)
        buffer_init(&names[side], RUN_PARAMS_BYTES_MAX);
    lineage_init(&above, c->view, &parents_table);
    lineage_add_links(&above, serial);
    for (const struct relative *at = NULL;
         c->reads + above.followed < READS_MAX && (at = lineage_next(&above, at)) != NULL;)
        add_inherited(c, &above, at->serial, scopes, names);
    c->reads += above.followed;
    if (c->reads < READS_MAX)
        name_losses(c, serial, names);
    lineage_deinit(&above);
    for (int side = BEFORE; side < SIDES; side++)
        buffer_deinit(&names[side]);
}

static void warn_of_rest(const struct comparison *c)
{
    if (c->others > 0)
        warnings_add(c->warnings, "parameters_withheld", "",
                     "%u %s%s inheriting parameters of jobs outside of %s team; " REMEDY, c->others,
                     c->named > 0 ? "more " : "", c->others == 1 ? "job stops" : "jobs stop",
                     c->others == 1 ? "its" : "their");
    if (c->reads >= READS_MAX)
        warnings_add(c->warnings, "parameters_withheld", "",
                     "there are too many dependencies to check all; a job that this change separates from the "
                     "team of a job above it stops inheriting its parameters; " REMEDY);
}

static bool is_moved(const struct comparison *c)
{
    struct job_spec spec;
    struct job_label stored;
    struct error ignored; /* then there is no warning */
    if (state_get_spec(c->view, c->moved, &spec, &ignored) != STATUS_OK || spec.rules.param_names.size == 0)
        return false;
    state_get_label(c->view, c->moved, &stored);
    const bool is_same = strcmp(stored.name, c->label.name) == 0 &&
                         (stored.tags == c->label.tags || cJSON_Compare(stored.tags, c->label.tags, true));
    job_label_deinit(&stored);
    return !is_same;
}

void withheld_warn_below(const struct job_defaults *defaults, const struct teams *teams, uint64_t serial,
                         const struct job_document *job, struct warnings *warnings)
{
    struct state_view view;
    struct lineage below;
    struct error ignored;
    struct comparison c = {
        .view = &view, .teams = {teams, teams}, .moved = serial, .scope = defaults->scope, .warnings = warnings};
    if (job->spec.rules.param_names.size == 0 || state_view_begin(defaults->state, &view, &ignored) != STATUS_OK)
        return;
    job_label_of_document(buffer_bytes(&job->text), &c.label);
    lineage_init(&below, &view, &children_table);
    if (is_moved(&c))
        lineage_add_links(&below, serial);
    for (const struct relative *at = NULL; c.reads < READS_MAX && (at = lineage_next(&below, at)) != NULL;)
        compare_job(&c, at->serial);
    warn_of_rest(&c);
    lineage_deinit(&below);
    job_label_deinit(&c.label);
    state_view_end(&view);
}

/* Appends the serials of jobs that have parents. False: there are more. */
static bool list_steps(struct comparison *c, struct buffer *ret)
{
    struct error ignored; /* the warning says that the check is incomplete */
    struct rows rows = rows_of(c->view, KEY(&parents_table), &ignored);
    uint32_t links = 0;
    for (uint64_t last = 0; links < READS_MAX && rows_next_key(&rows); links++) {
        const uint64_t serial = key_number(&rows.key, 0);
        if (serial != last)
            buffer_append(ret, &serial, sizeof serial);
        last = serial;
    }
    return rows_end(&rows, STATUS_OK) == STATUS_OK && links < READS_MAX && !ret->failed;
}

void withheld_warn_of_team(struct state_view *view, const struct teams *teams, const struct team *team,
                           struct warnings *warnings)
{
    const struct team *stored = teams_get(teams, team->name);
    struct teams after;
    struct buffer steps;
    struct error ignored; /* as in list_steps */
    struct comparison c = {.view = view, .teams = {teams, &after}, .warnings = warnings};
    uint64_t serial;
    if (stored != NULL && scope_equals(&stored->scope, &team->scope))
        return;
    buffer_init(&steps, READS_MAX * sizeof serial);
    const bool has_all = teams_preview(&after, teams, team, &ignored) == STATUS_OK && list_steps(&c, &steps);
    for (size_t at = 0; at < steps.size && c.reads < READS_MAX; at += sizeof serial) {
        memcpy(&serial, steps.data + at, sizeof serial);
        compare_job(&c, serial);
    }
    if (!has_all)
        c.reads = READS_MAX;
    warn_of_rest(&c);
    buffer_deinit(&steps);
    teams_deinit(&after);
}
