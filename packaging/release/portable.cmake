# What the build of the archives adds to the usual one; compile.sh passes this file to CMake.
set(portable_folder ${CMAKE_CURRENT_LIST_DIR})
set(CMAKE_BUILD_WITH_INSTALL_RPATH ON)
set(CHRONOS_LTO ON)

function(make_portable)
  target_include_directories(chronos_flags SYSTEM INTERFACE ${portable_folder}/old_glibc ${KERNEL_HEADERS})
  target_compile_options(chronos_flags INTERFACE "SHELL:-include ${portable_folder}/old_glibc/missing.h")
  target_link_libraries(chronos_flags INTERFACE pthread dl m)
  # RPATH, not RUNPATH: it applies to the plugins too, which are loaded as /proc/self/fd/N and so have no $ORIGIN.
  target_link_options(chronos_flags INTERFACE -Wl,--disable-new-dtags)
  set_target_properties(chronos chronosctl PROPERTIES INSTALL_RPATH "$ORIGIN/../lib/chronos/private")
  set_target_properties(chronos-agent chronos-plugin-host chronos-supervisor chronos-docker-jobs PROPERTIES INSTALL_RPATH "$ORIGIN/../../lib/chronos/private")
  add_custom_target(archived DEPENDS chronos chronosctl chronos-agent ${CHRONOS_PLUGINS})
endfunction()
cmake_language(DEFER CALL make_portable)
