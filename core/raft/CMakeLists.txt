chronos_module(raft
  SOURCES raft.c election.c history.c recv_append.c recv_append_response.c replicate.c read_index.c transfer.c snapshot.c members.c
    take.c status.c log.c progress.c conf.c quorum.c memory.c
  USES chronos_base)
