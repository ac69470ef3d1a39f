chronos_module(index USES chronos_base chronos_auth chronos_cluster chronos_views chronos_job chronos_plugin chronos_schedule
    chronos_scheduler chronos_state)
