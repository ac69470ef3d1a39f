/* Rows about unusual runs that only apply reads. */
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

/* Level 4: the sets of values that have a history of their own, besides the defaults. The keys of the history of
 * items[i] have i + 1 in the highest byte of the job. */
enum { USUAL_SETS = 8, USUAL_SET_SHIFT = 56 };
struct usual_sets {
    struct usual_set {
        int64_t values, uses; /* values_key; 0 uses: the place is free */
    } items[USUAL_SETS];
    int64_t strangers; /* runs with other values since the uses were halved */
    struct id newest;  /* run that was counted; it may end on many hosts */
};

/* Level 4: the histories of hosts and of sets of values. Those from before that level do not count. No row: 0 bytes. */
struct usual_size {
    int64_t bytes;
    int64_t max_bytes; /* of the newest SWEEP; 0: none has said it yet */
};

#endif
