# Parts of the API that need no node. tests/integration tests whole nodes.
include(tests.cmake)

foreach(path docs routes request/bearer request/origin_check request/pagination request/problem jobs/etag rounds/graph runs/csv)
  api_plain_test(api ${path} tier=main)
endforeach()
target_compile_definitions(test_api_docs PRIVATE DOCUMENTATION="${PROJECT_SOURCE_DIR}/docs")

if(TARGET executor_shell AND TARGET executor_http AND TARGET executor_smtp AND TARGET storage_lmdb AND TARGET storage_sqlite)
  api_plugin_test(api jobs/explain tier=main ../state/fixture.c)
  foreach(path growth request/alias request/refusals request/idempotency request/scope jobs/edit_answers jobs/edit_queue
      resources/resources resources/variables access/audit access/sessions access/tokens monitoring/events monitoring/overview openapi/openapi)
    api_world_test(api ${path} tier=main)
  endforeach()
  target_link_options(test_api_audit PRIVATE -Wl,--wrap=cluster_remove)
  target_link_options(test_api_growth PRIVATE -Wl,--wrap=synonym_find_misspelt -Wl,--wrap=store_get
    -Wl,--wrap=store_cursor_move -Wl,--wrap=http_body_take -Wl,--wrap=http_token_live)
  target_compile_definitions(test_api_openapi PRIVATE DOCUMENTATION="${PROJECT_SOURCE_DIR}/docs")
  target_link_options(test_api_openapi PRIVATE -Wl,--wrap=query_check -Wl,--wrap=fields_check_known -Wl,--wrap=fields_check_names)
  target_link_libraries(test_api_events PRIVATE chronos_stepped_clock)
  target_link_options(test_api_events PRIVATE -Wl,--wrap=http_stream_begin -Wl,--wrap=http_stream_send
    -Wl,--wrap=http_stream_unsent -Wl,--wrap=http_stream_end)

  # Not a test: measures GET /attention and GET /timeline.
  add_executable(api_bench_overview EXCLUDE_FROM_ALL monitoring/bench_overview.c world.c support.c ../state/fixture.c)
  get_target_property(options test_api_overview LINK_OPTIONS)
  target_link_options(api_bench_overview PRIVATE ${options})
  target_link_libraries(api_bench_overview PRIVATE chronos_flags chronos_api chronos_state_check PkgConfig::CMOCKA)
  target_compile_definitions(api_bench_overview PRIVATE PLUGIN_DIRECTORY="${CHRONOS_PLUGIN_OUTPUT_DIRECTORY}")
endif()
