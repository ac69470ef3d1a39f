if(NOT TARGET abi_fixtures)
  add_subdirectory(${PROJECT_SOURCE_DIR}/tests/abi ${PROJECT_BINARY_DIR}/tests/abi)
endif()

# One leader and its nodes in one thread: real scheduler and state machine, simulated time and faults.
add_library(chronos_scheduler_sim STATIC EXCLUDE_FROM_ALL sim.c leader.c model.c rules.c allowed.c extras.c)
target_include_directories(chronos_scheduler_sim PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_compile_definitions(chronos_scheduler_sim PRIVATE ABI_FIXTURE_DIR="${ABI_FIXTURE_DIR}")
target_link_libraries(chronos_scheduler_sim PRIVATE chronos_flags
  PUBLIC chronos_scheduler chronos_state_check PkgConfig::CMOCKA)

function(scheduler_tests declaration)
  foreach(test ${ARGN})
    chronos_unit_test(scheduler_${test} "${declaration}" SOURCES test_${test}.c USES chronos_scheduler_sim chronos_state_faults)
    add_dependencies(test_scheduler_${test} abi_fixtures)
  endforeach()
endfunction()
scheduler_tests(tier=main job_table slots missed overlap runs placement all_nodes expiry leases edits reload faults clock backfills when
    turns offers detached)
scheduler_tests(tier=ci random)
scheduler_tests("tier=ci release" together)

foreach(test pauses zones)
  chronos_unit_test(scheduler_${test} tier=main SOURCES test_${test}.c ../state/fixture.c USES chronos_scheduler chronos_state_check chronos_state_faults)
  target_compile_definitions(test_scheduler_${test} PRIVATE PLUGIN_DIRECTORY="${CHRONOS_PLUGIN_OUTPUT_DIRECTORY}")
  add_dependencies(test_scheduler_${test} storage_lmdb storage_sqlite)
endforeach()

chronos_unit_test(scheduler_pause_table tier=main SOURCES test_pause_table.c USES chronos_scheduler chronos_state_faults)

chronos_unit_test(scheduler_deadlines tier=main SOURCES test_deadlines.c ../state/pipelines/pipeline.c ../state/fixture.c
  USES chronos_scheduler chronos_state_check chronos_state_faults)
target_compile_definitions(test_scheduler_deadlines PRIVATE PLUGIN_DIRECTORY="${CHRONOS_PLUGIN_OUTPUT_DIRECTORY}")
add_dependencies(test_scheduler_deadlines storage_lmdb storage_sqlite)

add_library(chronos_scheduler_fleet STATIC EXCLUDE_FROM_ALL fleet.c leader.c host_cases.c report_cases.c copy_cases.c ../state/fixture.c)
target_compile_definitions(chronos_scheduler_fleet PRIVATE PLUGIN_DIRECTORY="${CHRONOS_PLUGIN_OUTPUT_DIRECTORY}")
target_compile_options(chronos_scheduler_fleet PRIVATE -O0 $<$<NOT:$<CONFIG:Quick>>:-g1> -Wno-cpp) # as the tests themselves
target_link_libraries(chronos_scheduler_fleet PRIVATE chronos_flags
  PUBLIC chronos_scheduler chronos_state_check PkgConfig::CMOCKA)

function(scheduler_fleet_tests declaration)
  foreach(test ${ARGN})
    chronos_unit_test(scheduler_${test} "${declaration}" SOURCES test_${test}.c USES chronos_scheduler_fleet chronos_state_faults)
    add_dependencies(test_scheduler_${test} storage_lmdb storage_sqlite)
  endforeach()
endfunction()
scheduler_fleet_tests(tier=main long_leases approvals hosts reports host_health host_features copies)
scheduler_fleet_tests(tier=ci backlogs host_histories copy_histories)
scheduler_fleet_tests("tier=ci release" host_limits)
chronos_long_test(scheduler_copies "tier=long part=scale full" test_scheduler_copies) # 10,000 hosts
