chronos_unit_test(daemon_own_disk tier=main SOURCES test_own_disk.c USES chronos_daemon)
