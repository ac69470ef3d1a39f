chronos_unit_test(search_part SOURCES test_part.c USES chronos_search)
