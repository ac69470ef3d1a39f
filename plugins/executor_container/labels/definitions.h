/* Turns the labels of one container into jobs, as far as these labels are trusted. Pure. */
#ifndef EXECUTOR_CONTAINER_LABELS_DEFINITIONS_H
#define EXECUTOR_CONTAINER_LABELS_DEFINITIONS_H

#include "container.h"
#include "report.h"

/* Adds jobs, problems and notes to the report. Returns an array with the names of the jobs; the caller frees it. */
cJSON *definitions_report(const struct container *container, const char *zone, struct report *report);

#endif
