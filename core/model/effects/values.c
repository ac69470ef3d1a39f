/* Finds outputs that a round may lack. The search through the pipeline has limits, and gives no warning when it reaches
 * them. */
#include "model/effects/values.h"

#include <string.h>

#include "model/dependencies.h"
#include "state/rounds/conditions.h"
#include "state/rows/members.h"
#include "state/tables.h"

enum { LINKS_READ_MAX = 2000, DEPTH_MAX = 32 };

struct search {
    struct state_view *view;
    uint64_t source;      /* the job that writes the output */
    bool source_may_idle; /* it, or a job above it, can end with nothing to do */
    uint32_t links_read;
    struct error err;
};

static bool has_skip_codes(struct search *search, uint64_t serial)
{
    struct job_spec spec;
    const enum status status = state_get_spec(search->view, serial, &spec, &search->err);
    return status == STATUS_OK && spec.rules.skip_exit_codes.size > 0;
}

static bool may_idle(struct search *search, uint64_t serial)
{
    bool is_found = has_skip_codes(search, serial);

    struct link_walk walk;
    link_walk_init(&walk, search->view, &parents_table, serial, &search->err);
    while (!is_found && search->links_read < LINKS_READ_MAX) {
        if (!link_walk_next(&walk))
            break;
        search->links_read++;
        is_found = has_skip_codes(search, walk.to);
    }

    const enum status status = link_walk_end(&walk, STATUS_OK);
    return status == STATUS_OK && is_found;
}

/* Whether the source has run whenever this link lets its dependent start. */
static bool link_ensures_source(struct search *search, uint64_t parent, enum link_on on, uint32_t depth)
{
    const bool follows_idle_parent = on == LINK_ON_NOT_FAILED || on == LINK_ON_ALWAYS;
    if (follows_idle_parent && search->source_may_idle)
        return false;

    search->links_read++;
    const bool is_at_limit = depth == DEPTH_MAX || search->links_read >= LINKS_READ_MAX;
    if (parent == search->source || is_at_limit)
        return true;

    struct job_spec spec;
    if (state_get_spec(search->view, parent, &spec, &search->err) != STATUS_OK)
        return true;

    /* A job that starts after any parent needs the source behind each link. Another job needs it behind one link. */
    const bool needs_each = spec.rules.depends_any && spec.rules.depends_count > 0;
    for (uint64_t above = 0; search->links_read < LINKS_READ_MAX;) {
        struct link_row link = {.on = 0};
        struct rows rows =
            rows_after(search->view, KEY(&parents_table, parent), KEY(&parents_table, parent, above), &search->err);
        const enum status status = rows_first(&rows, &link);
        if (status != STATUS_OK)
            return needs_each || status != STATUS_NOT_FOUND;

        above = key_number(&rows.key, 1);
        const bool ensures = link_ensures_source(search, above, (enum link_on)link.on, depth + 1);
        if (ensures != needs_each)
            return ensures;
    }
    return true;
}

/* The same question for all links of a job that is not stored yet. */
static bool job_ensures_source(struct search *search, const struct job_document *job)
{
    const bool needs_each = job->spec.rules.depends_any != 0;

    for (size_t at = 0; at < job->depends.size; at += DEPENDS_ITEM_SIZE) {
        struct id id;
        memcpy(id.bytes, job->depends.data + at, sizeof id.bytes);
        const enum link_on on = (enum link_on)job->depends.data[at + sizeof id];

        struct job_row parent;
        const enum status status = state_get_job(search->view, &id, &parent, &search->err);
        if (status != STATUS_OK || search->links_read >= LINKS_READ_MAX)
            return true;

        const bool ensures = link_ensures_source(search, parent.serial, on, 0);
        if (ensures != needs_each)
            return ensures;
    }
    return needs_each;
}

/* `use` is the name of a parameter, or "JOB_ID.NAME" for an output. */
static void warn_of_use(struct search *search, const char *use, struct job_document *job)
{
    const char *dot = strchr(use, '.');
    struct id id;
    if (dot == NULL || !id_parse(JOB_ID_PREFIX, use, (size_t)(dot - use), &id))
        return;

    struct job_row row;
    if (state_get_job(search->view, &id, &row, &search->err) != STATUS_OK)
        return;
    search->source = row.serial;
    search->source_may_idle = may_idle(search, row.serial);
    if (job_ensures_source(search, job))
        return;

    struct job_spec source;
    if (state_get_spec(search->view, search->source, &source, &search->err) != STATUS_OK)
        return;
    const struct warning warning = {.code = "output_may_be_missing", .field = "/config", .is_advice = true};
    warnings_put(&job->warnings, &warning,
                 "this job can start when %s has not run or had nothing to do, and then fails without its output; "
                 "give the reference a default, which may be empty: ${output:%s%s:-}",
                 source.name, source.name, dot);
}

void values_warn_of_skipped_sources(struct state_view *view, struct job_document *job)
{
    const struct bytes uses = job->spec.rules.value_uses;
    struct search search = {.view = view};

    for (const char *use = texts_next(uses, NULL); use != NULL; use = texts_next(uses, use))
        if (!texts_have(job->spec.rules.optional_uses, use))
            warn_of_use(&search, use, job);
}
