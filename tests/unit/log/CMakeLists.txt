if(NOT TARGET abi_fixtures)
  add_subdirectory(${PROJECT_SOURCE_DIR}/tests/abi ${PROJECT_BINARY_DIR}/tests/abi)
endif()

# Real disks, faults from a backend that the test wraps.
if(TARGET storage_lmdb AND TARGET storage_sqlite)
  add_library(chronos_store_fixture STATIC stores.c)
  target_include_directories(chronos_store_fixture PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
  target_compile_definitions(chronos_store_fixture PRIVATE
    PLUGIN_DIRECTORY="${CHRONOS_PLUGIN_OUTPUT_DIRECTORY}" ABI_FIXTURE_DIR="${ABI_FIXTURE_DIR}")
  target_link_libraries(chronos_store_fixture PRIVATE chronos_flags PUBLIC chronos_plugin PkgConfig::CMOCKA)
  target_link_options(chronos_store_fixture INTERFACE -Wl,--wrap=pwritev)
  add_dependencies(chronos_store_fixture abi_fixtures storage_lmdb storage_sqlite)

  function(log_tests declaration)
    foreach(test ${ARGN})
      chronos_unit_test(log_${test} "${declaration}" SOURCES test_${test}.c USES chronos_log chronos_store_fixture)
    endforeach()
  endfunction()
  log_tests(tier=main record install batch)
  log_tests(tier=ci store)
  target_link_options(test_log_store PRIVATE -Wl,--wrap=fdatasync)
endif()
