chronos_module(yaml USES chronos_base PkgConfig::YAML)
