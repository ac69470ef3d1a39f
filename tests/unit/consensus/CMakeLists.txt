chronos_unit_test(consensus_message tier=main SOURCES test_message.c USES chronos_consensus)
chronos_unit_test(consensus_contact tier=main SOURCES test_contact.c USES chronos_consensus)
target_link_options(test_consensus_contact PRIVATE -Wl,--wrap=raft_status -Wl,--wrap=raft_role -Wl,--wrap=raft_last -Wl,--wrap=transport_is_up)
chronos_unit_test(consensus_proposals tier=main SOURCES test_proposals.c USES chronos_consensus)
