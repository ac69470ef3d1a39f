chronos_module(agent_protocol USES chronos_base chronos_state chronos_sdk chronos_transport PkgConfig::SSL PkgConfig::CRYPTO)
