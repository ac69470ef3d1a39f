/* Unusual runs (feature level 3), for readers. A note stays as long as its run; the run's JSON has the text too. */
#ifndef CHRONOS_STATE_UNUSUAL_UNUSUAL_H
#define CHRONOS_STATE_UNUSUAL_UNUSUAL_H

#include "state/state.h"

struct unusual_note {
    struct id execution;
    uint64_t serial; /* of the job, which may be deleted */
    int64_t completed_ms;
    char text[ERROR_TEXT_SIZE];
};

/* The newest note whose run has at most the id `from`; zero: of all. NOT_FOUND: there is none. */
must_use enum status unusual_find(struct state_view *view, const struct id *from, struct unusual_note *ret,
                                  struct error *err);
/* The same for the notes before `note`, which it replaces. */
must_use enum status unusual_find_older(struct state_view *view, struct unusual_note *note, struct error *err);

#endif
