# The program behind `chronos --jobs docker:`. Unlike a plugin, it uses modules of the core. The daemon finds it in ../lib/chronos.
add_library(container_labels STATIC collect.c container.c definitions.c preview.c report.c ../compose.c)
target_include_directories(container_labels PUBLIC ${PROJECT_SOURCE_DIR}/plugins)
target_link_libraries(container_labels PRIVATE chronos_flags PUBLIC chronos_model chronos_shell)

add_executable(chronos-docker-jobs main.c ../engine.c ../own_container.c)
target_link_libraries(chronos-docker-jobs PRIVATE chronos_flags container_labels chronos_sdk PkgConfig::CURL)
target_link_options(chronos-docker-jobs PRIVATE -pie -Wl,--as-needed)
set_target_properties(chronos-docker-jobs PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/lib/chronos)
add_dependencies(executor_container chronos-docker-jobs)
install(TARGETS chronos-docker-jobs RUNTIME DESTINATION lib/chronos)
