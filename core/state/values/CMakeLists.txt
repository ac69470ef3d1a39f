chronos_module(values USES chronos_base chronos_state)
