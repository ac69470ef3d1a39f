/* Counts the enabled jobs whose failure would alert nobody, for the overview. */
#ifndef CHRONOS_NODE_API_MONITORING_UNALERTED_H
#define CHRONOS_NODE_API_MONITORING_UNALERTED_H

#include "node/index/attention_scan.h"

/* Any thread, after attention_scan_read. It counts only jobs in the scope of the scan. */
must_use enum status unalerted_count(const struct attention_scan *scan, struct recipient_lookup *lookup,
                                     struct state_view *view, uint32_t *ret, struct error *err);

#endif
