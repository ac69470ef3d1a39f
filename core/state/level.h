/* Feature levels: nodes may write something new only once every member of the cluster understands it
 * (docs/internals/adr/0017-feature-level.md).
 *
 * state/policy/old_rules.h lists the results that each level has changed. Write a new type of entry or a new format of
 * a row only once its level is in force; read it always. */
#ifndef CHRONOS_STATE_LEVEL_H
#define CHRONOS_STATE_LEVEL_H

#include <stdint.h>

#include "lib/base/error.h"

enum { FEATURE_LEVEL = 10 };
/* A node replays the log of any level, but schedules and accepts changes only from this one. */
enum { LEVEL_FLOOR = 9 };
/* From this level on, a new command is strict and has no time limit. */
enum { LEVEL_STRICT_COMMANDS = 10 };
/* Only for the results of old entries. */
enum { LEVEL_ROUNDS = 3, LEVEL_POLICY = 4, LEVEL_EVERYDAY = 5, LEVEL_REPAIRS = 6, LEVEL_MACHINES = 7 };
enum { LEVEL_OWNERS = 8, LEVEL_ALERTS = 9 };
/* The level of the new fields and rules of state/policy/owed_work.h. */
enum { LEVEL_OWED_WORK = 10 };

/* The newest level that this node supports: FEATURE_LEVEL, or the value of CHRONOS_TEST_FEATURE_LEVEL (LEVEL_FLOOR to
 * 99). Any thread. */
uint32_t feature_level_known(void);
/* NOT_IMPLEMENTED: this version is too old for a cluster at `level`; the message says what to do. CORRUPT: level 0. */
must_use enum status feature_level_check(uint32_t level, struct error *err);
/* NOT_READY: `level` is below LEVEL_FLOOR; the message says what to do. */
must_use enum status feature_level_check_floor(uint32_t level, struct error *err);

#endif
