chronos_module(state
  SOURCES
    record.c record_job.c record_run.c record_run_json.c record_range.c record_node.c record_idempotency.c record_rules.c members.c
    record_audit.c record_rounds.c fields.c command.c command_decode.c
    state.c changes.c read.c selection.c level.c outcome.c restores.c resource_rows.c team.c pause.c
    apply.c apply_rows.c apply_jobs.c apply_decide.c apply_runs.c apply_report.c apply_sweep.c apply_restore.c
    apply_overlap.c apply_idempotency.c apply_drain.c apply_removed.c apply_rewind.c apply_rules.c apply_locks.c apply_links.c
    apply_events.c apply_resources.c apply_backfill.c apply_ping.c apply_requeue.c apply_audit.c apply_strikes.c
    apply_ping_job.c apply_ping_output.c apply_last.c history.c
    apply_rounds.c apply_steps.c apply_joins.c apply_collect.c apply_reach.c apply_health.c apply_alerts.c apply_pauses.c
    apply_pause_limits.c apply_deleted.c apply_fencing.c apply_upgrade.c apply_message.c apply_credential.c
    check.c check_row.c snapshot_format.c snapshot_write.c snapshot_read.c snapshot_load.c
  USES chronos_base chronos_plugin PkgConfig::CRYPTO PkgConfig::ZSTD)
