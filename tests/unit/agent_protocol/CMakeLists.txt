chronos_unit_test(link SOURCES test_link.c USES chronos_agent_protocol)
