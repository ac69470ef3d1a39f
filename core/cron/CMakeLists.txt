chronos_module(cron USES chronos_base chronos_options chronos_schedule PkgConfig::CRYPTO)
