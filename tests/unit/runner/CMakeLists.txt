add_library(run_probe MODULE probe.c)
target_link_libraries(run_probe PRIVATE chronos_flags chronos_sdk Threads::Threads)
target_link_options(run_probe PRIVATE -Wl,--version-script=${PROJECT_SOURCE_DIR}/sdk/cmake/plugin.map)
set_target_properties(run_probe PROPERTIES PREFIX "" OUTPUT_NAME executor_probe
  LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests/plugins)

foreach(test capture expectation lost masker message params)
  chronos_unit_test(run_${test} "tier=main part=threads" SOURCES test_${test}.c USES chronos_runner)
endforeach()

chronos_unit_test(run_files "tier=main part=threads" SOURCES test_run_files.c USES chronos_supervisor)

# Uses a real cluster and a real store.
if(TARGET storage_lmdb)
  foreach(test attempts output cancel drain lease local crash crash_notes outbox reattach hosts)
    chronos_unit_test(run_${test} "tier=main part=threads" SOURCES test_${test}.c fixture.c USES chronos_runner)
    target_compile_definitions(test_run_${test} PRIVATE
      PLUGIN_DIRECTORY="${CHRONOS_PLUGIN_OUTPUT_DIRECTORY}" PROBE_DIRECTORY="${PROJECT_BINARY_DIR}/tests/plugins")
    add_dependencies(test_run_${test} storage_lmdb run_probe)
  endforeach()
  foreach(test attempts drain lease)
    target_link_libraries(test_run_${test} PRIVATE chronos_stepped_clock)
  endforeach()
  target_link_options(test_run_outbox PRIVATE -Wl,--wrap=cluster_propose)
endif()
chronos_long_test(run_masker "tier=long part=scale CHRONOS_TEST_OUTPUT_MIB=64" test_run_masker)
