chronos_module(views USES chronos_base chronos_auth chronos_crontab chronos_job chronos_options chronos_plugin chronos_schedule chronos_scheduler
    chronos_state)
