#include "model/start_when.h"

#include <strings.h>

#include "lib/base/cleanup.h"
#include "lib/base/json_get.h"
#include "lib/base/json_members.h"
#include "model/dependencies.h"
#include "state/jobs/selection.h"
#include "state/rounds/awaited.h"
#include "state/rows/members.h"

#define FIELD "start_when"

bool start_when_is_both(const cJSON *document)
{
    return strcasecmp(json_get_text(document, FIELD), "both") == 0;
}

void start_when_prepare(cJSON *input, uint32_t feature_level)
{
    if (feature_level < LEVEL_START_WHEN && strcasecmp(json_get_text(input, FIELD), "either") == 0)
        cJSON_DeleteItemFromObjectCaseSensitive(input, FIELD);
}

/* --- a job that omits the field --- */

struct stored_job {
    bool is_either;     /* it has a schedule and parents, and each of them starts it */
    bool has_same_ones; /* as the input */
};

static struct stored_job compare_stored(const struct job_defaults *defaults, const struct job_document *job)
{
    struct stored_job stored = {.is_either = false};
    struct state_view view;
    struct error ignored; /* saving the job reports a state that cannot be read */
    if (defaults->state == NULL || defaults->job == NULL || state_view_begin(defaults->state, &view, &ignored))
        return stored;

    struct job_spec spec;
    if (state_get_spec_by_id(&view, defaults->job, &spec, &ignored) == STATUS_OK)
        stored.is_either = spec.rules.depends_count > 0 && spec_has_schedule(&spec);

    auto_buffer struct buffer depends = {.limit = DEPENDS_BYTES_MAX};
    const bool has_same_schedule = stored.is_either && specs_have_same_schedule(&spec, &job->spec);
    if (has_same_schedule && depends_load(&view, spec.serial, &depends, &ignored) == STATUS_OK)
        stored.has_same_ones = texts_equal(buffer_bytes(&depends), buffer_bytes(&job->depends));

    state_view_end(&view);
    return stored;
}

/* Whether the job has meant "either" before anybody had to say so. */
static bool keeps_either(const cJSON *input, const struct implied_context *context, const struct job_defaults *defaults,
                         const struct job_document *job)
{
    if (defaults->feature_level < LEVEL_START_WHEN || defaults->keeps_mistakes || defaults->is_trial)
        return true;

    const bool is_written_back = context->stored != NULL && json_get(input, "id") != NULL;
    if (context->origin == ORIGIN_EXPORT && !is_written_back)
        return true;

    const struct stored_job stored = compare_stored(defaults, job);
    return context->origin == ORIGIN_FILE ? stored.has_same_ones : stored.is_either;
}

static void read_omitted(const struct fields *document, const struct implied_context *context,
                         const struct job_defaults *defaults, const struct job_document *job, struct json_writer *out)
{
    if (!keeps_either(document->object, context, defaults, job))
        field_refuse(document, FIELD,
                     "is required for a schedule with depends_on; \"start_when: both\" runs at each due time once the "
                     "parents have succeeded, \"start_when: either\" at each due time and also after each run of the "
                     "parents");
    else if (json_has_string(context->stored, FIELD, "either"))
        json_member_string(out, FIELD, "either");
}

/* --- "both" --- */

static bool has_condition(const struct buffer *depends, enum link_on on)
{
    for (size_t at = sizeof(struct id); at < depends->size; at += DEPENDS_ITEM_SIZE)
        if (depends->data[at] == (char)on)
            return true;
    return false;
}

static void check_both(const struct fields *document, const struct job_document *job)
{
    const struct job_rules *rules = &job->spec.rules;
    const struct {
        const char *what, *remedy;
        bool is_used;
    } others[] = {
        {"ping", "the work runs elsewhere, so it cannot wait", field_get(document, "ping") != NULL},
        {"depends_match: any", "it waits for each parent", rules->depends_any != 0},
        {"on: failed", "use on: any, or a step without a schedule", has_condition(&job->depends, LINK_ON_FAILED)},
        {"on: always", "use on: any, or a step without a schedule", rules->is_cleanup != 0},
        {"each", "move \"each\" to a step below this job", field_get(document, "each") != NULL},
        {"gather", "gather in a step without a schedule, and wait for that step", rules->gathers != 0},
    };
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        if (others[i].is_used)
            field_refuse(document, FIELD, "\"both\" cannot be combined with %s; %s", others[i].what, others[i].remedy);

    if (rules->depends_count > AWAITED_PARENTS_MAX)
        field_refuse(document, FIELD, "\"both\" waits for at most %d jobs; join them in a step, and wait for that step",
                     AWAITED_PARENTS_MAX);
}

static void await_parents(struct job_document *job)
{
    struct job_rules *rules = &job->spec.rules;
    rules->awaited_count = rules->depends_count;
    rules->depends_count = 0;
    rules->has_not_failed = 0;

    job->awaited = job->depends;
    job->depends = (struct buffer){.data = NULL};
}

/* --- the field --- */

/* An edit that removes the schedule or the parents removes the field too. */
static void read_without_effect(const struct fields *document, const struct implied_context *context,
                                struct job_document *job)
{
    const bool is_left_over =
        context->origin != ORIGIN_FILE && json_members_equal(document->object, context->stored, FIELD);
    if (is_left_over)
        return;

    if (job->depends.size > 0 && start_when_is_both(document->object))
        field_refuse(document, FIELD,
                     "\"both\" needs a schedule; without one, the job runs after each run of its parents");
    else
        warnings_add(&job->warnings, "no_effect", "/" FIELD,
                     "has no effect, unless the job has a schedule and depends_on");
}

void start_when_read(const struct fields *document, const struct implied_context *context,
                     const struct job_defaults *defaults, struct job_document *job, struct json_writer *out)
{
    const bool is_given = field_get(document, FIELD) != NULL;
    const bool has_both_fields = job->depends.size > 0 && spec_has_schedule(&job->spec);
    if (!is_given && !has_both_fields)
        return;

    (void)field_choice(document, FIELD, 0); /* It reports another word. */
    const bool is_refused_elsewhere = job->spec.rules.is_autonomous || job->spec.schedule_count == 0;
    if (is_refused_elsewhere)
        return;

    /* These two have no second meaning. */
    const bool has_choice = field_get(document, "ping") == NULL && field_get(document, "each") == NULL;
    if (!has_both_fields) {
        read_without_effect(document, context, job);
    } else if (start_when_is_both(document->object)) {
        check_both(document, job);
        await_parents(job);
        json_member_string(out, FIELD, "both");
    } else if (is_given) {
        json_member_string(out, FIELD, "either");
    } else if (has_choice) {
        read_omitted(document, context, defaults, job, out);
    }
}
