chronos_module(crontab PRECOMPILE lib/crontab/crontab_internal.h
  USES chronos_base chronos_shell chronos_options chronos_schedule PkgConfig::CRYPTO)
