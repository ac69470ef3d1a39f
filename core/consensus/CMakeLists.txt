chronos_module(consensus
  SOURCES consensus.c driver.c boot.c entries.c propose.c proposals.c open_edits.c reads.c contact.c handover.c install.c stamps.c losses.c message.c
  USES chronos_base chronos_raft chronos_log chronos_state chronos_applier chronos_snapshot chronos_transport PkgConfig::UV)
