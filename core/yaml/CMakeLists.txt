chronos_module(yaml
  SOURCES faults.c input.c read.c schema.c shown.c tree.c
  USES chronos_base PkgConfig::YAML)
