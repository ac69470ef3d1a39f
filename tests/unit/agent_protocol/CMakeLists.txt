chronos_unit_test(link tier=main SOURCES test_link.c USES chronos_agent_protocol)
