include(../api/tests.cmake)

if(TARGET chronos_api AND TARGET executor_shell AND TARGET executor_http AND TARGET executor_smtp AND TARGET storage_lmdb AND TARGET storage_sqlite)
  api_plain_test(index search_blocks tier=main)
  api_world_test(index last_runs "tier=ci release")
  api_world_test(index job_metrics tier=main)
  target_link_options(test_index_job_metrics PRIVATE -Wl,--wrap=rows_decode_sized,--wrap=state_get_spec)
endif()
