chronos_unit_test(agent_journal SOURCES test_journal.c USES chronos_agent)
chronos_unit_test(agent_input SOURCES test_input.c USES chronos_agent)
chronos_unit_test(agent_adoptions SOURCES test_adoptions.c USES chronos_agent)
chronos_unit_test(agent_inventory SOURCES test_inventory.c USES chronos_agent)
chronos_unit_test(agent_guards SOURCES test_guards.c USES chronos_agent)
foreach(name copies takeover)
  chronos_unit_test(agent_${name} SOURCES test_${name}.c machine.c USES chronos_agent)
  target_link_options(test_agent_${name} PRIVATE -Wl,--wrap=fsync,--wrap=fdatasync
    -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=write,--wrap=pwrite,--wrap=open,--wrap=openat)
endforeach()
target_link_options(test_agent_journal PRIVATE -Wl,--wrap=pwrite,--wrap=fdatasync,--wrap=realloc)
chronos_unit_test(agent_assigned SOURCES test_assigned.c USES chronos_agent)
target_link_options(test_agent_assigned PRIVATE
  -Wl,--wrap=uplink_send,--wrap=uplink_has_room,--wrap=uplink_flush,--wrap=connection_restart,--wrap=keeper_running,--wrap=pwrite)
