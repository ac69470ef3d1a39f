# Plugins for tests: two good ones and many that the loader must refuse. A test that needs them says
#   if(NOT TARGET abi_fixtures)
#     add_subdirectory(${PROJECT_SOURCE_DIR}/tests/abi ${PROJECT_BINARY_DIR}/tests/abi)
#   endif()
# and uses $<TARGET_FILE:abi_executor_noop> or the folder ABI_FIXTURE_DIR.
set(ABI_FIXTURE_DIR ${PROJECT_BINARY_DIR}/tests/abi/plugins CACHE INTERNAL "Where the plugins for tests are built")
add_custom_target(abi_fixtures)

function(abi_plugin name)
  add_library(abi_${name} MODULE ${name}.c)
  target_link_libraries(abi_${name} PRIVATE chronos_flags chronos_sdk Threads::Threads)
  target_link_options(abi_${name} PRIVATE -Wl,--version-script=${PROJECT_SOURCE_DIR}/sdk/cmake/plugin.map)
  set_target_properties(abi_${name} PROPERTIES PREFIX "" OUTPUT_NAME ${name}
    LIBRARY_OUTPUT_DIRECTORY ${ABI_FIXTURE_DIR})
  add_dependencies(abi_fixtures abi_${name})
endfunction()

foreach(name executor_noop executor_careless executor_crash executor_detached executor_slow_check executor_threadless storage_memory good_executor
    executor_queue_1 executor_queue_2 bad_byte_order bad_component_size bad_create bad_descriptor bad_duplicate bad_empty bad_entry bad_feature
    bad_host_minor bad_id bad_id_reserved bad_id_taken bad_kind bad_kind_reserved bad_magic bad_major bad_name bad_ops bad_ops_reserved
    bad_ops_size bad_option bad_option_stride bad_plugin_size bad_reserved bad_provisional bad_shorthand
    bad_shorthand_taken bad_slot bad_storage_slot bad_undefined)
  abi_plugin(${name})
endforeach()

# Plugins of released versions, each built with the headers of its release: vX.Y.Z/executor.c, and storage_memory.c.
file(GLOB releases RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS v*)
set(ABI_RELEASES ${releases} CACHE INTERNAL "Releases whose headers are kept")
foreach(release ${releases})
  set(executor_source ${release}/executor.c)
  set(storage_source storage_memory.c)
  foreach(kind executor storage)
    set(target abi_${release}_${kind})
    add_library(${target} MODULE ${${kind}_source})
    target_include_directories(${target} PRIVATE ${release})
    target_link_libraries(${target} PRIVATE chronos_flags Threads::Threads)
    target_link_options(${target} PRIVATE -Wl,--version-script=${PROJECT_SOURCE_DIR}/sdk/cmake/plugin.map)
    set_target_properties(${target} PROPERTIES PREFIX "" OUTPUT_NAME ${release}_${kind}
      LIBRARY_OUTPUT_DIRECTORY ${ABI_FIXTURE_DIR})
    add_dependencies(abi_fixtures ${target})
  endforeach()
endforeach()

add_library(abi_layout OBJECT layout.c)
target_link_libraries(abi_layout PRIVATE chronos_flags chronos_sdk)
add_dependencies(abi_fixtures abi_layout)

if(TARGET chronos_plugin_check AND NOT CHRONOS_SANITIZE) # the simulators use it with sanitizers
  chronos_test(conformance.memory tier=ci COMMAND chronos_plugin_check ${CHRONOS_CHECK_ARGUMENTS} --strict $<TARGET_FILE:abi_storage_memory>)
  set_tests_properties(conformance.memory PROPERTIES TIMEOUT ${CHRONOS_HANGS_AFTER} PROCESSORS ${CHRONOS_COMPUTES})
  chronos_test(conformance.two_entries tier=ci COMMAND chronos_plugin_check ${CHRONOS_CHECK_ARGUMENTS} --cases file.exports $<TARGET_FILE:abi_good_executor>)
  chronos_test(conformance.threadless tier=ci COMMAND chronos_plugin_check ${CHRONOS_CHECK_ARGUMENTS} --strict --job [[{"command": "echo done"}]]
    --job [[{"command": "echo begun; trap : TERM; while :; do sleep 0.1; done"}]] $<TARGET_FILE:abi_executor_threadless>)
  chronos_test(conformance.detached tier=ci COMMAND chronos_plugin_check ${CHRONOS_CHECK_ARGUMENTS} --strict --include "executor[.](run|cancel|detach)$" --job {}
    --job [[{"stays": true}]] $<TARGET_FILE:abi_executor_detached>)
  set_tests_properties(conformance.threadless conformance.detached PROPERTIES TIMEOUT 300)
endif()
