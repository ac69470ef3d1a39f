chronos_unit_test(sandbox tier=main SOURCES test_sandbox.c USES chronos_sandbox)
chronos_unit_test(shell_reader tier=main SOURCES test_reader.c USES chronos_sandbox)
chronos_unit_test(shell_strict tier=main SOURCES test_strict.c USES chronos_sandbox)
