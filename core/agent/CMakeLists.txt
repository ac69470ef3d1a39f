# A library with everything except main, so that tests can link it.
chronos_module(agent EXCEPT main.c USES chronos_base chronos_crontab chronos_sandbox chronos_schedule chronos_yaml chronos_plugin chronos_isolation chronos_agent_protocol chronos_attempt
  chronos_supervisor chronos_as_cron chronos_program)
target_link_libraries(chronos_agent PRIVATE chronos_run_cgroups)
if(IS_ABSOLUTE "${CMAKE_INSTALL_SYSCONFDIR}") # otherwise paths.c finds it from the program
  set_source_files_properties(paths.c PROPERTIES COMPILE_DEFINITIONS "CHRONOS_SYSCONFDIR=\"${CMAKE_INSTALL_SYSCONFDIR}\"")
endif()

# `chronos agent ...` executes this program.
add_executable(chronos-agent main.c)
target_link_libraries(chronos-agent PRIVATE chronos_flags chronos_agent)
target_link_options(chronos-agent PRIVATE -pie -Wl,--as-needed)
set_target_properties(chronos-agent PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/lib/chronos)
add_dependencies(chronos-agent chronos-plugin-host)
install(TARGETS chronos-agent RUNTIME DESTINATION libexec/chronos)
