chronos_plugin(executor_http
  SOURCES http.c http_job.c job_view.c url.c status_set.c headers.c form.c short_forms.c signature.c assertions.c networks.c transfer.c stale_connection.c
    stream.c stream_event.c outcome.c denial.c doubts.c queue.c groups.c breaker.c lookups.c engine.c handles.c answer_outputs.c
    ca_files.c bearer.c token_mask.c token_requests.c ../oauth.c ../progress.c ../run_outputs.c ../template.c
  USES PkgConfig::CURL PkgConfig::CJSON PkgConfig::SSL PkgConfig::CRYPTO Threads::Threads)
