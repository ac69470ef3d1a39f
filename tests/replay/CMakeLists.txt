# Logs of releases, and the states that they gave there. See README.md.
add_executable(chronos-replay replay.c)
target_compile_definitions(chronos-replay PRIVATE ABI_FIXTURE_DIR="${ABI_FIXTURE_DIR}")
target_link_libraries(chronos-replay PRIVATE chronos_flags chronos_invariants chronos_state PkgConfig::ZSTD)
add_dependencies(chronos-replay abi_fixtures)

file(GLOB files CONFIGURE_DEPENDS logs/*.zst)
foreach(file ${files})
  get_filename_component(name ${file} NAME_WE)
  add_test(NAME replay.${name} COMMAND chronos-replay ${file})
  set_tests_properties(replay.${name} PROPERTIES TIMEOUT ${CHRONOS_HANGS_AFTER} PROCESSORS ${CHRONOS_COMPUTES})
endforeach()
