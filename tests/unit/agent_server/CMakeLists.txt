chronos_unit_test(hub_channel tier=main SOURCES test_channel.c USES chronos_agent_server)
