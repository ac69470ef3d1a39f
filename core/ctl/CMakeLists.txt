# A library with everything except main, so that tests can link it.
set(SCHEMA_SOURCE ${CMAKE_CURRENT_BINARY_DIR}/files_schema.c)
add_custom_command(OUTPUT ${SCHEMA_SOURCE}
  COMMAND ${CMAKE_COMMAND} -DINPUT=${CMAKE_CURRENT_SOURCE_DIR}/validate/files.schema.json -DOUTPUT=${SCHEMA_SOURCE} -DNAME=files_schema
    -P ${PROJECT_SOURCE_DIR}/core/cmake/embed.cmake
  DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/validate/files.schema.json ${PROJECT_SOURCE_DIR}/core/cmake/embed.cmake
  COMMENT "Embedding core/ctl/validate/files.schema.json" VERBATIM)
add_subdirectory(${PROJECT_SOURCE_DIR}/plugins/offline ${PROJECT_BINARY_DIR}/plugins/offline)
chronos_module(ctl EXCEPT main.c GENERATED ${SCHEMA_SOURCE} PRECOMPILE ctl/commands/commands.h
  USES chronos_sandbox chronos_base chronos_auth chronos_schedule chronos_crontab chronos_yaml
  chronos_state chronos_model chronos_isolation chronos_program chronos_offline PkgConfig::YAML PkgConfig::CURL)
if(IS_ABSOLUTE "${CMAKE_INSTALL_SYSCONFDIR}") # otherwise token_file.c finds it from the program
  set_source_files_properties(client/token_file.c PROPERTIES COMPILE_DEFINITIONS "CHRONOS_SYSCONFDIR=\"${CMAKE_INSTALL_SYSCONFDIR}\"")
endif()
add_executable(chronosctl main.c)
target_link_libraries(chronosctl PRIVATE chronos_flags chronos_ctl)
# The parser of jobs needs only a few of the libraries that the modules below it link.
set_target_properties(chronosctl PROPERTIES LINK_FLAGS "-pie -Wl,--as-needed")
install(TARGETS chronosctl RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})

# Completions for shells, which the program itself prints.
set(CHRONOS_ZSH_DIR share/zsh/site-functions CACHE STRING "Where completions for zsh are installed")
if(NOT CMAKE_CROSSCOMPILING)
  foreach(shell bash zsh fish)
    set(script ${CMAKE_CURRENT_BINARY_DIR}/completion.${shell})
    add_custom_command(OUTPUT ${script} COMMAND chronosctl completion ${shell} > ${script} DEPENDS chronosctl)
    list(APPEND scripts ${script})
  endforeach()
  add_custom_target(chronosctl_completions ALL DEPENDS ${scripts})
  install(FILES ${CMAKE_CURRENT_BINARY_DIR}/completion.bash DESTINATION share/bash-completion/completions RENAME chronosctl)
  install(FILES ${CMAKE_CURRENT_BINARY_DIR}/completion.zsh DESTINATION ${CHRONOS_ZSH_DIR} RENAME _chronosctl)
  install(FILES ${CMAKE_CURRENT_BINARY_DIR}/completion.fish DESTINATION share/fish/vendor_completions.d RENAME chronosctl.fish)
endif()
