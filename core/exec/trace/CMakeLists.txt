chronos_module(trace USES chronos_base chronos_state PkgConfig::CURL)
