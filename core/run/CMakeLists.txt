chronos_module(run USES chronos_execute chronos_sandbox chronos_secrets chronos_base chronos_plugin chronos_state chronos_cluster chronos_trace PkgConfig::CRYPTO PkgConfig::UV)
