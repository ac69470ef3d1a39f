# Runs at `cmake --install`, which can have another --prefix than the build: writes the files that name paths. packaging/CMakeLists.txt
# sets the variables in small letters.
if(IS_ABSOLUTE "${sysconfdir}")
  set(CMAKE_INSTALL_FULL_SYSCONFDIR "${sysconfdir}")
elseif(CMAKE_INSTALL_PREFIX STREQUAL "/usr")
  set(CMAKE_INSTALL_FULL_SYSCONFDIR "/${sysconfdir}")
else()
  set(CMAKE_INSTALL_FULL_SYSCONFDIR "${CMAKE_INSTALL_PREFIX}/${sysconfdir}")
endif()
get_filename_component(CMAKE_INSTALL_FULL_BINDIR "${bindir}" ABSOLUTE BASE_DIR "${CMAKE_INSTALL_PREFIX}")
get_filename_component(CMAKE_INSTALL_FULL_DATADIR "${datadir}" ABSOLUTE BASE_DIR "${CMAKE_INSTALL_PREFIX}")

# install_configured(<type> <file.in> <name> <folder>)
function(install_configured type from name folder)
  get_filename_component(folder "${folder}" ABSOLUTE BASE_DIR "${CMAKE_INSTALL_PREFIX}")
  configure_file("${source}/${from}" "${binary}/${name}" @ONLY)
  file(INSTALL "${binary}/${name}" DESTINATION "${folder}" TYPE ${type})
  set(CMAKE_INSTALL_MANIFEST_FILES "${CMAKE_INSTALL_MANIFEST_FILES}" PARENT_SCOPE) # install_manifest.txt lists the file
endfunction()
install_configured(FILE systemd/chronos.service.in chronos.service "${unit_dir}")
install_configured(FILE systemd/chronos-agent.service.in chronos-agent.service "${unit_dir}")
install_configured(FILE systemd/chronos-agent-runs.service.in chronos-agent-runs.service "${unit_dir}")
install_configured(FILE systemd/run-as.conf.in run-as.conf share/chronos/systemd)
install_configured(FILE systemd/webhook-only.conf.in webhook-only.conf share/chronos/systemd)
install_configured(PROGRAM setup.in setup lib/chronos)

# Keeps an existing chronos.yaml, because the administrator may have edited it.
if(NOT EXISTS "$ENV{DESTDIR}${CMAKE_INSTALL_FULL_SYSCONFDIR}/chronos/chronos.yaml")
  file(INSTALL "${source}/../configs/chronos.yaml" DESTINATION "${CMAKE_INSTALL_FULL_SYSCONFDIR}/chronos")
else()
  list(APPEND CMAKE_INSTALL_MANIFEST_FILES "${CMAKE_INSTALL_FULL_SYSCONFDIR}/chronos/chronos.yaml")
endif()
