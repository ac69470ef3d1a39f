# A library with everything except main, so that tests can link it.
chronos_module(agent EXCEPT main.c USES chronos_base chronos_yaml chronos_plugin chronos_isolation)
foreach(module link execute)
  if(TARGET chronos_${module})
    target_link_libraries(chronos_agent PUBLIC chronos_${module})
  endif()
endforeach()

# `chronos agent ...` executes this program.
add_executable(chronos-agent main.c)
target_link_libraries(chronos-agent PRIVATE chronos_flags chronos_agent)
target_link_options(chronos-agent PRIVATE -pie -Wl,--as-needed)
set_target_properties(chronos-agent PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/lib/chronos)
add_dependencies(chronos-agent chronos-plugin-host)
install(TARGETS chronos-agent RUNTIME DESTINATION lib/chronos)
