# For the tests of api, job and index. `path` is FOLDER/NAME or NAME: test_NAME.c there becomes the test unit.MODULE_NAME.
include_guard(GLOBAL)

function(api_plain_test module path declaration)
  get_filename_component(test ${path} NAME)
  string(REGEX REPLACE "${test}$" "test_${test}.c" source ${path})
  chronos_unit_test(${module}_${test} "${declaration}" SOURCES ${source} ${ARGN} USES chronos_api chronos_state_check)
  set(target test_${module}_${test} PARENT_SCOPE)
endfunction()

# With the schemas of the real executors.
function(api_plugin_test module path declaration)
  api_plain_test(${module} ${path} "${declaration}" ../api/support.c ${ARGN})
  target_compile_definitions(${target} PRIVATE PLUGIN_DIRECTORY="${CHRONOS_PLUGIN_OUTPUT_DIRECTORY}")
  add_dependencies(${target} executor_shell executor_http executor_smtp storage_lmdb storage_sqlite)
  set(target ${target} PARENT_SCOPE)
endfunction()

# With a real state; the linker replaces the calls to the cluster by functions of world.c.
function(api_world_test module path declaration)
  api_plugin_test(${module} ${path} "${declaration}" ../api/world.c ../state/fixture.c)
  target_link_options(${target} PRIVATE -Wl,--wrap=cluster_state -Wl,--wrap=cluster_state_ref
    -Wl,--wrap=cluster_state_unref -Wl,--wrap=cluster_node_id -Wl,--wrap=cluster_status_get
    -Wl,--wrap=cluster_propose -Wl,--wrap=cluster_read_index -Wl,--wrap=http_respond -Wl,--wrap=runner_validates_quickly
    -Wl,--wrap=runner_validate -Wl,--wrap=cluster_wall_ms -Wl,--wrap=cluster_awaits_admission
    -Wl,--wrap=clock_monotonic_ns -Wl,--wrap=cluster_twin -Wl,--wrap=cluster_tls_expires_s
    -Wl,--wrap=cluster_feature_level -Wl,--wrap=cluster_warnings_write)
endfunction()
