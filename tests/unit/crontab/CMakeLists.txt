chronos_unit_test(cron_table SOURCES test_table.c USES chronos_crontab)
