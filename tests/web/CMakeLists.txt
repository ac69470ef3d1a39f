# The page's functions without a browser, and the types of its source. tests/integration/test_web.py opens it in Chromium.
find_program(CHRONOS_NODE node)
find_program(CHRONOS_TSC tsc)
if(CHRONOS_NODE)
  add_test(NAME unit.web COMMAND ${CHRONOS_NODE} --test ${CMAKE_CURRENT_SOURCE_DIR})
endif()
if(CHRONOS_TSC)
  add_test(NAME lint.web_types COMMAND ${CHRONOS_TSC} -p ${PROJECT_SOURCE_DIR}/core/node/web/tsconfig.json)
endif()
