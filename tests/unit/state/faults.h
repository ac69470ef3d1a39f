/* Injects faults into each state_apply and state_check of a test program that links chronos_state_faults. The linker
 * sends these calls, those of the store and allocations through faults.c (--wrap), so the test needs no change.
 *
 * Before the real call come trials, each with one fault at a place that has not had it in this process. A trial never
 * commits, so afterwards the test's own assertions show that a failed call has left nothing behind.
 * - The store or an allocation fails: the call returns that error, or has the same writes as without the
 *   fault. Otherwise the state of one node would diverge from the others.
 * - A row is missing, or a row, a key or the command is cut or garbled: the call does not crash, and an error is
 *   CORRUPT or NOT_IMPLEMENTED with a message.
 * A failure prints the callers of the operation that had the fault, as offsets for addr2line. */
#ifndef CHRONOS_TESTS_STATE_FAULTS_H
#define CHRONOS_TESTS_STATE_FAULTS_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/base/error.h"

/* Runs the trials for another call that can be repeated, then the real call; returns the status of that one. */
enum status faults_try(const char *name, bool may_lack_memory, enum status (*call)(void *arg, struct error *err),
                       void *arg, struct error *err);

/* The seed of the hashes of new maps, which otherwise comes from the system; it decides the order of map_next. */
extern uint64_t faults_map_seed;

/* How many rows the newest call has written or deleted. */
extern uint32_t faults_committed_writes;
/* How often it has moved a cursor. */
extern uint32_t faults_committed_moves;

#endif
