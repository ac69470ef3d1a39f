# For tests/integration: the description of the API, and executors that do nothing.
add_executable(chronos-openapi print.c ${PROJECT_SOURCE_DIR}/core/ctl/validate/executors.c)
target_link_libraries(chronos-openapi PRIVATE chronos_flags chronos_api chronos_offline)
set_target_properties(chronos-openapi PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
if(NOT CHRONOS_SANITIZE)
  add_test(NAME openapi.reference_docs COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/reference.py $<TARGET_FILE:chronos-openapi>)
endif()

add_library(executor_idle MODULE idle.c)
target_link_libraries(executor_idle PRIVATE chronos_flags chronos_sdk)
target_link_options(executor_idle PRIVATE -Wl,--version-script=${PROJECT_SOURCE_DIR}/sdk/cmake/plugin.map)
set_target_properties(executor_idle PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests/plugins)
