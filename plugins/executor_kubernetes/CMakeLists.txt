add_subdirectory(client)
chronos_plugin(executor_kubernetes
  SOURCES attempt.c cleanup.c config.c decision.c dry_run.c engine.c follow.c forms.c gate.c kubernetes.c labels.c launch.c logs.c manifest.c
    pod_watch.c rules.c verdict.c ../run_outputs.c
  USES kubernetes_client)
