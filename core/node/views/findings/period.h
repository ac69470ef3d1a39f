/* Finds what the jobs of a notifier have done in a period, for its report. It reads each job. Any thread. */
#ifndef CHRONOS_NODE_VIEWS_FINDINGS_PERIOD_H
#define CHRONOS_NODE_VIEWS_FINDINGS_PERIOD_H

#include "node/views/findings/findings.h"
#include "node/views/messages/details.h"
#include "node/views/shown_state.h"

struct job_state_counts {
    uint32_t jobs;
    uint32_t by_health[HEALTH_COUNT], by_state[SHOWN_COUNT]; /* each job counts in one of the two */
};

/* Fills an empty list, of which `capacity_of_kind` and `period_from_ms` are set. Afterwards, only read the list. */
must_use enum status findings_find_of_period(const struct message_reader *reader, struct finding_list *list,
                                             struct job_state_counts *ret);

#endif
