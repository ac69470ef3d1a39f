chronos_unit_test(agent_journal SOURCES test_journal.c USES chronos_agent)
chronos_unit_test(agent_input SOURCES test_input.c USES chronos_agent)
chronos_unit_test(agent_adoptions SOURCES test_adoptions.c USES chronos_agent)
chronos_unit_test(agent_inventory SOURCES test_inventory.c USES chronos_agent)
