chronos_module(http USES chronos_base chronos_tls PkgConfig::UV PkgConfig::ZLIB llhttp)
