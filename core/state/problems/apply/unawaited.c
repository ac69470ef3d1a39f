/* After an outage, the leader awaits only the newest due times of an autonomous job. Its hosts answer for the others,
 * which get no round. So the steps below it that count each time lack them. */
#include <stdio.h>

#include "state/jobs/apply/jobs_internal.h"
#include "state/problems/apply/problems_internal.h"

enum { STEPS_MAX = 256 }; /* the nearest ones */

struct below {
    uint64_t serials[1 + STEPS_MAX];
    uint32_t count;
};

static bool has_serial(const struct below *below, uint64_t serial)
{
    for (uint32_t i = 0; i < below->count; i++)
        if (below->serials[i] == serial)
            return true;
    return false;
}

/* Adds the enabled jobs that a success of `parent` starts. */
static enum status add_dependents(struct apply *a, uint64_t parent, struct below *below)
{
    enum status status = STATUS_OK;
    for (uint64_t serial = 0; !status && below->count < COUNT(below->serials) &&
                              !(status = next_link(a, &children_table, parent, serial, &serial));) {
        struct link_row link;
        struct job_spec spec;
        if ((status = need_parent_link(a, serial, parent, &link)) || (status = load_spec(a, serial, &spec)))
            break;
        if (link.on != LINK_ON_FAILED && spec.enabled && !has_serial(below, serial))
            below->serials[below->count++] = serial;
    }
    return or_absent(status);
}

static enum status miss_in_step(struct apply *a, uint64_t serial, const struct gap *gap)
{
    struct job_problems p;
    struct work work;
    enum status status = work_of(a, serial, &gap->part.execution, &work);
    if (status || !work.counts_each_time)
        return status;
    status = job_problems_open(a, serial, &p);
    return job_problems_close(&p, status ? status : problems_add(&p, &work, gap));
}

enum status problems_miss_below(struct apply *a, uint64_t serial, const struct decided_range *range)
{
    struct below below = {.serials = {serial}, .count = 1};
    struct gap gap = gap_of_range(range);
    enum status status = STATUS_OK;
    gap.part.culprit = (int64_t)serial;
    if (range->reason != REASON_RESTORED) {
        gap.part.reason = REASON_CATCHUP_LIMIT;
        (void)snprintf(gap.part.error, sizeof gap.part.error,
                       "after an outage, only the newest due times of an autonomous job start its steps");
    }
    for (uint32_t i = 0; i < below.count && !status; i++)
        status = add_dependents(a, below.serials[i], &below);
    for (uint32_t i = 1; i < below.count && !status; i++)
        status = miss_in_step(a, below.serials[i], &gap);
    return status;
}
