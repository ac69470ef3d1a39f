chronos_unit_test(options_schema tier=main SOURCES test_schema.c USES chronos_options)
chronos_unit_test(options_secret_text tier=ci SOURCES test_secret_text.c USES chronos_options)
chronos_unit_test(options_value_places tier=main SOURCES test_value_places.c USES chronos_options)
