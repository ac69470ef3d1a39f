chronos_module(secrets USES chronos_base PkgConfig::CRYPTO)
