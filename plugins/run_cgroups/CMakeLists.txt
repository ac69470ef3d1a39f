# No plugin, but a library: the cgroups of the shell executor's runs. The node and the agent use it to end the runs of dead guardians.
add_library(chronos_run_cgroups STATIC cgroup.c cgroup_home.c cgroup_own.c)
target_include_directories(chronos_run_cgroups PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(chronos_run_cgroups PRIVATE chronos_flags)
