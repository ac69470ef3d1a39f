chronos_plugin(executor_smtp
  SOURCES smtp.c smtp_job.c mail.c helo.c login.c sender.c workers.c server_name.c recipients.c ../oauth.c ../progress.c ../template.c
  USES PkgConfig::CURL PkgConfig::CJSON PkgConfig::CRYPTO Threads::Threads)
