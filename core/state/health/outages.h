/* Table `outages`, key = index of the entry (feature level 7): the newest periods in which the cluster had no leader,
 * and so started nothing. A new leader reports one (node/daemon/condition/downtime.h). Any thread. */
#ifndef CHRONOS_STATE_HEALTH_OUTAGES_H
#define CHRONOS_STATE_HEALTH_OUTAGES_H

#include "state/state.h"

enum { OUTAGES_KEPT = 32, OUTAGE_TEXT_SIZE = 192 };

struct cluster_outage {
    int64_t from_ms, to_ms; /* wall clock */
};
void outage_encode(const struct cluster_outage *outage, struct buffer *out); /* the command OUTAGE */

/* A sentence about the outages that overlap the period, such as "Chronos was down for about 2h5m, between ...".
 * "": there was none. */
must_use enum status outages_describe(struct state_view *view, int64_t from_ms, int64_t to_ms,
                                      char ret[OUTAGE_TEXT_SIZE], struct error *err);
/* Whether a due time without a run has only passed its catchup_window because of an outage, which `ret` describes. */
bool outage_explains_miss(struct state_view *view, enum reason reason, int64_t due_ms, char ret[OUTAGE_TEXT_SIZE]);

#endif
