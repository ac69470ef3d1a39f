chronos_module(cron USES chronos_base chronos_schedule PkgConfig::CRYPTO)
