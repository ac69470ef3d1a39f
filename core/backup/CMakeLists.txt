chronos_module(backup
  SOURCES executor.c drill.c folder.c command.c job.c
  USES chronos_base chronos_plugin chronos_state chronos_cluster chronos_scheduler chronos_schedule PkgConfig::UV)
