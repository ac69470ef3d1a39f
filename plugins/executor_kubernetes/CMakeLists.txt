add_subdirectory(client)
chronos_plugin(executor_kubernetes
  SOURCES attempt.c cleanup.c config.c decision.c engine.c follow.c forms.c kubernetes.c launch.c logs.c manifest.c pod_watch.c rules.c verdict.c
    ../run_outputs.c
  USES kubernetes_client)
