chronos_unit_test(trust_formats SOURCES test_formats.c USES chronos_trust)
