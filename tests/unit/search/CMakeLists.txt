chronos_unit_test(search_part tier=main SOURCES test_part.c USES chronos_search)
