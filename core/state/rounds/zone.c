#include "state/rounds/zone.h"

#include <string.h>

#include "state/jobs/selection.h"
#include "state/rounds/rows.h"
#include "state/rows/default_zones.h"
#include "state/tables.h"

enum { PARENTS_FOLLOWED_MAX = 100 }; /* as in the search for the source of a round */

bool spec_is_step(const struct job_spec *spec)
{
    return spec->rules.depends_count > 0 && !spec_has_schedule(spec);
}

enum status state_uses_round_zone(struct state_view *view, const struct job_spec *spec, bool *ret, struct error *err)
{
    *ret = spec_is_step(spec) && spec->rules.step_zone == STEP_ZONE_OF_ROUND;
    if (!spec_is_step(spec) || spec->rules.step_zone != STEP_ZONE_UNSTATED)
        return STATUS_OK;

    struct default_zones zones;
    TRY(state_get_default_zones(view, &zones, err));
    *ret = strcmp(spec->timezone, zones.before_upgrade) == 0;
    return STATUS_OK;
}

/* Leaves *spec as it is if the step has no row, or if the job that has begun its round is deleted. */
static enum status move_to_first_job(struct state_view *view, const struct id *round, struct job_spec *spec,
                                     struct error *err)
{
    struct step_row step;
    TRY(state_get_step(view, round, spec->serial, &step, err));

    struct job_spec first;
    TRY(state_get_spec(view, (uint64_t)(step.source != 0 ? step.source : step.origin), &first, err));
    *spec = first;
    return STATUS_OK;
}

/* Leaves *spec as it is if the job has no stored parent. */
static enum status move_to_parent(struct state_view *view, struct job_spec *spec, struct error *err)
{
    struct link_row link;
    struct rows rows = rows_of(view, KEY(&parents_table, spec->serial), err);
    TRY(rows_first(&rows, &link));

    struct job_spec parent;
    TRY(state_get_spec(view, key_number(&rows.key, 1), &parent, err));
    *spec = parent;
    return STATUS_OK;
}

/* Of the result, only the members that borrow no texts are valid. */
static enum status find_source(struct state_view *view, const struct job_spec *step, const struct id *round,
                               struct job_spec *ret, struct error *err)
{
    *ret = *step;
    if (round != NULL)
        TRY(or_absent(move_to_first_job(view, round, ret, err)));

    /* A person may have begun the round at a step. */
    enum status status = STATUS_OK;
    for (int i = 0; i < PARENTS_FOLLOWED_MAX && status == STATUS_OK && spec_is_step(ret); i++)
        status = move_to_parent(view, ret, err);
    return or_absent(status);
}

enum status state_find_round_source(struct state_view *view, const struct job_spec *step, const struct id *round,
                                    uint64_t *ret, struct error *err)
{
    struct job_spec source;
    TRY(find_source(view, step, round, &source, err));
    *ret = source.serial;
    return STATUS_OK;
}

enum status state_find_round_zone(struct state_view *view, const struct job_spec *step, const struct id *round,
                                  char out[ZONE_TEXT_SIZE], struct error *err)
{
    struct job_spec source;
    TRY(find_source(view, step, round, &source, err));
    memcpy(out, source.timezone, ZONE_TEXT_SIZE);
    return STATUS_OK;
}

enum status state_find_job_zone(struct state_view *view, const struct job_spec *spec, const struct id *round,
                                char out[ZONE_TEXT_SIZE], struct error *err)
{
    bool uses_round_zone = false;
    TRY(state_uses_round_zone(view, spec, &uses_round_zone, err));
    if (uses_round_zone)
        return state_find_round_zone(view, spec, round, out, err);

    memmove(out, spec->timezone, ZONE_TEXT_SIZE);
    return STATUS_OK;
}
