# chronos_module(<name> [EXCEPT <file>...] [GENERATED <file>...] [PRECOMPILE <header>] [USES <module or library>...])
# One static library of all C files in and below the folder, without those of other modules there.
# USES names the modules that it may include (core/README.md).
# PRECOMPILE names a large header that most files of the module include.
function(chronos_module name)
  cmake_parse_arguments(arg "" "PRECOMPILE" "EXCEPT;GENERATED;USES" ${ARGN})
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.c)
  list(REMOVE_ITEM sources ${arg_EXCEPT} "")
  file(GLOB inner_modules RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} */CMakeLists.txt)
  foreach(inner ${inner_modules})
    get_filename_component(inner ${inner} DIRECTORY)
    list(FILTER sources EXCLUDE REGEX "^${inner}/")
  endforeach()
  add_library(chronos_${name} STATIC ${sources} ${arg_GENERATED})
  target_include_directories(chronos_${name} PUBLIC ${PROJECT_SOURCE_DIR}/core)
  target_link_libraries(chronos_${name} PRIVATE chronos_flags PUBLIC ${arg_USES})
  # The tests spend little time in these large modules, which compile much faster without optimisation.
  if((CHRONOS_SANITIZE OR CMAKE_BUILD_TYPE STREQUAL "Quick")
      AND name MATCHES "^(agent|api|backup|config|crontab|ctl|job|membership|model|oidc|trust|views)$")
    target_compile_options(chronos_${name} PRIVATE -O0 -Wno-cpp) # _FORTIFY_SOURCE has no effect then, and says so
  endif()

  # A node spends little time in these modules. Unlike -O0, -Og keeps _FORTIFY_SOURCE.
  if(CHRONOS_FAST_BUILD AND name MATCHES "^(agent|backup|config|crontab|ctl|membership|oidc|trust)$")
    target_compile_options(chronos_${name} PRIVATE -Og)
  endif()

  # Only in quick builds with gcc. Published packages do not depend on it, and the gate's build with clang finds missing includes.
  if(arg_PRECOMPILE AND CMAKE_C_COMPILER_ID STREQUAL "GNU" AND (CHRONOS_FAST_BUILD OR CMAKE_BUILD_TYPE MATCHES "^(Quick|Debug)$"))
    target_precompile_headers(chronos_${name} PRIVATE <${arg_PRECOMPILE}>) # no absolute path, so that checkouts share ccache's results
  endif()
endfunction()

# chronos_plugin(<name> SOURCES <file>... [USES <library>...])
# A bundled plugin, built exactly as chronos_add_plugin() of the SDK builds any other: it sees only sdk/.
function(chronos_plugin name)
  cmake_parse_arguments(arg "" "" "SOURCES;USES" ${ARGN})
  add_library(${name} MODULE ${arg_SOURCES})
  target_link_libraries(${name} PRIVATE chronos_flags chronos_sdk ${arg_USES})
  target_link_options(${name} PRIVATE -Wl,--version-script=${PROJECT_SOURCE_DIR}/sdk/cmake/plugin.map -Wl,-z,nodelete)
  if(NOT CHRONOS_SANITIZE)
    target_link_options(${name} PRIVATE -Wl,-z,defs)
  endif()
  set_target_properties(${name} PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY ${CHRONOS_PLUGIN_OUTPUT_DIRECTORY})
  install(TARGETS ${name} LIBRARY DESTINATION lib/chronos/plugins)
endfunction()

# `ctest -j` counts tests that wait; a test that computes takes this many places. tests/run.sh has 3 to 6 for each processor.
set(CHRONOS_COMPUTES 3)
# After so many seconds such a test counts as hanging. On a single processor it gets a tenth of the time, beside the other suites.
set(CHRONOS_HANGS_AFTER 900)
# For chronos-plugin-check as a test: the same cases each time, and limits that only a call that hangs reaches.
set(CHRONOS_CHECK_ARGUMENTS --seed 1 --timeout-factor 20)
set(CHRONOS_ONLY_TESTS "" CACHE STRING "Regular expression: build and run only the tests with these names; empty: all")

# Sets `result` to whether CHRONOS_ONLY_TESTS selects the test.
function(chronos_test_is_chosen name result)
  set(${result} ON PARENT_SCOPE)
  if(CHRONOS_ONLY_TESTS AND NOT name MATCHES "${CHRONOS_ONLY_TESTS}")
    set(${result} OFF PARENT_SCOPE)
  endif()
endfunction()

# The gate runs these unit tests without sanitizers only: the first two measure memory, and sanitizers make the others slow.
set(chronos_release_unit_tests http_limits https_limits cluster_upgrade cluster_snapshots snapshot_rebuild state_snapshot
  state_selection state_counts index_last_runs scheduler_host_limits scheduler_together https_table job_links)

# chronos_unit_test(<name> SOURCES <file>... USES <library>... [ARGUMENTS <argument>...])
function(chronos_unit_test name)
  cmake_parse_arguments(arg "" "" "SOURCES;USES;ARGUMENTS" ${ARGN})
  add_executable(test_${name} ${arg_SOURCES})
  target_link_libraries(test_${name} PRIVATE chronos_flags chronos_invariants ${arg_USES} PkgConfig::CMOCKA)
  # The sources of the test compile in a third of the time. -Wno-cpp: _FORTIFY_SOURCE has no effect then, and says so.
  target_compile_options(test_${name} PRIVATE -O0 -g1 -Wno-cpp)
  set_target_properties(test_${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
  chronos_test_is_chosen(unit.${name} is_chosen)
  if(NOT is_chosen)
    set_target_properties(test_${name} PROPERTIES EXCLUDE_FROM_ALL ON)
    return()
  endif()
  add_test(NAME unit.${name} COMMAND test_${name} ${arg_ARGUMENTS})
  set_tests_properties(unit.${name} PROPERTIES TIMEOUT ${CHRONOS_HANGS_AFTER} PROCESSORS ${CHRONOS_COMPUTES})
  if(NOT name IN_LIST chronos_release_unit_tests) # the gate runs it with sanitizers, too
    set_tests_properties(unit.${name} PROPERTIES LABELS sanitized)
  endif()
endfunction()

# chronos_gather(<target> <folder>): the target depends on what a plain build makes in and below the folder so far.
function(chronos_gather target folder)
  get_directory_property(parts DIRECTORY ${folder} BUILDSYSTEM_TARGETS)
  foreach(part ${parts})
    get_target_property(is_excluded ${part} EXCLUDE_FROM_ALL)
    if(NOT is_excluded)
      add_dependencies(${target} ${part})
    endif()
  endforeach()
  get_directory_property(folders DIRECTORY ${folder} SUBDIRECTORIES)
  foreach(inner ${folders})
    chronos_gather(${target} ${inner})
  endforeach()
endfunction()
