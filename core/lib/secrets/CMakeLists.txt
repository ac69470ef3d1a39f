chronos_module(secrets USES chronos_base chronos_options PkgConfig::CRYPTO)
