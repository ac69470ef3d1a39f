if(NOT TARGET abi_fixtures)
  add_subdirectory(${PROJECT_SOURCE_DIR}/tests/abi ${PROJECT_BINARY_DIR}/tests/abi)
endif()

# Uses threads and real disks.
if(TARGET storage_lmdb AND TARGET storage_sqlite)
  add_library(chronos_cluster_fixture STATIC fixture.c)
  target_include_directories(chronos_cluster_fixture PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
  target_link_libraries(chronos_cluster_fixture PRIVATE chronos_flags PUBLIC chronos_cluster chronos_job_fixture)

  function(cluster_tests declaration)
    foreach(test ${ARGN})
      chronos_unit_test(cluster_${test} "${declaration}" SOURCES test_${test}.c USES chronos_cluster_fixture)
    endforeach()
  endfunction()
  cluster_tests("tier=main part=threads" store_check cluster space recovery)
  cluster_tests("tier=ci release part=threads" snapshots)
  chronos_unit_test(cluster_upgrade "tier=ci release" SOURCES test_upgrade.c released.c USES chronos_cluster_fixture)
  foreach(call fsync rename rmdir unlinkat) # the test can end its process there
    target_link_options(test_cluster_upgrade PRIVATE -Wl,--wrap=${call})
  endforeach()
  # The test can make writes of snapshot files fail as on a full disk.
  target_link_options(test_cluster_snapshots PRIVATE -Wl,--wrap=write)
endif()
