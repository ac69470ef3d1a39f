foreach(test folder command)
  chronos_unit_test(backup_${test} tier=main SOURCES test_${test}.c USES chronos_backup)
endforeach()

if(TARGET storage_lmdb AND TARGET storage_sqlite)
  chronos_unit_test(backup_job tier=main SOURCES test_job.c ../state/fixture.c USES chronos_backup chronos_state_check)
  target_compile_definitions(test_backup_job PRIVATE PLUGIN_DIRECTORY="${CHRONOS_PLUGIN_OUTPUT_DIRECTORY}")
  add_dependencies(test_backup_job storage_lmdb storage_sqlite)
  target_link_options(test_backup_job PRIVATE -Wl,--wrap=cluster_state -Wl,--wrap=cluster_node_id
    -Wl,--wrap=cluster_feature_level)
endif()
