chronos_module(raft USES chronos_base)
