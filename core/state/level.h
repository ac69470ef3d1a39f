/* Feature levels: nodes may write something new only once every member of the cluster understands it
 * (docs/internals/adr/0017-feature-level.md).
 *
 *   level   new with it
 *   1       the release 0.1
 *   2       commands with the leader's wall clock and tagged fields (command.h); names of removed nodes (DRAIN)
 *   3       rounds, health and alerts (state/rounds/rows.h, state/health/rows.h, state/health/alerts.h)
 *           pings with a period, a rid and a new key (state/apply/ping*.c); runs that retention keeps (history.h)
 *           reasons for what a restore drops (restores.h); fencing numbers (state/runs/apply/fencing.c)
 *           runs that wait for a connection or for their team (REPORT_WAITS); hosts (state/hosts/rows.h)
 *           attempts that outlive their node, and causes (state/runs/apply/detach.h)
 *   4       one run policy on each placement (state/policy/old_rules.h)
 *
 * For a new type of entry, a changed meaning of one, or a new format of a row: add a level above and raise
 * FEATURE_LEVEL. Write it only once that level is in force; read it always. */
#ifndef CHRONOS_STATE_LEVEL_H
#define CHRONOS_STATE_LEVEL_H

#include <stdint.h>

#include "lib/base/error.h"

enum { FEATURE_LEVEL = 4, LEVEL_ROUNDS = 3, LEVEL_POLICY = 4 };

/* The newest level that this node supports: FEATURE_LEVEL, or the value of CHRONOS_TEST_FEATURE_LEVEL (1 to 99). Any
 * thread. */
uint32_t feature_level_known(void);
/* NOT_IMPLEMENTED: this version is too old for a cluster at `level`; the message says what to do. CORRUPT: level 0. */
must_use enum status feature_level_check(uint32_t level, struct error *err);

#endif
