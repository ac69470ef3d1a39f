# The linker replaces consensus by the test's own functions: ../consensus/fake.h.
set(fake -Wl,--wrap=consensus_status -Wl,--wrap=consensus_member -Wl,--wrap=consensus_wake -Wl,--wrap=consensus_reaches
  -Wl,--wrap=consensus_send_frame)
chronos_unit_test(forward_forward tier=main SOURCES test_forward.c USES chronos_forward)
target_link_options(test_forward_forward PRIVATE ${fake} -Wl,--wrap=consensus_refuse -Wl,--wrap=consensus_find_edit
  -Wl,--wrap=consensus_deadline_ns -Wl,--wrap=forward_propose)
chronos_unit_test(forward_outputs tier=main SOURCES test_outputs.c USES chronos_forward)
target_link_options(test_forward_outputs PRIVATE -Wl,--wrap=consensus_status -Wl,--wrap=consensus_send_frame
  -Wl,--wrap=consensus_deadline_ns)
