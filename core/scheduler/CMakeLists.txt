chronos_module(scheduler
  SOURCES scheduler.c decide.c runs.c demand.c job_table.c expiry.c placement.c leases.c flight.c sweep.c zones.c clock.c
    rules.c resources.c pauses.c pause_table.c gate.c events.c notify.c timers.c backfills.c
    outage.c watch.c alerts.c holds.c teams.c team_waits.c places.c turns.c run_counts.c pause_pass.c
  USES chronos_base chronos_schedule chronos_state)
