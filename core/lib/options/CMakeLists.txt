chronos_module(options USES chronos_base chronos_sdk)
