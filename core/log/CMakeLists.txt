chronos_module(log
  SOURCES log.c store.c load.c terms.c record.c segment.c next_file.c released.c salvage.c format.c writer.c batch.c
  USES chronos_base chronos_plugin chronos_raft)
