chronos_module(model PRECOMPILE state/rows/members.h
  USES chronos_base chronos_attempt chronos_auth chronos_crontab chronos_options chronos_plugin chronos_sandbox chronos_schedule chronos_scheduler
    chronos_secrets chronos_state chronos_values chronos_yaml PkgConfig::YAML)
if(ICAL_FOUND)
  set_source_files_properties(holidays/icalendar_rule.c PROPERTIES COMPILE_DEFINITIONS CHRONOS_HAS_LIBICAL INCLUDE_DIRECTORIES "${ICAL_INCLUDE_DIRS}")
  target_link_libraries(chronos_model PUBLIC ${CMAKE_DL_LIBS})
else()
  message(WARNING "libical 3 is missing: Chronos will refuse iCalendar files with rules other than plain yearly ones")
endif()
set_source_files_properties(ofelia/ini.c PROPERTIES SKIP_PRECOMPILE_HEADERS ON) # it has a private name that the header has too
