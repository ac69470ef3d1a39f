chronos_module(cluster
  SOURCES cluster.c links.c heard.c cluster_status.c stores.c upgrade.c store_check.c store_convert.c store_rows.c store_repair.c
    store_repair_find.c
  USES chronos_base chronos_plugin chronos_raft chronos_state chronos_transport chronos_log chronos_applier chronos_snapshot
    chronos_consensus chronos_forward chronos_membership chronos_lease PkgConfig::UV)
