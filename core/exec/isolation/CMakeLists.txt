chronos_module(isolation EXCEPT process_calls.c process_messages.c process_main.c USES chronos_base chronos_plugin)

# The process of a plugin. The daemon finds the program in ../lib/chronos.
add_executable(chronos-plugin-host process_main.c process_calls.c process_messages.c)
target_link_libraries(chronos-plugin-host PRIVATE chronos_flags chronos_isolation)
target_link_options(chronos-plugin-host PRIVATE -pie)
set_target_properties(chronos-plugin-host PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/lib/chronos)
install(TARGETS chronos-plugin-host RUNTIME DESTINATION lib/chronos)
