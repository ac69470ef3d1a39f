chronos_unit_test(isolation_wire tier=main SOURCES test_wire.c USES chronos_isolation)

chronos_unit_test(isolation_link tier=main SOURCES test_link.c ${PROJECT_SOURCE_DIR}/core/exec/isolation/process_messages.c USES chronos_isolation)

# Starts chronos-plugin-host with the plugins of tests/abi.
if(NOT TARGET abi_fixtures)
  add_subdirectory(${PROJECT_SOURCE_DIR}/tests/abi ${PROJECT_BINARY_DIR}/tests/abi)
endif()
chronos_unit_test(isolation_remote "tier=main container" SOURCES test_remote.c ../plugin/fixture.c USES chronos_isolation)
target_include_directories(test_isolation_remote PRIVATE ${PROJECT_SOURCE_DIR}/tests/unit/plugin)
target_compile_definitions(test_isolation_remote PRIVATE ABI_FIXTURE_DIR="${ABI_FIXTURE_DIR}")
add_dependencies(test_isolation_remote abi_fixtures chronos-plugin-host)
