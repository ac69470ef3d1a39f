add_library(chronos_sdk INTERFACE)
target_include_directories(chronos_sdk INTERFACE ${CMAKE_CURRENT_SOURCE_DIR}/include)

# The installed SDK: headers, a CMake package, a pkg-config file, templates. All of it is text and relocatable.
include(CMakePackageConfigHelpers)
set(CHRONOS_SDK_CMAKE_DIR lib/cmake/ChronosPlugin)
set(CHRONOS_SDK_INCLUDE_DIR ${CMAKE_INSTALL_INCLUDEDIR})
set(CHRONOS_SDK_PLUGIN_DIR lib/chronos/plugins)
set(CHRONOS_SDK_BIN_DIR ${CMAKE_INSTALL_BINDIR})
configure_package_config_file(cmake/ChronosPluginConfig.cmake.in ${CMAKE_CURRENT_BINARY_DIR}/ChronosPluginConfig.cmake
  INSTALL_DESTINATION ${CHRONOS_SDK_CMAKE_DIR} PATH_VARS CHRONOS_SDK_INCLUDE_DIR CHRONOS_SDK_PLUGIN_DIR CHRONOS_SDK_BIN_DIR)
write_basic_package_version_file(${CMAKE_CURRENT_BINARY_DIR}/ChronosPluginConfigVersion.cmake
  COMPATIBILITY SameMinorVersion ARCH_INDEPENDENT)
configure_file(chronos-plugin.pc.in ${CMAKE_CURRENT_BINARY_DIR}/chronos-plugin.pc @ONLY)
install(DIRECTORY include/chronos DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} COMPONENT sdk FILES_MATCHING PATTERN "*.h")
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/ChronosPluginConfig.cmake
  ${CMAKE_CURRENT_BINARY_DIR}/ChronosPluginConfigVersion.cmake cmake/plugin.map
  DESTINATION ${CHRONOS_SDK_CMAKE_DIR} COMPONENT sdk)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/chronos-plugin.pc DESTINATION share/pkgconfig COMPONENT sdk)
install(FILES abi-symbols.md DESTINATION ${CMAKE_INSTALL_DOCDIR}/sdk COMPONENT sdk)
if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/templates)
  install(DIRECTORY templates DESTINATION share/chronos COMPONENT sdk PATTERN hello.py EXCLUDE)
  install(PROGRAMS templates/executor_python/hello.py DESTINATION share/chronos/templates/executor_python COMPONENT sdk)
endif()
