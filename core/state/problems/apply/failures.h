/* Tells a failure from those that its problem has had before (state/problems/news.h). Feature level 10. */
#ifndef CHRONOS_STATE_PROBLEMS_APPLY_FAILURES_H
#define CHRONOS_STATE_PROBLEMS_APPLY_FAILURES_H

#include "state/problems/apply/problems_internal.h"

enum { FRESH_FINGERPRINTS_MAX = 256 };

struct failure {
    bool is_different; /* the problem has had other failures, and no message has had this one */
    int64_t list;      /* the last value in the key of known_failures_table */
    uint32_t fresh_count;
    uint8_t fresh[FRESH_FINGERPRINTS_MAX * sizeof(uint32_t)]; /* the fingerprints that no message has had */
    char lines[ERROR_TEXT_SIZE]; /* of its output, which show what is new or else the cause; "": none */
};

/* Returns what to store of the report's hashes: nothing, unless it has a failure with a long output. */
struct output_hashes failure_hashes_of(const struct apply *a, const struct run_report *report);

/* Compares the newest failure of the problem with the known ones, and adds it to them. *ret is empty for a problem
 * that is no unfinished work of a job. */
must_use enum status failure_compare(struct apply *a, const struct problem *problem, struct failure *ret);
/* The event borrows from `failure`. */
void failure_describe(const struct failure *failure, struct event_row *event);
/* Notes whether the event's failure has reached a notifier. If it has not, it is news when it happens again. */
must_use enum status failure_set_sent(struct apply *a, const struct event_row *event, bool is_sent);
must_use enum status failures_delete(struct apply *a, const struct problem_key *key);

#endif
