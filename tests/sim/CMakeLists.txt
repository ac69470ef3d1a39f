# The simulator: real cores with a simulated network, disk and clock. See README.md.
if(NOT TARGET abi_fixtures)
  add_subdirectory(${PROJECT_SOURCE_DIR}/tests/abi ${PROJECT_BINARY_DIR}/tests/abi)
endif()
add_library(sim_world OBJECT main.c explore.c world.c options.c events.c node.c disk.c network.c machine.c log_image.c client.c
  faults.c going_back.c members.c liveness.c oracle.c invariants.c coverage.c trace.c)
target_link_libraries(sim_world PRIVATE chronos_flags chronos_raft)
add_executable(chronos-sim $<TARGET_OBJECTS:sim_world>
  stack/stack.c stack/attempts.c stack/leader.c stack/model.c stack/rules.c stack/duties.c stack/stop.c stack/withdrawals.c
  stack/flow.c stack/rounds.c stack/receiver.c stack/hosts.c stack/leases.c stack/failover.c stack/notices.c stack/items.c
  stack/new_items.c)
target_include_directories(chronos-sim PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_compile_definitions(chronos-sim PRIVATE ABI_FIXTURE_DIR="${ABI_FIXTURE_DIR}")
target_link_libraries(chronos-sim PRIVATE chronos_flags chronos_invariants chronos_raft chronos_scheduler chronos_state_check chronos_values)
target_link_options(chronos-sim PRIVATE -Wl,--wrap=random_bytes_secure)
add_dependencies(chronos-sim abi_fixtures)
# Only consensus, which builds in a second, for mutants.sh.
add_executable(chronos-sim-raft EXCLUDE_FROM_ALL $<TARGET_OBJECTS:sim_world> stack_none.c)
target_link_libraries(chronos-sim-raft PRIVATE chronos_flags chronos_raft)

chronos_test(sim.kept "tier=ci computes" COMMAND chronos-sim --kept ${CMAKE_CURRENT_SOURCE_DIR}/kept_seeds.txt)
if(CHRONOS_SANITIZE) # a seed takes several times as long
  chronos_test(sim.seeds "tier=ci computes" COMMAND chronos-sim --start 2000000 --seeds 40)
  chronos_test(sim.hosts tier=main COMMAND chronos-sim --start 2000000002000 --seeds 1 --full)
  chronos_test(sim.leases "tier=ci computes" COMMAND chronos-sim --start 3000000002000 --seeds 3 --full)
else()
  chronos_test(sim.seeds "tier=ci computes" COMMAND chronos-sim --start 1000000 --seeds 150)
  chronos_test(sim.hosts tier=main COMMAND chronos-sim --start 2000000001000 --seeds 6 --full)
  chronos_test(sim.leases "tier=ci computes" COMMAND chronos-sim --start 3000000001000 --seeds 30 --full)
  chronos_test(sim.members tier=ci COMMAND chronos-sim --start 7000000000000 --seeds 200)
  chronos_test(sim.failover tier=ci COMMAND chronos-sim --start 5000000000000 --seeds 12 --full)
  chronos_test(sim.items tier=ci COMMAND chronos-sim --start 6000000000000 --seeds 8 --full)
  chronos_test(sim.reworks tier=ci COMMAND chronos-sim --start 6000001000000 --seeds 8 --full)
  chronos_test(sim.new_items tier=ci COMMAND chronos-sim --start 6000002000000 --seeds 6 --full)
  chronos_test(sim.full "tier=ci computes" COMMAND chronos-sim --start 77000000 --seeds 50 --full)
  set_tests_properties(sim.members sim.failover sim.items sim.reworks sim.new_items sim.full PROPERTIES TIMEOUT 3600 COST 100 PROCESSORS ${CHRONOS_COMPUTES})
endif()
chronos_test(sim.mutants_apply tier=ci COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/mutants.sh --check)
set_tests_properties(sim.kept sim.seeds sim.hosts sim.leases PROPERTIES TIMEOUT 3600 PROCESSORS ${CHRONOS_COMPUTES})
chronos_long_test(more_seeds "tier=long part=simulator" chronos-sim --start 77000050 --seeds 450 --full)
chronos_long_test(all "tier=long part=mutants" ${CMAKE_CURRENT_SOURCE_DIR}/mutants.sh)
