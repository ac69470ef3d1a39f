# The conformance program of the installed SDK. It sees the public headers, and the daemon's rules for options (core/lib/options/schema.h).
add_executable(chronos_plugin_check
  bench.c call_note.c cases_common.c cases_executor.c cases_executor_cancel.c cases_executor_detach.c cases_executor_end.c cases_executor_output.c cases_life.c
  cases_program.c
  cases_storage.c cases_storage_checkpoint.c cases_storage_damage.c cases_storage_faults.c cases_storage_random.c driver.c elf_file.c executor.c failing_malloc.c host.c
  job.c main.c model.c random.c runs.c surroundings.c)
target_link_libraries(chronos_plugin_check PRIVATE chronos_flags chronos_plugin chronos_program chronos_sdk Threads::Threads ${CMAKE_DL_LIBS})
target_link_options(chronos_plugin_check PRIVATE LINKER:--as-needed) # of the libraries behind chronos_plugin it needs only two
set_target_properties(chronos_plugin_check PROPERTIES OUTPUT_NAME chronos-plugin-check
  RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
install(TARGETS chronos_plugin_check RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT sdk)
