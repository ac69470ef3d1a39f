/* The teams as they would be after a change that is not stored yet. */
#ifndef CHRONOS_STATE_RESOURCES_TEAM_PREVIEW_H
#define CHRONOS_STATE_RESOURCES_TEAM_PREVIEW_H

#include "state/resources/team.h"

/* `team` is added, or replaces the one of its name. Call teams_deinit also after an error. */
must_use enum status teams_preview(struct teams *ret, const struct teams *teams, const struct team *team,
                                   struct error *err);

#endif
