set(client ${PROJECT_SOURCE_DIR}/plugins/executor_kubernetes/client)
chronos_unit_test(kubernetes_log_cursor tier=main SOURCES test_log_cursor.c USES kubernetes_client)
target_include_directories(test_kubernetes_log_cursor PRIVATE ${client})
chronos_unit_test(kubernetes_credentials tier=main SOURCES test_credentials.c USES kubernetes_client)
target_include_directories(test_kubernetes_credentials PRIVATE ${client})

chronos_test_is_chosen(unit.kubernetes_client tier=main is_chosen)
if(is_chosen)
  add_executable(kubernetes_driver driver.c)
  target_link_libraries(kubernetes_driver PRIVATE chronos_flags kubernetes_client)
  target_include_directories(kubernetes_driver PRIVATE ${client})
  chronos_test(unit.kubernetes_client "tier=main sanitized" MAY_SKIP "waits for a timeout, set CHRONOS_TEST_LONG=1"
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/test_client.py $<TARGET_FILE:kubernetes_driver> -v)
  set_tests_properties(unit.kubernetes_client PROPERTIES TIMEOUT ${CHRONOS_HANGS_AFTER})
  chronos_test(kubernetes_client.hangs "tier=long part=release"
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/test_client.py $<TARGET_FILE:kubernetes_driver> -k hangs)
  set_tests_properties(kubernetes_client.hangs PROPERTIES TIMEOUT ${CHRONOS_HANGS_AFTER} ENVIRONMENT CHRONOS_TEST_LONG=1)
endif()
