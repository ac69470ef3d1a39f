#include "model/step_zone.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/cleanup.h"
#include "lib/base/jobs/job_file.h"
#include "lib/base/json_get.h"
#include "model/dependencies.h"
#include "model/lineage.h"
#include "model/values.h"
#include "state/jobs/selection.h"
#include "state/rounds/zone.h"
#include "state/rows/default_zones.h"

static bool has_parents(const cJSON *document)
{
    const cJSON *parents = json_get_given(document, "depends_on");
    return parents != NULL && (!cJSON_IsArray(parents) || parents->child != NULL);
}

/* What the state says about the past. */
struct history {
    char earlier_default[ZONE_TEXT_SIZE]; /* the default zone at the upgrade; "": the cluster is new */
    const char *unstated_zone; /* of the stored job, if an earlier release has stored it as a step; or NULL */
};

static struct history read_history(const cJSON *stored, const struct job_defaults *defaults)
{
    struct history history = {.unstated_zone = NULL};
    struct state_view view;
    struct error ignored; /* saving the job reports a state that cannot be read */
    if (defaults->state == NULL || state_view_begin(defaults->state, &view, &ignored) != STATUS_OK)
        return history;

    struct default_zones zones;
    if (state_get_default_zones(&view, &zones, &ignored) == STATUS_OK)
        memcpy(history.earlier_default, zones.before_upgrade, sizeof history.earlier_default);

    struct job_spec spec;
    const bool is_stored = stored != NULL && defaults->job != NULL;
    const bool has_spec = is_stored && state_get_spec_by_id(&view, defaults->job, &spec, &ignored) == STATUS_OK;
    if (has_spec && spec_is_step(&spec) && spec.rules.step_zone == STEP_ZONE_UNSTATED)
        history.unstated_zone = json_get_string(stored, "timezone");

    state_view_end(&view);
    return history;
}

/* Whether the author of a step has chosen its `zone`. A complete document may have it only as a default. */
static bool is_chosen(const cJSON *input, const cJSON *stored, const struct job_defaults *defaults,
                      const struct history *history, const char *zone)
{
    if (!job_file_is_exported(input))
        return true;

    const bool was_default = strcmp(zone, history->earlier_default) == 0;
    const bool is_unchanged = json_has_string(stored, "timezone", zone);
    if (is_unchanged && json_has_true(stored, "own_timezone"))
        return true;
    if (is_unchanged && history->unstated_zone != NULL)
        return !was_default;

    const bool is_read_from_cluster = defaults->is_edited || json_get(input, "id") != NULL;
    if (!is_unchanged && stored != NULL && is_read_from_cluster)
        return true;

    /* An export does not say which default its cluster had. */
    const bool is_default = strcmp(zone, "UTC") == 0 || strcmp(zone, defaults->settings->timezone) == 0;
    return !is_default && !was_default;
}

/* Whether the stored step has the form of an earlier release, and means the same. `own_zone` NULL: that of its round.
 */
static bool keeps_earlier_form(const struct history *history, const char *own_zone)
{
    if (history->unstated_zone == NULL)
        return false;
    if (strcmp(history->unstated_zone, history->earlier_default) == 0)
        return own_zone == NULL;
    return own_zone != NULL && strcmp(own_zone, history->unstated_zone) == 0;
}

void step_zone_write(const struct fields *document, const cJSON *stored, const struct job_defaults *defaults,
                     struct job_spec *spec, struct json_writer *out)
{
    const bool is_stated = field_bool(document, "own_timezone", false);
    const bool is_step = has_parents(document->object) && !spec_has_schedule(spec);
    if (!is_step || defaults->feature_level < LEVEL_DEFAULT_ZONES) {
        json_member_string(out, "timezone", spec->timezone);
        return;
    }

    const struct history history = read_history(stored, defaults);
    const bool names_zone = field_get(document, "timezone") != NULL;
    const bool is_own =
        names_zone && (is_stated || is_chosen(document->object, stored, defaults, &history, spec->timezone));
    if (keeps_earlier_form(&history, is_own ? spec->timezone : NULL)) {
        (void)snprintf(spec->timezone, sizeof spec->timezone, "%s", history.unstated_zone);
        json_member_string(out, "timezone", spec->timezone);
        return;
    }

    spec->rules.step_zone = is_own ? STEP_ZONE_OWN : STEP_ZONE_OF_ROUND;
    if (is_own) {
        json_member_string(out, "timezone", spec->timezone);
        json_member_bool(out, "own_timezone", true);
    }
}

static bool find_zone_above(struct state_view *view, struct bytes depends, char out[ZONE_TEXT_SIZE])
{
    struct lineage above;
    lineage_init(&above, view, &parents_table);
    lineage_add_depends(&above, depends);

    struct job_spec parent;
    const struct relative *first = lineage_next(&above, NULL);
    const bool has_parent = first != NULL && lineage_read(&above, first->serial, &parent);
    lineage_deinit(&above);

    struct error ignored; /* the step then has the default zone */
    return has_parent && state_find_round_zone(view, &parent, NULL, out, &ignored) == STATUS_OK;
}

bool step_zone_find(const cJSON *document, const struct job_defaults *defaults, char out[ZONE_TEXT_SIZE])
{
    const bool has_schedule =
        json_get_given(document, "schedule") != NULL && !json_has_string(document, "schedule", "@manually");
    const bool lacks_zone = has_parents(document) && !has_schedule && json_get_given(document, "timezone") == NULL;
    auto_buffer struct buffer depends = {.data = NULL};
    if (!lacks_zone || defaults->state == NULL || !depends_peek(document, defaults, &depends))
        return false;

    struct state_view view;
    struct error ignored; /* saving the job reports a state that cannot be read */
    if (state_view_begin(defaults->state, &view, &ignored) != STATUS_OK)
        return false;

    const bool is_found = find_zone_above(&view, buffer_bytes(&depends), out);
    state_view_end(&view);
    return is_found;
}
