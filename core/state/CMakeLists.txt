chronos_module(state PRECOMPILE state/state_internal.h USES chronos_base chronos_plugin chronos_schedule chronos_secrets PkgConfig::CRYPTO PkgConfig::ZSTD)
set_source_files_properties(consent/consent.c PROPERTIES INCLUDE_DIRECTORIES ${PROJECT_SOURCE_DIR}/plugins/as_cron) # consent_names.h
