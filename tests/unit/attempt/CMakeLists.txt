chronos_unit_test(execute_assignment tier=main SOURCES test_assignment.c USES chronos_attempt)
chronos_unit_test(execute_dotenv tier=main SOURCES test_dotenv.c USES chronos_attempt)
chronos_unit_test(execute_error_line tier=main SOURCES test_error_line.c USES chronos_attempt)
chronos_unit_test(execute_error_words tier=main SOURCES test_error_words.c USES chronos_attempt)

# Runs real commands.
if(TARGET chronos_agent AND TARGET chronos_runner AND TARGET executor_shell AND TARGET executor_http)
  chronos_unit_test(execute_supervisor "tier=main container" SOURCES test_supervisor.c USES chronos_agent)
  target_compile_definitions(test_execute_supervisor PRIVATE
    PLUGIN_DIRECTORY="${CHRONOS_PLUGIN_OUTPUT_DIRECTORY}" PROBE_FILE="${PROJECT_BINARY_DIR}/tests/plugins/executor_probe.so")
  add_dependencies(test_execute_supervisor executor_shell executor_http run_probe chronos-plugin-host)
  if(TEST unit.execute_supervisor) # nobody sees the exit code of a supervisor
    set_tests_properties(unit.execute_supervisor PROPERTIES FAIL_REGULAR_EXPRESSION "Sanitizer|: runtime error: ")
  endif()
endif()
