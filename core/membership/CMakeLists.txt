chronos_module(membership
  SOURCES membership.c admission.c invitation.c origin.c searching.c removal.c replacing.c founding.c joining.c own_address.c levels.c voters.c peers.c
  USES chronos_base chronos_raft chronos_state chronos_transport chronos_applier chronos_consensus chronos_forward)
