chronos_module(auth USES chronos_base PkgConfig::CRYPTO PkgConfig::CRYPT)
