chronos_module(snapshot USES chronos_base chronos_plugin chronos_raft chronos_log chronos_state chronos_applier PkgConfig::UV)
