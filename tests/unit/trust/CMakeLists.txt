chronos_unit_test(trust_formats tier=main SOURCES test_formats.c USES chronos_trust)
