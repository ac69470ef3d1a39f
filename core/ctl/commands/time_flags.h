/* The flags for the end of a pause or a mute (pause.c). */
#ifndef CHRONOS_CTL_COMMANDS_TIME_FLAGS_H
#define CHRONOS_CTL_COMMANDS_TIME_FLAGS_H

#include "ctl/client/invocation.h"

/* Adds the member `until` from --until or --for, which count from from_ms. Returns an exit code. */
int time_flags_put_end(const struct arguments *arguments, int64_t from_ms, cJSON *pause);

#endif
