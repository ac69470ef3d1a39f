/* Turns the labels of one container into jobs, as far as these labels are trusted. Pure. */
#ifndef EXECUTOR_CONTAINER_LABELS_DEFINITIONS_H
#define EXECUTOR_CONTAINER_LABELS_DEFINITIONS_H

#include "container.h"
#include "report.h"

struct label_settings {
    const char *zone, *filter;
    const char *default_user; /* from the node's own container; NULL: none */
};

/* Adds jobs, problems and notes to the report. Returns an object for the source, which the caller frees:
 *
 *   jobs      the names of the jobs
 *   readings  for each of them whose five fields ofelia 0.3 reads otherwise: that `schedule`, and a `text` for people
 */
cJSON *definitions_report(const struct container *container, const struct label_settings *settings,
                          struct report *report);
/* Returns the value of the label default-user, if the user has put it on this container; otherwise NULL. */
const char *definitions_default_user(const struct container *container);

#endif
