foreach(test yaml tags values sources groups sign_in)
  chronos_unit_test(config_${test} tier=main SOURCES test_${test}.c fixture.c USES chronos_config)
endforeach()
chronos_unit_test(config_docs tier=main SOURCES test_docs.c fixture.c ../document.c USES chronos_config)
target_compile_definitions(test_config_docs PRIVATE
  DOCUMENTATION="${PROJECT_SOURCE_DIR}/docs"
  CONFIG_SAMPLE="${PROJECT_SOURCE_DIR}/configs/chronos.yaml"
  CONFIG_DEFAULTS="${PROJECT_SOURCE_DIR}/configs/defaults.yaml")
