chronos_plugin(executor_container
  SOURCES container.c container_job.c container_run.c credential_helper.c engine.c frames.c leftovers.c login.c node_login.c owner.c
    archive.c container_check.c container_exec.c own_container.c pull_stream.c target.c volumes.c
    compose.c exec_request.c new_container.c stops.c
    ../run_outputs.c ../run_threads.c
  USES PkgConfig::CURL PkgConfig::CJSON PkgConfig::CRYPTO Threads::Threads)
