# No plugin, but a library that the shell executor, the node and the agent share. It needs only the C library.
add_library(chronos_as_cron STATIC consent_list.c pam_session.c)
target_include_directories(chronos_as_cron PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(chronos_as_cron PRIVATE chronos_flags PUBLIC ${CMAKE_DL_LIBS})
