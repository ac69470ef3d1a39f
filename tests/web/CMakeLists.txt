# The page's functions without a browser, and the types of its source. tests/integration/web/test_web.py opens it in Chromium.
find_program(CHRONOS_NODE node)
find_program(CHRONOS_TSC tsc)
if(CHRONOS_NODE)
  file(GLOB module_tests CONFIGURE_DEPENDS *.test.mjs)
  chronos_test(web.modules tier=ci COMMAND ${CHRONOS_NODE} --test ${module_tests})
endif()
if(CHRONOS_TSC)
  chronos_test(lint.web_types tier=ci COMMAND ${CHRONOS_TSC} -p ${PROJECT_SOURCE_DIR}/core/node/web/tsconfig.json)
endif()

# The input of tests/integration/api/test_wording.py.
if(TARGET programs)
  add_executable(chronos-print-results print_results.c)
  target_link_libraries(chronos-print-results PRIVATE chronos_flags chronos_views)
  set_target_properties(chronos-print-results PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
  add_dependencies(programs chronos-print-results)
endif()
