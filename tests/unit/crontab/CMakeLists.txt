chronos_unit_test(cron_table tier=main SOURCES test_table.c USES chronos_crontab)
chronos_unit_test(cron_dialects tier=main SOURCES test_dialects.c USES chronos_crontab)
chronos_unit_test(cron_emulation tier=main SOURCES test_emulation.c USES chronos_crontab)
