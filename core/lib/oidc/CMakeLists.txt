chronos_module(oidc USES chronos_base chronos_auth PkgConfig::CJSON PkgConfig::CRYPTO PkgConfig::CURL)
