if(NOT PQ_FOUND)
  message(STATUS "libpq is missing: building without executor_sql")
  return()
endif()
chronos_plugin(executor_sql
  SOURCES sql.c sql_job.c sql_texts.c sql_url.c transactions.c statement.c session.c cancel_request.c hosts.c authorities.c columns.c notices.c rows.c row_list.c ../run_outputs.c ../run_threads.c ../template.c
  USES PkgConfig::PQ Threads::Threads)
