chronos_module(trust USES chronos_base chronos_agent_protocol chronos_cluster chronos_config chronos_secrets chronos_state chronos_tls
  chronos_transport PkgConfig::CRYPTO PkgConfig::UV)
