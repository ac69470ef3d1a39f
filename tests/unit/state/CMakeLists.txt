chronos_unit_test(state_record tier=main SOURCES rows/test_record.c USES chronos_state)
chronos_unit_test(state_values tier=main SOURCES rows/test_values.c USES chronos_state)
chronos_unit_test(state_result_words tier=main SOURCES test_result_words.c USES chronos_state)
chronos_unit_test(state_command tier=main SOURCES test_command.c USES chronos_state)
chronos_unit_test(state_old_agent tier=main SOURCES test_old_agent.c USES chronos_state)
chronos_unit_test(state_unusual_judge tier=main SOURCES test_unusual_judge.c USES chronos_state m)
chronos_unit_test(state_item_memory tier=main SOURCES test_item_memory.c USES chronos_values)

# Checks of a whole state, for all tests that have one.
add_library(chronos_state_check STATIC state_check.c rounds_check.c copies_check.c)
target_include_directories(chronos_state_check PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(chronos_state_check PRIVATE chronos_flags PUBLIC chronos_state)

# Faults in each entry that a test applies (faults.h).
add_library(chronos_state_faults OBJECT faults.c)
target_link_libraries(chronos_state_faults PRIVATE chronos_flags PUBLIC chronos_state)
foreach(function state_apply state_check state_changes_add malloc calloc realloc buffer_clear map_init
    store_get store_put store_delete store_delete_range store_cursor_open store_cursor_move store_commit)
  target_link_options(chronos_state_faults INTERFACE -Wl,--wrap=${function})
endforeach()

# Tests of the state machine run on both real backends.
if(TARGET storage_lmdb AND TARGET storage_sqlite)
  function(state_tests declaration)
    foreach(path ${ARGN})
      get_filename_component(test ${path} NAME)
      string(REGEX REPLACE "${test}$" "test_${test}.c" source ${path})
      chronos_unit_test(state_${test} "${declaration}" SOURCES ${source} fixture.c USES chronos_state_faults chronos_state_check)
      target_compile_definitions(test_state_${test} PRIVATE PLUGIN_DIRECTORY="${CHRONOS_PLUGIN_OUTPUT_DIRECTORY}")
      add_dependencies(test_state_${test} storage_lmdb storage_sqlite)
    endforeach()
  endfunction()
  state_tests(tier=main tables check packing rows/lifetimes apply/jobs apply/decide apply/runs apply/report apply/restore apply/sweep
      apply/idempotency apply/level2 apply/rewind apply/approval apply/rules apply/follow apply/audit apply/strikes apply/kept
      apply/pause_limits apply/inventory apply/calls apply/deploy apply/trends apply/unusual apply/warnings)
  state_tests(tier=main apply/programs)
  state_tests("tier=main part=threads" store)
  state_tests(tier=ci random)
  state_tests("tier=ci release" snapshot/snapshot apply/counts apply/selection)
  chronos_unit_test(state_pipelines tier=ci SOURCES pipelines/test_pipelines.c pipelines/test_resumes.c pipelines/pipeline.c fixture.c
    USES chronos_state_faults chronos_state_check)
  target_compile_definitions(test_state_pipelines PRIVATE PLUGIN_DIRECTORY="${CHRONOS_PLUGIN_OUTPUT_DIRECTORY}")
  add_dependencies(test_state_pipelines storage_lmdb storage_sqlite)
  # In this history the loss of a node quarantines a notifier that has several open runs.
  if(TEST unit.state_random)
    chronos_test(unit.state_random.quarantine "tier=ci sanitized computes search=none" COMMAND test_state_random)
    set_tests_properties(unit.state_random.quarantine PROPERTIES ENVIRONMENT "CHRONOS_TEST_SEED=1798268079;CHRONOS_TEST_SEEDS=2")
  endif()
  # The linker sends the steps of writing a snapshot through the test, which lets each one fail.
  target_link_options(test_state_snapshot PRIVATE -Wl,--wrap=write -Wl,--wrap=fsync -Wl,--wrap=rename)
endif()
chronos_unit_test(state_shares tier=main SOURCES test_shares.c USES chronos_state)
