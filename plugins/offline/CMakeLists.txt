# No plugin, but a library for chronosctl, which is also installed without the plugins and their libraries.
set(sources oauth.c run_outputs.c progress.c template.c
  executor_shell/shell_job.c executor_shell/run_as.c executor_shell/command_text.c executor_shell/common/capabilities.c
  executor_shell/common/jobs_user.c
  executor_http/http_job.c executor_http/job_view.c executor_http/assertions.c executor_http/headers.c executor_http/form.c
  executor_http/short_forms.c executor_http/url.c executor_http/status_set.c executor_http/signature.c executor_http/bearer.c executor_http/token_mask.c
  executor_smtp/smtp_job.c executor_smtp/mail.c executor_smtp/helo.c executor_smtp/server_name.c
  executor_sql/sql_texts.c executor_sql/sql_url.c
  executor_mqtt/mqtt_job.c
  executor_container/container_job.c executor_container/owner.c
  executor_kubernetes/config.c executor_kubernetes/forms.c executor_kubernetes/labels.c executor_kubernetes/rules.c
  executor_kubernetes/client/json.c)
list(TRANSFORM sources PREPEND ../)
add_library(chronos_offline STATIC offline.c ${sources})
target_include_directories(chronos_offline PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(chronos_offline PRIVATE chronos_flags PUBLIC chronos_sdk PkgConfig::CURL PkgConfig::CJSON PkgConfig::CRYPTO)
# As for the module ctl, which is its only user (core/cmake/modules.cmake).
if(CHRONOS_SANITIZE OR CMAKE_BUILD_TYPE STREQUAL "Quick")
  target_compile_options(chronos_offline PRIVATE -O0 -Wno-cpp)
elseif(CHRONOS_FAST_BUILD)
  target_compile_options(chronos_offline PRIVATE -Og)
endif()
