/* The report about an imported crontab (state/problems/system.h). */
#ifndef CHRONOS_STATE_PROBLEMS_CRONTAB_H
#define CHRONOS_STATE_PROBLEMS_CRONTAB_H

#include <stdint.h>

/* A bit beside the serial in `job` of crontab_problem_encode: the crontab has a further difference, so the notifiers
 * report its open problem again. */
#define CRONTAB_IS_NEWS (UINT64_C(1) << 63)

#endif
