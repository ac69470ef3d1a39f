chronos_unit_test(cron_table SOURCES test_table.c USES chronos_crontab)
chronos_unit_test(cron_dialects SOURCES test_dialects.c USES chronos_crontab)
chronos_unit_test(cron_emulation SOURCES test_emulation.c USES chronos_crontab)
