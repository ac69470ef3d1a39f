# chronos_module(<name> [EXCEPT <file>...] [GENERATED <file>...] [PRECOMPILE <header>] [USES <module or library>...])
# One static library of all C files in and below the folder, without those of other modules there.
# USES names the modules that it may include (core/README.md).
# PRECOMPILE names a large header that most files of the module include.
function(chronos_module name)
  cmake_parse_arguments(arg "" "PRECOMPILE" "EXCEPT;GENERATED;USES" ${ARGN})
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.c)
  list(REMOVE_ITEM sources ${arg_EXCEPT} "")
  file(GLOB inner_modules RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} */CMakeLists.txt)
  foreach(inner ${inner_modules})
    get_filename_component(inner ${inner} DIRECTORY)
    list(FILTER sources EXCLUDE REGEX "^${inner}/")
  endforeach()
  add_library(chronos_${name} STATIC ${sources} ${arg_GENERATED})
  target_include_directories(chronos_${name} PUBLIC ${PROJECT_SOURCE_DIR}/core)
  target_link_libraries(chronos_${name} PRIVATE chronos_flags PUBLIC ${arg_USES})
  # The tests spend little time in these large modules, which compile much faster without optimisation.
  if((CHRONOS_SANITIZE OR CMAKE_BUILD_TYPE STREQUAL "Quick")
      AND name MATCHES "^(agent|api|backup|config|crontab|ctl|job|membership|model|oidc|trust|views)$")
    target_compile_options(chronos_${name} PRIVATE -O0 -Wno-cpp) # _FORTIFY_SOURCE has no effect then, and says so
  endif()

  # A node spends little time in these modules. Unlike -O0, -Og keeps _FORTIFY_SOURCE.
  if(CHRONOS_FAST_BUILD AND name MATCHES "^(agent|backup|config|crontab|ctl|membership|oidc|trust)$")
    target_compile_options(chronos_${name} PRIVATE -Og)
  endif()

  # Only in quick builds with gcc. Published packages do not depend on it, and the gate's build with clang finds missing includes.
  if(arg_PRECOMPILE AND CMAKE_C_COMPILER_ID STREQUAL "GNU" AND (CHRONOS_FAST_BUILD OR CMAKE_BUILD_TYPE MATCHES "^(Quick|Debug)$"))
    # No absolute path, so that checkouts share ccache's results.
    target_precompile_headers(chronos_${name} PRIVATE <stdio.h> <stdlib.h> <string.h> <${arg_PRECOMPILE}>)
  endif()
endfunction()

# chronos_plugin(<name> SOURCES <file>... [USES <library>...])
# A bundled plugin, built exactly as chronos_add_plugin() of the SDK builds any other: it sees only sdk/.
function(chronos_plugin name)
  cmake_parse_arguments(arg "" "" "SOURCES;USES" ${ARGN})
  add_library(${name} MODULE ${arg_SOURCES})
  target_link_libraries(${name} PRIVATE chronos_flags chronos_sdk ${arg_USES})
  target_link_options(${name} PRIVATE -Wl,--version-script=${PROJECT_SOURCE_DIR}/sdk/cmake/plugin.map -Wl,-z,nodelete)
  if(NOT CHRONOS_SANITIZE)
    target_link_options(${name} PRIVATE -Wl,-z,defs)
  endif()
  set_target_properties(${name} PROPERTIES PREFIX "" LIBRARY_OUTPUT_DIRECTORY ${CHRONOS_PLUGIN_OUTPUT_DIRECTORY})
  install(TARGETS ${name} LIBRARY DESTINATION lib/chronos/plugins)
endfunction()

# chronos_gather(<target> <folder>): the target depends on what a plain build makes in and below the folder so far.
function(chronos_gather target folder)
  get_directory_property(parts DIRECTORY ${folder} BUILDSYSTEM_TARGETS)
  foreach(part ${parts})
    get_target_property(is_excluded ${part} EXCLUDE_FROM_ALL)
    if(NOT is_excluded)
      add_dependencies(${target} ${part})
    endif()
  endforeach()
  get_directory_property(folders DIRECTORY ${folder} SUBDIRECTORIES)
  foreach(inner ${folders})
    chronos_gather(${target} ${inner})
  endforeach()
endfunction()
