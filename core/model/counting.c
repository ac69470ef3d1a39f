#include "model/counting.h"

#include "lib/base/json_get.h"
#include "model/lineage.h"
#include "model/scope.h"
#include "state/rounds/zone.h"

#define FIELD "every_run_counts"

enum { LEVEL_STEPS_INHERIT_COUNTING = 10, JOBS_READ_MAX = 1000 };

/* Whether a first job above these parents has the field. A job that the caller cannot see does not count. */
static bool has_counting_first_job(struct state_view *view, const struct scope *scope, struct bytes depends)
{
    __attribute__((cleanup(lineage_deinit))) struct lineage above;
    lineage_init(&above, view, &parents_table);
    lineage_add_depends(&above, depends);

    const struct relative *at = NULL;
    for (int i = 0; i < JOBS_READ_MAX && (at = lineage_next(&above, at)) != NULL; i++) {
        struct job_spec spec;
        const bool counts = lineage_read(&above, at->serial, &spec) && spec.rules.every_run_counts;
        if (counts && !spec_is_step(&spec) && (scope == NULL || scope_has_job(view, at->serial, scope)))
            return true;
    }
    return false;
}

struct inheritance {
    bool is_offered; /* by a first job */
    bool was_step;   /* the job is stored as a step */
};

static struct inheritance find_inheritance(const struct job_defaults *defaults, const struct job_document *job)
{
    struct inheritance found = {.is_offered = false};
    struct state_view view;
    struct error ignored; /* saving the job reports a state that cannot be read */
    if (defaults->state == NULL || state_view_begin(defaults->state, &view, &ignored) != STATUS_OK)
        return found;

    struct job_spec stored;
    if (defaults->job != NULL && state_get_spec_by_id(&view, defaults->job, &stored, &ignored) == STATUS_OK)
        found.was_step = spec_is_step(&stored);
    found.is_offered = has_counting_first_job(&view, defaults->scope, buffer_bytes(&job->depends));

    state_view_end(&view);
    return found;
}

/* A new step inherits the field, unless it comes from an export. A file that omits it keeps what a step has inherited,
 * but does not change an older step. */
static bool inherits(const struct implied_context *context, struct inheritance inheritance)
{
    const bool is_new = !inheritance.was_step && context->origin != ORIGIN_EXPORT;
    const bool has_stored_value = context->origin == ORIGIN_FILE && json_get(context->stored, FIELD) != NULL;
    return inheritance.is_offered && (is_new || has_stored_value);
}

/* A step stores `false` once that has kept it from inheriting, so that a copy of it means the same. */
static bool stores_false(const struct implied_context *context, struct inheritance inheritance)
{
    const cJSON *stored = json_get(context->stored, FIELD);
    if (cJSON_IsFalse(stored) || (context->stored == NULL && context->origin == ORIGIN_EXPORT))
        return true;
    return inheritance.is_offered && (!inheritance.was_step || stored != NULL);
}

static void inherit(const struct fields *document, const struct implied_context *context,
                    const struct job_defaults *defaults, struct job_document *job, struct json_writer *out)
{
    const struct inheritance inheritance = find_inheritance(defaults, job);
    if (field_get(document, FIELD) != NULL) {
        if (stores_false(context, inheritance))
            json_member_bool(out, FIELD, false);
    } else if (inherits(context, inheritance)) {
        job->spec.rules.every_run_counts = 1;
        json_member_bool(out, FIELD, true);
    }
}

void every_run_counts_read(const struct fields *document, const struct implied_context *context,
                           const struct job_defaults *defaults, struct job_document *job, const struct job_target *to)
{
    const struct job_rules *rules = &job->spec.rules;
    const bool is_set = job_value_copy_named(document, FIELD, to);

    /* An agent reports old results in ranges, which do not say which of their times have failed. */
    if (is_set && rules->is_autonomous)
        field_refuse(document, FIELD,
                     "needs the cluster, and an autonomous job runs without it; remove one of the two");

    const bool is_step = spec_is_step(&job->spec) && rules->ping_grace_ms == 0 && !rules->is_autonomous;
    const bool may_inherit = is_step && !defaults->is_trial && defaults->feature_level >= LEVEL_STEPS_INHERIT_COUNTING;
    if (!is_set && may_inherit)
        inherit(document, context, defaults, job, to->out);
}
