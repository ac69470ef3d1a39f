# Each test is added with a declaration, such as "tier=ci sanitized". Its words become the labels by which tests/run.sh selects tests.
# tests/README.md explains the words, and the test lint.tiers checks them.

# `ctest -j` counts tests that wait; a test that computes takes this many places. tests/run.sh has 3 to 6 for each processor.
set(CHRONOS_COMPUTES 3)
# After so many seconds such a test counts as hanging. On a single processor it gets a tenth of the time, beside the other suites.
set(CHRONOS_HANGS_AFTER 900)
# For chronos-plugin-check as a test: the same cases each time, and limits that only a call that hangs reaches.
set(CHRONOS_CHECK_ARGUMENTS --seed 1 --timeout-factor 20)
set(CHRONOS_ONLY_TESTS "" CACHE STRING "Regular expression: build and run only the tests whose name or declaration matches; empty: all")

# Sets `result` to whether CHRONOS_ONLY_TESTS selects the test.
function(chronos_test_is_chosen name declaration result)
  set(${result} ON PARENT_SCOPE)
  if(CHRONOS_ONLY_TESTS AND NOT name MATCHES "${CHRONOS_ONLY_TESTS}" AND NOT declaration MATCHES "${CHRONOS_ONLY_TESTS}")
    set(${result} OFF PARENT_SCOPE)
  endif()
endfunction()

# chronos_test(<name> <declaration> [MAY_SKIP <reason>...] COMMAND <word>...)
# MAY_SKIP has the skips that CI accepts: the reason that unittest prints, or the name of a cmocka case. Write a comma for a semicolon.
function(chronos_test name declaration)
  cmake_parse_arguments(PARSE_ARGV 2 arg "" "" "MAY_SKIP;COMMAND")
  separate_arguments(labels UNIX_COMMAND "${declaration}")
  list(TRANSFORM arg_MAY_SKIP PREPEND skip=)

  set(configurations "")
  if("tier=long" IN_LIST labels) # only `ctest -C long` runs it
    set(configurations CONFIGURATIONS long)
  endif()
  add_test(NAME ${name} COMMAND ${arg_COMMAND} ${configurations})
  set_property(TEST ${name} PROPERTY LABELS ${labels} ${arg_MAY_SKIP})
endfunction()

# chronos_unit_test(<name> <declaration> SOURCES <file>... USES <library>... [ARGUMENTS <argument>...])
function(chronos_unit_test name declaration)
  cmake_parse_arguments(arg "" "" "SOURCES;USES;ARGUMENTS" ${ARGN})
  if(NOT declaration MATCHES "tier=")
    message(FATAL_ERROR "unit.${name} has no tier: write chronos_unit_test(${name} tier=main SOURCES ...)")
  endif()
  add_executable(test_${name} ${arg_SOURCES})
  target_link_libraries(test_${name} PRIVATE chronos_flags chronos_invariants ${arg_USES} PkgConfig::CMOCKA)
  # The sources of the test compile in a third of the time. -Wno-cpp: _FORTIFY_SOURCE has no effect then, and says so.
  target_compile_options(test_${name} PRIVATE -O0 $<$<NOT:$<CONFIG:Quick>>:-g1> -Wno-cpp)
  set_target_properties(test_${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
  chronos_test_is_chosen(unit.${name} "${declaration}" is_chosen)
  if(NOT is_chosen)
    set_target_properties(test_${name} PROPERTIES EXCLUDE_FROM_ALL ON)
    return()
  endif()

  if(NOT declaration MATCHES " release") # the gate runs it with sanitizers, too
    string(APPEND declaration " sanitized")
  endif()
  chronos_test(unit.${name} "${declaration} computes" COMMAND test_${name} ${arg_ARGUMENTS})
  set_tests_properties(unit.${name} PROPERTIES TIMEOUT ${CHRONOS_HANGS_AFTER} PROCESSORS ${CHRONOS_COMPUTES})
endfunction()

# chronos_long_test(<name> <declaration> <word of the command>...)
# Adds long.PART.NAME, a command that only its part of `tests/run.sh long` runs, in the root of the checkout.
function(chronos_long_test name declaration)
  if(CHRONOS_SANITIZE)
    return()
  endif()
  string(REGEX MATCH "part=([a-z0-9_]+)" _ "${declaration}")
  set(name long.${CMAKE_MATCH_1}.${name})
  while(TEST ${name}) # the same file, with other settings
    string(APPEND name _again)
  endwhile()

  separate_arguments(words UNIX_COMMAND "${declaration}")
  set(environment ${words})
  list(FILTER environment INCLUDE REGEX "^[A-Z_]+=")
  if("full" IN_LIST words)
    list(PREPEND environment CHRONOS_TEST_SCALE=full CHRONOS_TEST_DEADLINE=120)
  elseif("peers" IN_LIST words)
    list(PREPEND environment CHRONOS_TEST_DEADLINE=240)
  endif()

  chronos_test(${name} "${declaration}" COMMAND ${ARGN})
  set_tests_properties(${name} PROPERTIES WORKING_DIRECTORY ${PROJECT_SOURCE_DIR} ENVIRONMENT "${environment}" SKIP_RETURN_CODE 77 TIMEOUT 7200)
  if(NOT "parallel" IN_LIST words)
    set_tests_properties(${name} PROPERTIES RUN_SERIAL ON)
  endif()
endfunction()

# chronos_python_tests(<pattern of files> [<function>])
# Adds a test for each line "# ctest: DECLARATION [-- ARGUMENT...]" of these files. The first line of a file test_NAME.py goes to
# `function(NAME file declaration)`, if there is one. A line with by=SCRIPT adds nothing, because that script starts the file.
function(chronos_python_tests pattern)
  file(GLOB files CONFIGURE_DEPENDS ${pattern})
  foreach(file ${files})
    get_filename_component(stem ${file} NAME_WE)
    string(REGEX REPLACE "^test_" "" name ${stem})
    file(STRINGS ${file} lines REGEX "^# ctest: ")
    list(TRANSFORM lines REPLACE "^# ctest: " "")
    list(FILTER lines EXCLUDE REGEX " by=")
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})

    if(lines AND ARGN AND stem MATCHES "^test_")
      list(POP_FRONT lines declaration)
      cmake_language(CALL ${ARGN} ${name} ${file} "${declaration}")
    endif()
    foreach(line ${lines})
      string(REGEX REPLACE " -- .*" "" declaration "${line}")
      string(REGEX MATCH " -- .*" arguments "${line}")
      separate_arguments(arguments UNIX_COMMAND "${arguments}")
      list(REMOVE_ITEM arguments --)
      chronos_long_test(${name} "${declaration}" ${Python3_EXECUTABLE} -B ${file} ${arguments})
    endforeach()
  endforeach()
endfunction()

# Sets `result` to the reasons in the lines "# may skip: REASON" and "# may skip with BACKEND: REASON" of a Python file.
function(chronos_read_skips file backend result)
  set(start "^# may skip( with ${backend})?: ")
  file(STRINGS ${file} reasons REGEX ${start})
  list(TRANSFORM reasons REPLACE ${start} "")
  set(${result} "${reasons}" PARENT_SCOPE)
endfunction()
