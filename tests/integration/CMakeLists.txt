# Tests of the real daemon from a client's view; the environment selects the storage backend.

# The gate runs a test that depends on the backend on SQLite in the release build, and on LMDB with sanitizers. It runs the others (`once`) in the
# release build, or with `sanitized` in the sanitized one. Tests that may take longest start first; none counts as hanging before
# CHRONOS_HANGS_AFTER.
function(chronos_integration_test name file declaration)
  separate_arguments(words UNIX_COMMAND "${declaration}")
  if("release" IN_LIST words AND CHRONOS_SANITIZE)
    return()
  endif()
  set(timeout 300)
  if(declaration MATCHES "timeout=([0-9]+)")
    set(timeout ${CMAKE_MATCH_1})
  endif()
  set(hangs_after ${CHRONOS_HANGS_AFTER})
  if(timeout GREATER hangs_after)
    set(hangs_after ${timeout})
  endif()
  set(backends lmdb sqlite)
  if("once" IN_LIST words OR CHRONOS_SANITIZE) # sanitized builds test the other backend with unit.state_* and conformance.*
    set(backends lmdb)
  endif()
  foreach(backend ${backends})
    chronos_test_is_chosen(integration.${name}.${backend} "${declaration}" is_chosen)
    if(NOT is_chosen)
      continue()
    endif()
    set(labels "${declaration}")
    if(backend STREQUAL lmdb AND NOT "release" IN_LIST words AND NOT "once" IN_LIST words)
      string(APPEND labels " sanitized")
    endif()
    chronos_read_skips(${file} ${backend} skips)
    chronos_test(integration.${name}.${backend} "${labels}" MAY_SKIP ${skips}
      COMMAND ${Python3_EXECUTABLE} -B ${file} -v) # -v prints the reasons of skips
    set(deadline_s 30)
    if(CHRONOS_SANITIZE) # several times slower
      set(deadline_s 90)
    endif()
    set_tests_properties(integration.${name}.${backend} PROPERTIES TIMEOUT ${hangs_after} COST ${timeout}
      ENVIRONMENT "CHRONOS_BUILD=${PROJECT_BINARY_DIR};CHRONOS_TEST_BACKEND=${backend};CHRONOS_TEST_DEADLINE=${deadline_s}")
    if("builds" IN_LIST words)
      set_tests_properties(integration.${name}.${backend} PROPERTIES PROCESSORS 8)
    elseif(CHRONOS_SANITIZE)
      set_tests_properties(integration.${name}.${backend} PROPERTIES PROCESSORS 2)
    endif()
  endforeach()
endfunction()

file(GLOB subjects CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *)
list(REMOVE_ITEM subjects CMakeLists.txt faults)
foreach(subject ${subjects})
  chronos_python_tests(${subject}/*.py chronos_integration_test)
endforeach()

# What the tests of this folder run.
add_custom_target(programs)
add_dependencies(programs chronos chronosctl chronos-agent chronos_plugin_check chronos-openapi chronos-swarm chronos-write-snapshot stepped
  abi_fixtures)

# Writes the input of test_store_check.py.
add_executable(chronos-write-snapshot storage/write_snapshot.c)
target_link_libraries(chronos-write-snapshot PRIVATE chronos_flags chronos_state)
set_target_properties(chronos-write-snapshot PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)

# test_adoption.py preloads the first into agents and test_plan_failover.py into nodes; replace_cron.py the second into cron.
if(NOT CHRONOS_SANITIZE)
  foreach(name kill_at_step stepped_cron)
    add_library(${name} MODULE cron/${name}.c)
    target_link_libraries(${name} PRIVATE chronos_flags ${CMAKE_DL_LIBS})
    set_target_properties(${name} PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
  endforeach()
endif()

if(NOT CHRONOS_ONLY_TESTS)
  add_subdirectory(faults)
endif()
