# The linker replaces consensus by the test's own functions: ../consensus/fake.h.
set(fake -Wl,--wrap=consensus_status -Wl,--wrap=consensus_member -Wl,--wrap=consensus_wake)
chronos_unit_test(membership_peers tier=main SOURCES test_peers.c USES chronos_membership)
target_link_options(test_membership_peers PRIVATE ${fake} -Wl,--wrap=transport_set_peers)
chronos_unit_test(membership_levels tier=main SOURCES test_levels.c USES chronos_membership)
target_link_options(test_membership_levels PRIVATE ${fake} -Wl,--wrap=applier_state -Wl,--wrap=state_view_begin -Wl,--wrap=state_view_end
  -Wl,--wrap=state_get_feature_level -Wl,--wrap=consensus_propose)
chronos_unit_test(membership_removal tier=main SOURCES test_removal.c USES chronos_membership)
target_link_options(test_membership_removal PRIVATE ${fake} -Wl,--wrap=consensus_change -Wl,--wrap=consensus_transfer
  -Wl,--wrap=consensus_probe
  -Wl,--wrap=forward_propose -Wl,--wrap=forward_ask -Wl,--wrap=consensus_deadline_ns -Wl,--wrap=state_view_begin
  -Wl,--wrap=state_view_end -Wl,--wrap=state_get_draining -Wl,--wrap=state_was_removed
  -Wl,--wrap=membership_invites -Wl,--wrap=applier_state)
chronos_unit_test(membership_voters tier=main SOURCES test_voters.c USES chronos_membership)
target_link_options(test_membership_voters PRIVATE ${fake})
chronos_unit_test(membership_origin tier=main SOURCES test_origin.c USES chronos_membership)
target_link_options(test_membership_origin PRIVATE ${fake})
