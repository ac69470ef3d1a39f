# A library with everything except main, so that tests can link it.
chronos_module(daemon EXCEPT main.c PRECOMPILE node/daemon/node_internal.h
  USES chronos_api chronos_auth chronos_http chronos_runner chronos_agent_server chronos_trace chronos_scheduler
  chronos_backup chronos_cluster chronos_config chronos_isolation chronos_plugin chronos_program)
set_source_files_properties(store_repair_command.c PROPERTIES SKIP_PRECOMPILE_HEADERS ON) # it has a private name that the header has too

add_executable(chronos main.c)
target_link_libraries(chronos PRIVATE chronos_flags chronos_daemon)
set_target_properties(chronos PROPERTIES LINK_FLAGS "-pie")
add_dependencies(chronos chronos-plugin-host chronos-supervisor)
install(TARGETS chronos RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
