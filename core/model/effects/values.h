/* Warnings about outputs that will not have the value that the author of a job expects. */
#ifndef CHRONOS_MODEL_EFFECTS_VALUES_H
#define CHRONOS_MODEL_EFFECTS_VALUES_H

#include "model/document.h"

/* Warns of each reference without a default to an output whose job may be left out while this job still runs. An error
 * of the view gives no warning. */
void values_warn_of_skipped_sources(struct state_view *view, struct job_document *job);

#endif
