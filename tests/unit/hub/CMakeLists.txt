chronos_unit_test(hub_channel SOURCES test_channel.c USES chronos_hub)
