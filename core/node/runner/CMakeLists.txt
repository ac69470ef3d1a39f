chronos_module(runner PRECOMPILE node/runner/runner_internal.h
  USES chronos_attempt chronos_isolation chronos_supervisor chronos_sandbox chronos_secrets chronos_base chronos_plugin chronos_state chronos_scheduler chronos_cluster chronos_trace chronos_views PkgConfig::CRYPTO PkgConfig::UV)
target_link_libraries(chronos_runner PRIVATE chronos_run_cgroups)
set_source_files_properties(local_writer.c PROPERTIES SKIP_PRECOMPILE_HEADERS ON) # it has a private name that the header has too
