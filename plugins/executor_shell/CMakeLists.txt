file(GLOB plugin CONFIGURE_DEPENDS *.c common/*.c ../run_cgroups/*.c)
chronos_plugin(executor_shell SOURCES ${plugin} ../run_outputs.c USES Threads::Threads ${CMAKE_DL_LIBS})

# The parent of all processes of jobs; the plugin finds it in its own directory. The service starts it too.
file(GLOB guardian CONFIGURE_DEPENDS guardian/*.c guardian/root/*.c common/*.c)
add_executable(chronos-shell-guardian ${guardian})
target_link_libraries(chronos-shell-guardian PRIVATE chronos_flags chronos_sdk chronos_as_cron chronos_run_cgroups)
target_link_options(chronos-shell-guardian PRIVATE -pie)
set_target_properties(chronos-shell-guardian PROPERTIES
  POSITION_INDEPENDENT_CODE ON RUNTIME_OUTPUT_DIRECTORY ${CHRONOS_PLUGIN_OUTPUT_DIRECTORY})
add_dependencies(executor_shell chronos-shell-guardian)
install(TARGETS chronos-shell-guardian RUNTIME DESTINATION libexec/chronos) # packaging/install.cmake makes the link beside the plugin

if(CHRONOS_TESTS AND TARGET chronos_plugin_check)
  chronos_test(conformance.shell tier=main COMMAND chronos_plugin_check ${CHRONOS_CHECK_ARGUMENTS} --strict --job [[{"command": "echo done"}]]
    --job [[{"command": "echo begun; trap : TERM; while :; do sleep 0.1; done"}]] $<TARGET_FILE:executor_shell>)
  set_tests_properties(conformance.shell PROPERTIES TIMEOUT 300)
endif()
