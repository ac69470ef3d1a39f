chronos_module(transport USES chronos_base chronos_tls PkgConfig::UV)
