chronos_module(views PRECOMPILE state/tables.h
  USES chronos_attempt chronos_shell chronos_base chronos_auth chronos_crontab chronos_job chronos_options chronos_plugin chronos_schedule chronos_scheduler
    chronos_state chronos_values)
