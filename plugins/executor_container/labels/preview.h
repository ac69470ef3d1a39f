/* Tells `chronosctl migrate ofelia docker:` what Chronos would run in the place of each ofelia on the engine. Pure. */
#ifndef EXECUTOR_CONTAINER_LABELS_PREVIEW_H
#define EXECUTOR_CONTAINER_LABELS_PREVIEW_H

#include <stdbool.h>

#include <cjson/cJSON.h>

#define PREVIEW_ZONE_FIELD "Zone" /* of a listed container of ofelia: its TZ. The caller adds it */

bool preview_is_ofelia(const cJSON *container); /* with labels or with an ini file */

/* The arguments are those of struct collect_input. `zone` "": that of ofelia's container, or else UTC. The caller frees
 * the result, which has:
 *
 *   jobs, problems, notes  as in the file for the node. A problem without `stops_job` leaves no job out
 *   readings               those of all sources; see definitions.h
 *   advice                 sentences about the recipe that fits */
cJSON *labels_preview(const cJSON *containers, const cJSON *images, const char *filter, const char *zone);

#endif
