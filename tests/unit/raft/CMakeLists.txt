# Scripted scenarios for the whole core (README.md), and tests of its parts.
file(GLOB scenarios CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/scenarios/*.txt)
chronos_unit_test(raft_scenarios tier=main SOURCES run_scenarios.c script.c words.c network.c expect.c world.c disk.c USES chronos_raft
  ARGUMENTS ${scenarios})

foreach(name quorum confchange conf_codec log progress)
  chronos_unit_test(raft_${name} tier=main SOURCES test_${name}.c USES chronos_raft)
endforeach()
foreach(name step limits promises)
  chronos_unit_test(raft_${name} tier=main SOURCES test_${name}.c core.c USES chronos_raft)
endforeach()
chronos_unit_test(raft_memory tier=main SOURCES test_memory.c world.c disk.c USES chronos_raft)
chronos_unit_test(raft_random tier=main SOURCES test_random.c world.c disk.c USES chronos_raft)
