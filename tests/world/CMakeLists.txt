# A node and its agents in one process, on simulated time. See README.md.
if(CHRONOS_SANITIZE)
  return() # sanitizers replace the same functions of libc
endif()
set(world ${PROJECT_BINARY_DIR}/world)
set(plugins ${world}/lib/chronos/plugins)

# A library of its own: its functions come before those of libc, also for libraries and plugins.
add_library(world_threads SHARED ../clock/threads.c)
target_include_directories(world_threads PUBLIC ../clock)
target_link_libraries(world_threads PRIVATE chronos_flags)
target_compile_options(world_threads PRIVATE -U_FORTIFY_SOURCE -fvisibility=default)

set(node_main ${PROJECT_SOURCE_DIR}/core/node/daemon/main.c)
set(agent_main ${PROJECT_SOURCE_DIR}/core/agent/main.c)
set_source_files_properties(${node_main} PROPERTIES COMPILE_OPTIONS "-Dmain=node_main;-Wno-missing-prototypes")
set_source_files_properties(${agent_main} PROPERTIES COMPILE_OPTIONS "-Dmain=agent_main;-Wno-missing-prototypes;-fvisibility=default")
# The agent is a library with its own copy of each module, as it is a program of its own.
add_library(world_agent SHARED agent_threads.c ${agent_main})
target_compile_definitions(world_agent PRIVATE WORLD_PLUGINS="${plugins}")
target_link_libraries(world_agent PRIVATE chronos_flags chronos_invariants chronos_agent)
target_link_options(world_agent PRIVATE -Wl,--wrap=uplink_dial -Wl,--wrap=supervisor_start -Wl,--wrap=setup_make
  -Wl,--wrap=keeper_main -Wl,--wrap=boot_id_read -Wl,--wrap=clock_wall_ms -Wl,--wrap=cgroup_homes_await_end)
set_source_files_properties(../agents/swarm.c PROPERTIES COMPILE_OPTIONS "-Dmain=swarm_main;-Wno-missing-prototypes")
add_executable(chronos-world main.c ../replay/tap.c ${node_main}
  ../agents/swarm.c ../agents/swarm_copies.c ../agents/swarm_host.c ../agents/swarm_lines.c)
target_link_libraries(chronos-world PRIVATE chronos_flags chronos_invariants world_threads world_agent chronos_daemon)
target_link_options(chronos-world PRIVATE -Wl,--wrap=clock_watch_open -Wl,--wrap=clock_watch_take -Wl,--wrap=state_apply
  -Wl,--wrap=supervisors_open)
set_target_properties(chronos-world PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${world}/bin)

set(shell ${PROJECT_SOURCE_DIR}/plugins/executor_shell)
file(GLOB shell_sources CONFIGURE_DEPENDS ${shell}/*.c ${shell}/common/*.c ${shell}/../run_cgroups/*.c)
list(FILTER shell_sources EXCLUDE REGEX "/(supervisor|guardian_reports|root_link|run_(cancel|finish|pipes|spawn))\\.c$")
add_library(world_shell MODULE shell_supervisor.c ${shell_sources} ${shell}/../run_outputs.c
            ${shell}/guardian/input_files.c ${shell}/guardian/command_file.c)
set_source_files_properties(shell_supervisor.c PROPERTIES INCLUDE_DIRECTORIES ${shell}
  COMPILE_DEFINITIONS WORLD_COMMANDS="${world}/commands")
target_link_libraries(world_shell PRIVATE chronos_flags chronos_sdk world_threads ${CMAKE_DL_LIBS})
target_link_options(world_shell PRIVATE -Wl,--version-script=${PROJECT_SOURCE_DIR}/sdk/cmake/plugin.map -Wl,-z,nodelete)
set_target_properties(world_shell PROPERTIES PREFIX "" OUTPUT_NAME executor_shell LIBRARY_OUTPUT_DIRECTORY ${plugins})

add_executable(world_wait command_wait.c)
target_link_libraries(world_wait PRIVATE chronos_flags)
set_target_properties(world_wait PROPERTIES OUTPUT_NAME sleep RUNTIME_OUTPUT_DIRECTORY ${world}/commands)
file(MAKE_DIRECTORY ${world}/commands)
file(CREATE_LINK sleep ${world}/commands/flock SYMBOLIC)

add_custom_target(world ALL COMMENT "Copying the plugins of the world"
  COMMAND cp -au $<TARGET_FILE:storage_lmdb> $<TARGET_FILE:storage_sqlite> $<TARGET_FILE:executor_http> $<TARGET_FILE:executor_smtp>
          $<TARGET_FILE:chronos-list-files> ${plugins})
add_dependencies(world chronos-world world_shell world_wait storage_lmdb storage_sqlite executor_http executor_smtp chronos-openapi
  chronosctl-stepped chronos-list-files)

function(chronos_world_test name file declaration)
  chronos_read_skips(${file} lmdb skips)
  chronos_test(world.${name} "${declaration} computes" MAY_SKIP ${skips} COMMAND ${Python3_EXECUTABLE} -B ${file} -v) # -v prints the reasons of skips
  set_tests_properties(world.${name} PROPERTIES TIMEOUT ${CHRONOS_HANGS_AFTER} PROCESSORS ${CHRONOS_COMPUTES}
    ENVIRONMENT CHRONOS_BUILD=${PROJECT_BINARY_DIR})
endfunction()
chronos_python_tests(test_*.py chronos_world_test)
# The main tests have only the first seeds of the two slowest laws.
foreach(law_and_seeds laws:1 work_law:8)
  string(REGEX MATCH "(.*):(.*)" _ ${law_and_seeds})
  chronos_test(world.${CMAKE_MATCH_1}.first_seeds "tier=main computes search=none"
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/test_${CMAKE_MATCH_1}.py -v)
  set_tests_properties(world.${CMAKE_MATCH_1}.first_seeds PROPERTIES TIMEOUT ${CHRONOS_HANGS_AFTER} PROCESSORS ${CHRONOS_COMPUTES} COST 100
    ENVIRONMENT "CHRONOS_BUILD=${PROJECT_BINARY_DIR};CHRONOS_TEST_SEED=1;CHRONOS_TEST_SEEDS=${CMAKE_MATCH_2}")
endforeach()
# The longest tests start early, so that no CPU is idle at the end.
set_tests_properties(world.laws world.work_law PROPERTIES COST 250)
