chronos_module(tls USES chronos_base PkgConfig::SSL PkgConfig::CRYPTO)
