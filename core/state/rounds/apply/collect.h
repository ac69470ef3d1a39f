/* What the two kinds of joins across rounds share: collect.c has those without parameters, and pairs.c the others.
 * Conventions: state/rounds/apply/rounds_internal.h. */
#ifndef CHRONOS_STATE_ROUNDS_APPLY_COLLECT_H
#define CHRONOS_STATE_ROUNDS_APPLY_COLLECT_H

#include "state/rounds/apply/rounds_internal.h"
#include "state/rounds/joined.h"

struct collection {
    struct apply *a;
    const struct arrival *arrival; /* the end that has come last */
    uint64_t serial;               /* of the join */
    struct job_tally tally;
    uint32_t reads;
    const struct joined_end *other; /* pairs.c: only runs with the values of this end count; NULL: all */
    struct buffer sources;          /* struct source: the parents in other rounds, of the newest survey */
};

struct survey {
    bool is_complete;
    bool is_obstructed; /* see STEP_IS_OBSTRUCTED */
    enum step_verdict verdict;
    uint64_t parent; /* whose end gives a verdict other than RUNS */
    struct step_end end;
    struct id execution;
    struct parent_runs runs;
    const char *why; /* not NULL: the join is skipped with this error, and the reason of `end` */
};

/* Whether the parent is about to end for a time that is nearer to that of the arrived end. */
must_use enum status collect_is_worth_waiting(struct collection *c, uint64_t parent, const struct link_row *link,
                                              bool *ret);
/* Sets `stands_for_ms` in the new `end` of the arrived step, if a person has triggered it. */
must_use enum status collect_note_trigger(struct apply *a, const struct step *arrived,
                                          const struct link_row *earlier_end, struct link_row *end);
/* Whether the join must pass over the triggered end in `link`, and wait for that parent's next scheduled run. `pace`
 * comes from join_pace_add. */
must_use enum status collect_awaits_schedule(struct collection *c, const struct link_row *link,
                                             const struct link_row *pace, bool *ret);
/* A trigger that repairs the join may also be the first of a person's next batch. Its end then counts once more, or the
 * join would stay one batch behind. Sets *ret if the parent of `link` is likely to follow it: the person triggered that
 * parent after the failed run, which was due at `failed_ms`, or it is running. */
must_use enum status collect_may_follow(struct collection *c, uint64_t parent, const struct link_row *link,
                                        int64_t failed_ms, bool *ret);
/* The collected end belongs to a later due time of the parent that is catching up. */
bool collect_is_ahead(const struct collection *c, const struct link_row *link);
/* Replaces the end in `link` by the parent's run that was due nearest to the arrived one, within half a period.
 * *ret_execution zero: it has none. */
must_use enum status collect_find_pair(struct collection *c, uint64_t parent, struct link_row *link,
                                       struct id *ret_execution);
/* For a survey that collect_find_pair has left incomplete: if it has stopped at its limit, the join is skipped. */
void collect_report_limit(const struct collection *c, struct survey *survey);
void collect_take_link(struct collection *c, struct survey *survey, uint64_t parent, const struct link_row *link);
/* The join becomes a step of the round of the arrival, and the origin of the steps below it. */
must_use enum status collect_decide(struct collection *c, const struct survey *survey, int64_t scheduled_ms);
/* Sets *ret to the job on whose schedule the parent depends, if that is disabled and its last result has arrived. */
must_use enum status collect_find_stopped(struct apply *a, uint64_t parent, uint64_t *ret);
/* Sets *ret if the job has an open run that agrees with `params`, and whose result will go to the steps below. */
must_use enum status collect_awaits_run(struct apply *a, uint64_t serial, struct bytes params, bool *ret);

/* --- the ends of a join with parameters, for pairs.c, ends.c and unpaired.c --- */

enum { USED_BY_COLLECTION = -1 }; /* as `used_sum` */

struct pairing {
    struct apply *a;
    const struct arrival *arrival;
    uint64_t serial; /* of the join */
    uint32_t parent_count;
    struct joined_end *ends; /* all rows, in the order of their keys */
    uint32_t count, capacity;
    struct buffer texts;    /* their parameters */
    struct joined_end *own; /* of the arrival */
};

/* ends.c: reads the rows. Call ends_deinit also after an error. */
must_use enum status ends_load(struct pairing *p);
void ends_deinit(struct pairing *p);
must_use enum status ends_save(struct pairing *p, const struct joined_end *end);
/* Deletes the oldest ends that wait for nothing, until one more of this parent fits. *ret false: it does not. The
 * caller loads the ends again. */
must_use enum status ends_make_space(struct pairing *p, uint64_t parent, size_t params_size, bool *ret);
/* Makes rows of what the join has collected without parameters. */
must_use enum status ends_take_collection(struct apply *a, uint64_t serial);

/* unpaired.c: skips the join in the round of this end. */
must_use enum status unpaired_skip(struct pairing *p, const struct joined_end *end, struct survey *survey);
/* Skips the join for each end whose values another parent lacks, and will not get. */
must_use enum status unpaired_report(struct pairing *p);
/* The same for the arrival, if a parent lacks an end because of a disabled job. */
must_use enum status unpaired_skip_if_stopped(struct pairing *p);

/* pairs.c: the round that gets the step of the join: that of the end, or a new one if `end` is NULL or its round is
 * gone. Also gives that step its parameters. */
must_use enum status pairs_find_place(struct pairing *p, const struct joined_end *end, struct bytes params,
                                      struct arrival *ret);

#endif
