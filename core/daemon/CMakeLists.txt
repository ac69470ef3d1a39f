add_executable(chronos main.c options.c daemon.c startup_checks.c plugins.c leader.c drill.c references.c twin_hold.c shutdown_handover.c bus_error.c crash_handlers.c service.c starting.c
  store_check_command.c store_convert_command.c store_dump_command.c store_repair_command.c store_shrink.c job_review.c scheduler_loading.c zone_watch.c turn_watch.c outage_watch.c
  log_output.c key_files.c key_watch.c reload.c warnings.c)
target_link_libraries(chronos PRIVATE chronos_flags chronos_api chronos_auth chronos_http chronos_run chronos_hub chronos_trace chronos_scheduler chronos_backup chronos_cluster
  chronos_config chronos_isolation chronos_plugin)
set_target_properties(chronos PROPERTIES LINK_FLAGS "-pie")
add_dependencies(chronos chronos-plugin-host)
install(TARGETS chronos RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
