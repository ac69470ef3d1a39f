chronos_module(lease USES chronos_base chronos_raft chronos_state chronos_transport chronos_consensus PkgConfig::UV)
