if(NOT TARGET abi_fixtures)
  add_subdirectory(${PROJECT_SOURCE_DIR}/tests/abi ${PROJECT_BINARY_DIR}/tests/abi)
endif()

function(plugin_unit_test name declaration)
  chronos_unit_test(plugin_${name} "${declaration}" SOURCES test_${name}.c fixture.c USES chronos_plugin)
  target_compile_definitions(test_plugin_${name} PRIVATE ABI_FIXTURE_DIR="${ABI_FIXTURE_DIR}")
  add_dependencies(test_plugin_${name} abi_fixtures)
endfunction()

plugin_unit_test(load "tier=main part=threads")
plugin_unit_test(instance "tier=main part=threads")
plugin_unit_test(store "tier=main part=threads")
plugin_unit_test(extensions "tier=main container part=threads")
plugin_unit_test(released "tier=main part=threads")
string(REPLACE ";" " " releases "${ABI_RELEASES}")
target_compile_definitions(test_plugin_released PRIVATE ABI_RELEASES="${releases}")

if(TARGET chronos_program)
  chronos_unit_test(plugin_program "tier=main part=threads" SOURCES test_program.c USES chronos_program)
endif()

if(TARGET storage_lmdb AND TARGET storage_sqlite)
  chronos_unit_test(plugin_checksum tier=main SOURCES test_checksum.c fixture.c USES chronos_plugin)
  target_compile_definitions(test_plugin_checksum PRIVATE ABI_FIXTURE_DIR="${CHRONOS_PLUGIN_OUTPUT_DIRECTORY}")
  add_dependencies(test_plugin_checksum storage_lmdb storage_sqlite)
endif()

if(TARGET storage_lmdb)
  chronos_unit_test(plugin_lmdb "tier=main part=threads" SOURCES test_lmdb.c fixture.c USES chronos_plugin PkgConfig::LMDB)
  target_compile_definitions(test_plugin_lmdb PRIVATE ABI_FIXTURE_DIR="${CHRONOS_PLUGIN_OUTPUT_DIRECTORY}")
  add_dependencies(test_plugin_lmdb storage_lmdb)
endif()

# The storage template of the SDK, compiled with the project's warnings.
if(TARGET chronos_plugin_check)
  add_library(storage_journal MODULE ${PROJECT_SOURCE_DIR}/sdk/templates/storage/storage_journal.c)
  target_link_libraries(storage_journal PRIVATE chronos_flags chronos_sdk Threads::Threads)
  target_link_options(storage_journal PRIVATE -Wl,--version-script=${PROJECT_SOURCE_DIR}/sdk/cmake/plugin.map)
  set_target_properties(storage_journal PROPERTIES PREFIX "")
  # All but storage.random-cache: the template ignores is_cache, so that case would repeat storage.random-state.
  set(cases --include "^([^s]|storage[.]([^r]|r[^a]|random-[^c]))")
  if(CHRONOS_SANITIZE) # the others take minutes
    set(cases --include "leaks|cursors|sizes|isolation|random-log|kill-state|full-disk-state|checkpoint|flipped")
  endif()
  chronos_test(conformance.journal tier=ci COMMAND chronos_plugin_check ${CHRONOS_CHECK_ARGUMENTS} ${cases} $<TARGET_FILE:storage_journal>)
  set_tests_properties(conformance.journal PROPERTIES TIMEOUT ${CHRONOS_HANGS_AFTER} PROCESSORS ${CHRONOS_COMPUTES})
endif()
