# The clock that tests step (stepped.h). The linker takes these objects, and so never pulls the two of chronos_base.
add_library(chronos_stepped_clock OBJECT stepped_clock.c stepped_timer.c)
target_include_directories(chronos_stepped_clock PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(chronos_stepped_clock PRIVATE chronos_flags PUBLIC chronos_base PkgConfig::UV)

if(NOT "daemon" IN_LIST modules)
  return()
endif()

# stepped/ of the build has the same layout as the build itself, with each program linked to that clock.
set(stepped ${PROJECT_BINARY_DIR}/stepped)
function(stepped_program name folder library)
  list(TRANSFORM ARGN PREPEND ${PROJECT_SOURCE_DIR}/core/)
  add_executable(${name}-stepped ${ARGN})
  target_link_libraries(${name}-stepped PRIVATE chronos_flags chronos_invariants chronos_stepped_clock ${library})
  set_target_properties(${name}-stepped PROPERTIES OUTPUT_NAME ${name} RUNTIME_OUTPUT_DIRECTORY ${stepped}/${folder})
endfunction()
stepped_program(chronos bin chronos_daemon node/daemon/main.c)
stepped_program(chronosctl bin chronos_ctl ctl/main.c)
stepped_program(chronos-agent lib/chronos chronos_agent agent/main.c)
stepped_program(chronos-plugin-host lib/chronos chronos_isolation exec/isolation/process_main.c exec/isolation/process_calls.c exec/isolation/process_messages.c)
stepped_program(chronos-supervisor lib/chronos chronos_supervisor exec/supervisor/program/main.c)
# Copies, because the loader of plugins follows no symbolic link.
file(MAKE_DIRECTORY ${stepped}/lib/chronos)
add_custom_target(stepped ALL COMMAND cp -au ${CHRONOS_PLUGIN_OUTPUT_DIRECTORY} ${stepped}/lib/chronos/ COMMENT "Copying the plugins for the stepped programs")
add_dependencies(stepped chronos-stepped chronosctl-stepped chronos-agent-stepped chronos-plugin-host-stepped chronos-supervisor-stepped
  ${CHRONOS_PLUGINS})
if(TARGET chronos-docker-jobs)
  set(container ../plugins/executor_container)
  stepped_program(chronos-docker-jobs lib/chronos container_labels ${container}/labels/main.c ${container}/engine.c ${container}/own_container.c)
  target_link_libraries(chronos-docker-jobs-stepped PRIVATE chronos_sdk PkgConfig::CURL)
  add_dependencies(stepped chronos-docker-jobs-stepped)
endif()
