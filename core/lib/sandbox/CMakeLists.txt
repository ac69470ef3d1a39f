chronos_module(sandbox USES chronos_base chronos_shell)
set_source_files_properties(remedy.c PROPERTIES INCLUDE_DIRECTORIES ${PROJECT_SOURCE_DIR}/plugins/as_cron) # consent_names.h
