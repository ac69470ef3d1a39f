# The linker replaces consensus by the test's own functions: ../consensus/fake.h.
set(fake -Wl,--wrap=consensus_status -Wl,--wrap=consensus_member -Wl,--wrap=consensus_wake -Wl,--wrap=consensus_reaches
  -Wl,--wrap=consensus_send_frame)
chronos_unit_test(lease_beats tier=main SOURCES test_beats.c USES chronos_lease)
target_link_options(test_lease_beats PRIVATE ${fake} -Wl,--wrap=consensus_read_for_beat)
chronos_unit_test(lease_clocks tier=main SOURCES test_clocks.c USES chronos_lease)
chronos_unit_test(lease_disks tier=main SOURCES test_disks.c USES chronos_lease)
target_link_options(test_lease_disks PRIVATE -Wl,--wrap=consensus_status -Wl,--wrap=consensus_member -Wl,--wrap=consensus_let_lead
  -Wl,--wrap=lease_clock_agrees -Wl,--wrap=clocks_offset)
