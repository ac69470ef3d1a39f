chronos_module(log USES chronos_base chronos_plugin chronos_raft)
