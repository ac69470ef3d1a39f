/* Decides whether a step has a time zone of its own, and how its document says that (state/rounds/zone.h).
 *
 *   no `timezone`                    the step uses the zone of its round
 *   `timezone` and `own_timezone`    somebody has given the zone
 *   only `timezone`                  an earlier release has stored the step, and wrote its default zone for none
 *
 * An edit that keeps the meaning of a stored step keeps its form too. Loop thread. */
#ifndef CHRONOS_MODEL_STEP_ZONE_H
#define CHRONOS_MODEL_STEP_ZONE_H

#include "model/document.h"
#include "model/read_member.h"

/* Writes the fields of the job's zone, and sets `rules.step_zone`. The schedules and the zone of `spec` are read
 * already. `stored` may be NULL. */
void step_zone_write(const struct fields *document, const cJSON *stored, const struct job_defaults *defaults,
                     struct job_spec *spec, struct json_writer *out);

/* Finds the zone of the pipeline for a document that is a step and names no zone. False: it is another document, or its
 * parents are not known. */
bool step_zone_find(const cJSON *document, const struct job_defaults *defaults, char out[ZONE_TEXT_SIZE]);

#endif
