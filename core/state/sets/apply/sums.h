/* Adds up the items of a list for one summary: their results, and an array for each output of the job. A long list
 * takes several entries. Between them, sums_table has the progress, and the arrays are long values. */
#ifndef CHRONOS_STATE_SETS_APPLY_SUMS_H
#define CHRONOS_STATE_SETS_APPLY_SUMS_H

#include "state/sets/apply/items_internal.h"

/* What the step of an item means for the summary. A later one outweighs an earlier one. */
enum share {
    SHARE_DONE,     /* or it had nothing to do */
    SHARE_FAILED,   /* or a failure has blocked it */
    SHARE_UNWANTED, /* cancelled or skipped, by a person or a setting */
    SHARE_MISSED,   /* skipped, with a problem */
    SHARE_ABSENT,   /* an edit has kept the job from the item */
    SHARE_COUNT
};

enum sum_pass { PASS_RESULTS, PASS_CALENDARS /* only if an item was not planned */, PASS_DONE };
enum { ARRAY_TOO_LARGE = -1 };

/* It is on disk, and has only members of int64_t: append only. */
struct sum_progress {
    int64_t serial, job_version, changes; /* it holds only for this job, and while the list has had no other change */
    int64_t entry, stamp_ms;              /* the index of the entry that began it; the stamp of its newest one */
    int64_t pass, index;                  /* enum sum_pass, and the next item */
    int64_t counts[SHARE_COUNT];
    struct step_end ends[SHARE_COUNT];           /* of the first item with this share */
    int64_t count, unplanned, blocked;           /* `blocked`: those of SHARE_FAILED that have not run */
    int64_t started_ms, completed_ms, frequency; /* as in step_row */
    /* A bit for each of the item_jobs, if it is the job or above it: */
    int64_t left_out_jobs, started_jobs; /* a calendar has left it out in an item; it has run in one */
    /* For each output: */
    int64_t lacking[JOB_OUTPUTS_MAX]; /* the items that have done their work without it */
    int64_t stored[JOB_OUTPUTS_MAX];  /* bytes of its array in the long value, or ARRAY_TOO_LARGE */
};

struct sum {
    struct step *summary;
    const struct job_spec *spec;
    struct sum_progress progress;
    struct buffer arrays[JOB_OUTPUTS_MAX]; /* for each output: the elements that are not stored yet */
};

/* Set the first two members, and zero the others. It continues an earlier sum if that still holds. */
must_use enum status sum_begin(struct apply *a, struct sum *sum, const struct fan_out_row *list);
void sum_deinit(struct sum *sum);
/* Adds the next items. Unless the pass is PASS_DONE afterwards, it has stored the progress for a later entry. */
must_use enum status sum_add_items(struct apply *a, struct sum *sum);
/* Stores the arrays as the outputs of the summary, which has its end. A list that lacks items gives no outputs. */
must_use enum status sum_put_outputs(struct apply *a, struct sum *sum, bool is_whole);

#endif
