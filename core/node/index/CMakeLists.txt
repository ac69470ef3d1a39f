chronos_module(index PRECOMPILE state/tables.h
  USES chronos_base chronos_auth chronos_cluster chronos_views chronos_job chronos_plugin chronos_schedule
    chronos_scheduler chronos_state)
