# The program of the executor `ssh`. It is no plugin, but nodes find it in the directory of the plugins.
add_executable(chronos-ssh main.c client.c login.c script.c session.c stream.c)
target_link_libraries(chronos-ssh PRIVATE chronos_flags chronos_base chronos_shell)
target_link_options(chronos-ssh PRIVATE -pie -Wl,--as-needed)
set_target_properties(chronos-ssh PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CHRONOS_PLUGIN_OUTPUT_DIRECTORY})
add_dependencies(executor_shell chronos-ssh)
install(TARGETS chronos-ssh RUNTIME DESTINATION lib/chronos/plugins)
