add_executable(chronos-swarm swarm.c swarm_copies.c swarm_host.c swarm_lines.c)
target_link_libraries(chronos-swarm PRIVATE chronos_flags chronos_stepped_clock chronos_agent_protocol chronos_attempt chronos_crontab)
set_target_properties(chronos-swarm PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
