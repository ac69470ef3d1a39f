/* Proposals that wait for their entry to be applied, in a ring over consecutive indexes. Loop thread. */
#ifndef CHRONOS_REPLICATION_CONSENSUS_PROPOSALS_H
#define CHRONOS_REPLICATION_CONSENSUS_PROPOSALS_H

#include "lib/base/histogram.h"
#include "replication/consensus/consensus.h"
#include "replication/raft/raft.h"

struct proposals;

must_use enum status proposals_new(struct proposals **ret, struct error *err);
void proposals_free(struct proposals *proposals);
/* Number of indexes from the oldest undecided to the newest. */
uint32_t proposals_count(const struct proposals *proposals);
/* OVERLOADED: PROPOSALS_MAX indexes wait, so there is no space for `index`. */
must_use enum status proposals_room(const struct proposals *proposals, uint64_t index, struct error *err);
/* Adds a proposal; proposals_room has succeeded. Indexes between the last one and `at.index` get no waiter.
 * Proposals that already wait at or after `at.index` get OUTCOME_UNKNOWN, because another leader replaced their
 * entries in this log. deadline 0: none. */
void proposals_add(struct proposals *proposals, struct raft_log_id at, struct waiter waiter, uint64_t deadline_ns,
                   uint64_t now_ns);
/* Another leader has replaced this log's entries from `from` on. Proposals there get OUTCOME_UNKNOWN if they have no
 * deadline; the others wait, because they may still learn that they were not applied. */
void proposals_replaced(struct proposals *proposals, uint64_t from);
/* This node led and has lost the majority: proposals with a deadline get OUTCOME_UNKNOWN now. */
void proposals_cut_off(struct proposals *proposals);
/* A snapshot replaced the log: all proposals get OUTCOME_UNKNOWN. */
void proposals_forget(struct proposals *proposals);
/* The entry at result->index was applied; it is the oldest undecided one, or before all of them. If its term differs
 * from the proposal's, the proposal was certainly not applied: NO_LEADER. A truncation of this log does not prove
 * that, because another log may still have the entry. */
void proposals_decide(struct proposals *proposals, const struct apply_result *result, uint64_t term, uint64_t now_ns);
/* Time from proposals_add to proposals_decide, of the proposals that were applied. */
const struct histogram *proposals_times(const struct proposals *proposals);
/* Proposals past their deadline get OUTCOME_UNKNOWN; true while others with a deadline wait. */
bool proposals_expire(struct proposals *proposals, uint64_t now_ns);
/* All proposals get OUTCOME_UNKNOWN: the disk is full and the node stops. */
void proposals_abandon(struct proposals *proposals);

#endif
