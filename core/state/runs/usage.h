/* The usage of an attempt as the API returns it. */
#ifndef CHRONOS_STATE_RUNS_USAGE_H
#define CHRONOS_STATE_RUNS_USAGE_H

#include "lib/base/json.h"
#include "state/rows/record.h"

/* Writes the member `usage` with what is known; nothing if nothing is. */
void usage_write(struct json_writer *w, const struct run_usage *usage);

#endif
