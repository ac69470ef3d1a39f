# Power cuts of a single node. See README.md.
if(CHRONOS_SANITIZE OR NOT TARGET storage_lmdb OR NOT TARGET storage_sqlite)
  return() # sanitizers replace the same functions of libc
endif()
# A library of its own: its functions come before those of libc, also for libraries and plugins.
add_library(power_disk SHARED ../clock/threads.c disk.c pages.c names.c cut.c shared.c)
target_include_directories(power_disk PUBLIC ../clock)
target_link_libraries(power_disk PRIVATE chronos_flags)
target_compile_options(power_disk PRIVATE -U_FORTIFY_SOURCE -fvisibility=default)
set(has_move 0)
if(EXISTS ${PROJECT_SOURCE_DIR}/core/replication/cluster/upgrade.c)
  set(has_move 1)
endif()
add_executable(chronos-power main.c life.c jobs.c promises.c released.c)
target_compile_definitions(chronos-power PRIVATE PLUGIN_DIRECTORY="${CHRONOS_PLUGIN_OUTPUT_DIRECTORY}"
  HAS_MOVE=${has_move})
target_link_libraries(chronos-power PRIVATE chronos_flags power_disk chronos_cluster)
add_dependencies(chronos-power storage_lmdb storage_sqlite)

# The log is cut after some hundred entries: the program has copies of these modules, built with other limits.
file(MD5 ${CMAKE_CURRENT_LIST_FILE} version) # a new path, because ccache does not see a header that hides another one
set(small ${CMAKE_CURRENT_BINARY_DIR}/small/${version})
function(power_limits file)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/core/${file})
  file(READ ${PROJECT_SOURCE_DIR}/core/${file} text)
  foreach(limit ${ARGN})
    string(REGEX MATCH "^[A-Z_]+" name ${limit})
    string(REGEX REPLACE "${name} = [^,}/]*" "${limit} " changed "${text}")
    if(changed STREQUAL text)
      message(FATAL_ERROR "core/${file} has no ${name}: adapt tests/power/CMakeLists.txt")
    endif()
    set(text "${changed}")
  endforeach()
  file(CONFIGURE OUTPUT ${small}/${file} CONTENT "${text}" @ONLY)
endfunction()
power_limits(lib/base/limits.h "TRAILING_ENTRIES = 60" "TRAILING_BYTES = 64 << 10")
if(EXISTS ${PROJECT_SOURCE_DIR}/core/replication/log/segment.h)
  power_limits(replication/log/segment.h "SEGMENT_BYTES = 24 << 10")
  power_limits(replication/log/writer.c "CUT_SLACK_ENTRIES = 20" "CUT_SLACK_BYTES = 16 << 10")
endif()
foreach(module log snapshot consensus)
  get_target_property(sources chronos_${module} SOURCES)
  foreach(source ${sources})
    if(EXISTS ${small}/replication/${module}/${source})
      target_sources(chronos-power PRIVATE ${small}/replication/${module}/${source})
    else()
      target_sources(chronos-power PRIVATE ${PROJECT_SOURCE_DIR}/core/replication/${module}/${source})
    endif()
  endforeach()
endforeach()
target_include_directories(chronos-power BEFORE PRIVATE ${small})

foreach(backend lmdb sqlite)
  chronos_test(power.seeds.${backend} tier=ci COMMAND chronos-power ${backend} 1-100)
  set_tests_properties(power.seeds.${backend} PROPERTIES TIMEOUT 600 PROCESSORS ${CHRONOS_COMPUTES})
endforeach()
# Planted bugs: a file or directory is never synced.
foreach(lost lmdb:/log/ sqlite:/log/ lmdb:/node)
  string(REPLACE ":" ";" arguments ${lost})
  list(GET arguments 0 backend)
  list(GET arguments 1 part)
  string(MAKE_C_IDENTIFIER "${part}" name)
  chronos_test(power.finds.${backend}.${name} tier=ci COMMAND chronos-power ${backend} 1-200 -f -l ${part})
  set_tests_properties(power.finds.${backend}.${name} PROPERTIES TIMEOUT 600)
endforeach()

# Seeds that once failed.
# A second power cut during the first start, while the node makes its state anew.
chronos_test(power.kept.first_start tier=ci COMMAND chronos-power sqlite 827711818986)
# A power cut just after a file of the log is used again, following an upgrade.
chronos_test(power.kept.reused_file tier=ci COMMAND chronos-power lmdb 268906626270)
# The first start is killed before it syncs the log, and the power fails during the second.
chronos_test(power.kept.killed_first_start tier=ci COMMAND chronos-power sqlite 987779337891)
# A power cut soon after a start has emptied the WAL.
chronos_test(power.kept.truncated_wal tier=ci COMMAND chronos-power sqlite 263877565)
