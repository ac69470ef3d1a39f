chronos_module(state USES chronos_base chronos_plugin chronos_schedule PkgConfig::CRYPTO PkgConfig::ZSTD)
