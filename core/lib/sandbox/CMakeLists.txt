chronos_module(sandbox USES chronos_base)
