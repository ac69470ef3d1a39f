chronos_module(schedule USES chronos_base)
