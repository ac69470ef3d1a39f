/* Raises the feature level of the cluster. */

#include "state/homes/apply/homes_internal.h"
#include "state/hosts/apply/hosts_internal.h"
#include "state/hosts/apply/tracking_jobs.h"
#include "state/jobs/apply/notifier_defaults.h"
#include "state/level.h"
#include "state/nodes/settings.h"
#include "state/restore/apply_internal.h"
#include "state/rows/default_zones.h"

enum status raise_feature_level(struct apply *a, uint32_t level)
{
    struct state_meta *work = &a->state->work;
    uint8_t row[META_FEATURE_LEVEL_SIZE];
    enum status status = feature_level_check(level, a->err);
    if (status)
        return status;
    store_le32(row, level);
    work->feature_level = level;
    if (level >= LEVEL_ROUNDS && !has_rule(a, RULE_ROUNDS))
        status = upgrade_to_rounds(a);
    if (!status && level >= LEVEL_POLICY && has_rule(a, RULE_HOSTS) && !has_rule(a, RULE_PROBLEMS))
        status = hosts_find_losses(a);
    const bool brings_homes = level_has_rule(level, RULE_HOMES) && !has_rule(a, RULE_HOMES);
    if (!status && brings_homes)
        status = homes_upgrade(a);
    if (!status && brings_homes)
        status = node_settings_upgrade(a);
    const bool brings_warnings = level >= LEVEL_DEFAULT_WARNINGS && a->level < LEVEL_DEFAULT_WARNINGS;
    if (!status && brings_warnings)
        status = notifiers_upgrade_events(a);
    if (!status)
        status = tracking_jobs_upgrade(a, level);
    if (status)
        return status;
    return apply_put(a, META_KEY(META_FEATURE_LEVEL), &(struct bytes){row, sizeof row});
}

/* A cluster is new if this is its first level, and it has never had a job. */
static enum status note_default_zones(struct apply *a, struct default_zones *zones)
{
    const struct state_meta *work = &a->state->work;
    if (work->feature_level == 1 && work->next_serial == 1)
        zones->before_upgrade[0] = '\0';
    else
        zones->first_node[0] = '\0';

    a->changes->settings = true;
    return apply_put(a, KEY(&default_zones_table), zones);
}

/* FEATURE_LEVEL: from this entry on, entries may use the level. A node that does not support it stops here. */
enum status apply_feature_level(struct apply *a)
{
    uint32_t level = take_u32(&a->body);
    struct default_zones zones = {.first_node = ""};
    const bool has_zones = level >= LEVEL_DEFAULT_ZONES && a->body.at < a->body.end;
    if (has_zones) {
        take_string(&a->body, zones.first_node, sizeof zones.first_node);
        take_string(&a->body, zones.before_upgrade, sizeof zones.before_upgrade);
    }
    if (!reader_done(&a->body))
        return apply_malformed(a);
    if (level <= a->state->work.feature_level)
        return apply_refuse(a, STATUS_STALE);

    if (has_zones && a->state->work.feature_level < LEVEL_DEFAULT_ZONES)
        TRY(note_default_zones(a, &zones));
    TRY(raise_feature_level(a, level));
    if (has_rule(a, RULE_SYSTEM_PROBLEMS) || !level_has_rule(level, RULE_SYSTEM_PROBLEMS))
        return STATUS_OK;

    a->level = level;
    return restore_announce(a);
}
