/* The registry of the typed tables (state/table.h). The file in each comment describes the tables below it. */
#ifndef CHRONOS_STATE_TABLES_H
#define CHRONOS_STATE_TABLES_H

#include "state/table.h"

/* clang-format off */
#define ROW_TABLES(X) \
    /* jobs/rows.c */ \
    X(jobs_table) X(names_table) X(sched_table) X(marks_table) X(versions_table) \
    /* runs/rows.c */ \
    X(open_table) X(open_by_job_table) X(executions_table) X(failed_table) \
    /* runs/ranges.c */ \
    X(ranges_table) \
    /* nodes/rows.c */ \
    X(nodes_table) \
    /* state.c */ \
    X(meta_table) \
    /* idempotency/rows.c */ \
    X(idempotency_table) X(idempotency_by_time_table) X(idempotency_counts_table) \
    /* rows/rules.c */ \
    X(resources_table) X(tallies_table) X(parents_table) X(children_table) X(calendar_users_table) \
    X(notifier_users_table) X(ping_keys_table) X(variable_users_table) X(approvals_table) X(events_table) \
    X(holders_table) X(backfills_table) X(job_strikes_table) X(plugin_strikes_table) \
    X(awaited_parents_table) X(awaiting_jobs_table) \
    /* audit/rows.c */ \
    X(audit_table) \
    /* rounds/rows.c */ \
    X(rounds_table) X(steps_table) X(waiting_steps_table) X(listed_rounds_table) X(round_params_table) \
    X(superseded_steps_table) X(round_holds_table) \
    X(round_outputs_table) X(newest_failures_table) X(deleted_rounds_table) X(health_table) X(alerts_table) \
    X(subscriptions_table) X(senders_table) X(outages_table) \
    X(withheld_params_table) X(shared_params_table) X(round_givers_table) \
    /* rounds/joined.c, rounds/correction.c */ \
    X(joined_ends_table) X(corrections_table) \
    /* deadlines/rows.c */ \
    X(deadlines_table) X(deadline_alarms_table) X(deadline_steps_table) \
    /* hosts/rows.c */ \
    X(hosts_table) X(host_census_table) X(host_names_table) X(host_keys_table) X(host_tokens_table) \
    X(cluster_key_table) X(node_addresses_table) \
    /* hosts/rollout.c */ \
    X(fleet_jobs_table) X(lanes_table) X(visits_table) X(selecting_rollouts_table) X(queued_rollouts_table) \
    X(due_rollouts_table) X(all_rollouts_table) X(single_rollouts_table) X(host_health_table) X(rollouts_table) \
    X(rollout_plans_table) X(rollout_runs_table) X(host_timers_table) X(ready_hosts_table) X(output_digests_table) \
    X(output_counts_table) X(output_groups_table) X(packed_host_runs_table) X(host_runs_table) \
    X(owing_hosts_table) \
    /* results/ledger.c */ \
    X(ledgers_table) \
    /* results/rows.c */ \
    X(hosts_behind_table) X(rechecks_table) X(backlogs_table) X(reported_rollouts_table) X(late_rollouts_table) \
    X(backlog_timers_table) \
    /* copies/rows.c */ \
    X(copy_census_table) X(job_copies_table) X(copies_table) X(copies_by_host_table) X(live_copies_table) \
    X(placed_jobs_table) X(placed_counts_table) X(adopted_jobs_table) X(job_walks_table) X(host_walks_table) \
    X(tombstones_table) X(tombstone_order_table) X(copy_documents_table) \
    /* unusual/rows.c */ \
    X(usual_hours_table) X(usual_histories_table) X(usual_by_host_table) X(unusual_notes_table) \
    X(unusual_hosts_table) X(unusual_events_table) X(usual_sets_table) X(usual_size_table) \
    /* warnings/rows.c */ \
    X(run_warnings_table) X(silent_runs_table) X(silent_by_host_table) X(suspect_runs_table) \
    /* sets/sets.c */ \
    X(set_runs_table) X(set_results_table) \
    /* sets/items.c */ \
    X(fan_outs_table) X(items_table) X(sums_table) X(deleted_items_table) \
    /* sets/long_values.c */ \
    X(long_values_table) X(long_pieces_table) X(idle_values_table) \
    /* new_items/rows.c */ \
    X(memory_heads_table) X(memories_table) X(open_items_table) \
    /* problems/tally.c */ \
    X(problem_tallies_table) X(problem_ids_table) \
    /* retention/rows.c */ \
    X(histories_table) X(deleted_times_table) X(sweep_walks_table) \
    /* inventory/rows.c */ \
    X(inventories_table) X(inventory_notes_table) X(entries_table) X(entry_counts_table) X(entry_places_table) \
    X(entry_hosts_table) X(removed_inventories_table) \
    /* trends/row.c */ \
    X(deleted_trends_table) X(trends_table) \
    /* calls/rows.c */ \
    X(call_counts_table) X(calls_by_key_table) X(call_groups_table) X(waiting_calls_table) X(call_turns_table) \
    X(failed_calls_table) X(failed_call_runs_table) X(repeated_calls_table) X(started_calls_table) \
    X(refused_events_table) \
    /* differences/rows.c */ \
    X(differences_table) X(differing_hosts_table) \
    X(early_warnings_table) X(script_changes_table) X(trials_table) \
    X(homes_table) X(unfit_nodes_table) X(placement_notes_table) X(replacements_table) X(node_settings_table) \
    X(lapses_table) X(lockouts_table) X(notices_table) X(overlaps_table) X(overlaps_by_age_table) \
    X(watched_jobs_table) X(watched_edits_table) X(host_lines_table) X(failing_lines_table) X(line_groups_table) \
    /* homes/programs.c */ \
    X(node_programs_table) \
    /* nodes/roster.c */ \
    X(roster_table) \
    /* rows/default_zones.c */ \
    X(default_zones_table) \
    /* sources/rows.c */ \
    X(sources_table) X(drift_table) \
    /* sources/record.c */ \
    X(source_locks_table) X(source_heads_table) X(absences_table) X(absence_counts_table) \
    X(conflicts_table) X(taken_table) \
    /* problems/news.c */ \
    X(known_failures_table) X(waiting_failures_table) X(news_times_table) \
    /* problems/rows.c */ \
    X(problems_table) X(problem_times_table) X(host_problems_table) X(blocked_jobs_table) X(problem_rounds_table)
/* clang-format on */

#define X(table) extern const struct row_table table;
ROW_TABLES(X)
#undef X

extern const struct row_table *const row_tables[]; /* all of them, then NULL */

/* Finds the typed table that has this key of the store. CORRUPT: there is none; the caller adds table and key. */
must_use enum status state_parse_key(enum state_table store, struct bytes key, struct row_key *ret, struct error *err);

/* For code that copies whole stores. Creates missing tables. */
must_use enum status state_open_tables(struct store *store, uint32_t ret[STATE_TABLE_COUNT], struct error *err);
/* [writer] Lets the store pack the tables with documents of jobs, if each version that supports `level` reads that. */
void state_pack_tables(struct store *store, const uint32_t ids[STATE_TABLE_COUNT], uint32_t level);
/* The feature level in force, in a store on which no state is open. */
must_use enum status state_stored_level(struct store_txn *txn, const uint32_t ids[STATE_TABLE_COUNT], uint32_t *ret,
                                        struct error *err);

#endif
