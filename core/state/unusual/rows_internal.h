/* A row about unusual runs that only apply reads. */
#ifndef CHRONOS_STATE_UNUSUAL_ROWS_INTERNAL_H
#define CHRONOS_STATE_UNUSUAL_ROWS_INTERNAL_H

#include "state/hosts/keys_internal.h"
#include "state/unusual/judge.h"
#include "state/unusual/unusual.h"

/* The hosts on which a run was unusual so far. */
struct unusual_hosts {
    int64_t count;
    char names[200];                                   /* the first ones, with commas */
    char first[HOST_NAME_TEXT_SIZE + USUAL_NOTE_SIZE]; /* the note of the first one; with `all`, after its name */
};

#endif
