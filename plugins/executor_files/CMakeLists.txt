# The program of the executor `files`. It is no plugin, but nodes and agents find it in the directory of the plugins.
add_executable(chronos-list-files main.c listing.c)
target_link_libraries(chronos-list-files PRIVATE chronos_flags chronos_base)
target_link_options(chronos-list-files PRIVATE -pie -Wl,--as-needed)
set_target_properties(chronos-list-files PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CHRONOS_PLUGIN_OUTPUT_DIRECTORY})
add_dependencies(executor_shell chronos-list-files)
install(TARGETS chronos-list-files RUNTIME DESTINATION lib/chronos/plugins)
