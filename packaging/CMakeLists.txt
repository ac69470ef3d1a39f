# The services of node and agent: units, users, first configuration.
set(CHRONOS_UNIT_DIR lib/systemd/system CACHE STRING "Where units of systemd are installed")
install(FILES systemd/sysusers.conf DESTINATION lib/sysusers.d RENAME chronos.conf)
install(FILES systemd/agent-sysusers.conf DESTINATION lib/sysusers.d RENAME chronos-agent.conf)
install(PROGRAMS agent-setup consent-setup systemd/prepare-runs-cgroup systemd/end-runs systemd/before-start systemd/after-stop
  systemd/before-removal DESTINATION libexec/chronos)
install(FILES systemd/chronos-tmp.service systemd/chronos-cleanup.service systemd/chronos-crontabs.timer DESTINATION ${CHRONOS_UNIT_DIR})
install(CODE "
  set(source \"${CMAKE_CURRENT_SOURCE_DIR}\")
  set(binary \"${CMAKE_CURRENT_BINARY_DIR}\")
  set(sysconfdir \"${CMAKE_INSTALL_SYSCONFDIR}\")
  set(bindir \"${CMAKE_INSTALL_BINDIR}\")
  set(datadir \"${CMAKE_INSTALL_DATADIR}\")
  set(unit_dir \"${CHRONOS_UNIT_DIR}\")")
install(SCRIPT install.cmake)
