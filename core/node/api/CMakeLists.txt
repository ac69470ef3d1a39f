set(OPENAPI_SOURCE ${CMAKE_CURRENT_BINARY_DIR}/openapi_source.c)
add_custom_command(OUTPUT ${OPENAPI_SOURCE}
  COMMAND ${CMAKE_COMMAND} -DINPUT=${CMAKE_CURRENT_SOURCE_DIR}/openapi/openapi.yaml -DOUTPUT=${OPENAPI_SOURCE} -DNAME=openapi_source -DGZIP=ON
    -P ${PROJECT_SOURCE_DIR}/core/cmake/embed.cmake
  DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/openapi/openapi.yaml ${PROJECT_SOURCE_DIR}/core/cmake/embed.cmake
  COMMENT "Embedding core/node/api/openapi/openapi.yaml" VERBATIM)
chronos_module(api GENERATED ${OPENAPI_SOURCE} PRECOMPILE node/api/request/operation.h
  USES chronos_crontab chronos_job chronos_views chronos_index chronos_forecast chronos_search chronos_sandbox chronos_base chronos_yaml chronos_auth chronos_config chronos_http chronos_plugin chronos_schedule chronos_state chronos_cluster
    chronos_scheduler chronos_runner chronos_agent_server chronos_trace PkgConfig::CRYPTO
    chronos_secrets chronos_trust chronos_oidc chronos_web)
