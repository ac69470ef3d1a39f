cmake_minimum_required(VERSION 4.4)
project(chronos VERSION 0.10.0 LANGUAGES C)

# First options and checks, then the modules in the order of core/README.md: each includes only those before it.
set(CMAKE_MODULE_PATH ${PROJECT_SOURCE_DIR}/core/cmake)
include(GNUInstallDirs)
include(options)
include(dependencies)
include(modules)
include(tests)

set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
set(CHRONOS_PLUGIN_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/lib/chronos/plugins)

if(CHRONOS_TESTS)
  enable_testing() # before the first folder that adds a test
endif()
add_subdirectory(sdk)
add_subdirectory(plugins/as_cron)
add_subdirectory(plugins/run_cgroups)
set(module_folders
  lib/base lib/shell lib/sandbox lib/tls lib/yaml lib/auth lib/oidc lib/secrets lib/schedule lib/crontab lib/options lib/plugin lib/program lib/transport lib/http
  state state/values state/scheduler
  replication/raft replication/log replication/applier replication/snapshot replication/consensus replication/forward replication/membership
  replication/lease replication/cluster
  exec/isolation exec/trace exec/attempt exec/supervisor exec/agent_protocol
  model
  node/config node/trust node/backup node/job node/views node/runner node/agent_server node/web node/index node/forecast node/search node/api
  agent node/daemon ctl)
set(CHRONOS_MODULES "" CACHE STRING "Names of the modules to build, for work on one of them; empty: all")
if("${CHRONOS_PLUGINS}" STREQUAL "storage_lmdb;storage_sqlite;executor_shell;executor_http")
  unset(CHRONOS_PLUGINS CACHE) # a build folder of 0.1.0; the daemon loads executor_smtp, too
elseif("${CHRONOS_PLUGINS}" STREQUAL "storage_lmdb;storage_sqlite;executor_shell;executor_http;executor_smtp;executor_sql;executor_mqtt;executor_container")
  unset(CHRONOS_PLUGINS CACHE) # the default of an older build folder
endif()
set(CHRONOS_PLUGINS storage_lmdb storage_sqlite executor_shell executor_http executor_smtp executor_sql executor_mqtt executor_container executor_kubernetes CACHE STRING "Folders of plugins/ to build")
set(modules "")
foreach(folder ${module_folders})
  get_filename_component(module ${folder} NAME)
  if(NOT CHRONOS_MODULES OR module IN_LIST CHRONOS_MODULES)
    list(APPEND modules ${module})
    add_subdirectory(core/${folder})
  endif()
endforeach()
separate_arguments(omitted UNIX_COMMAND "${CHRONOS_OMIT}")
if(TARGET chronos_plugin AND NOT "dev" IN_LIST omitted)
  add_subdirectory(sdk/check)
endif()
list(TRANSFORM omitted PREPEND executor_)
foreach(plugin ${CHRONOS_PLUGINS})
  if(NOT plugin IN_LIST omitted)
    add_subdirectory(plugins/${plugin})
  endif()
endforeach()
if(TARGET executor_shell AND TARGET chronos_base)
  add_subdirectory(plugins/executor_files)
endif()
if(TARGET executor_shell AND TARGET chronos_shell AND NOT "executor_ssh" IN_LIST omitted)
  add_subdirectory(plugins/executor_ssh)
endif()
if(TARGET executor_container AND TARGET chronos_model)
  add_subdirectory(plugins/executor_container/labels)
endif()

install(FILES docs/man/chronosctl.1 docs/man/chronos-plugin-check.1 DESTINATION ${CMAKE_INSTALL_MANDIR}/man1)
install(FILES docs/man/chronos.yaml.5 DESTINATION ${CMAKE_INSTALL_MANDIR}/man5)
install(FILES docs/man/chronos-plugins.7 DESTINATION ${CMAKE_INSTALL_MANDIR}/man7)
install(FILES docs/man/chronos.8 docs/man/chronos-agent.8 docs/man/chronos-setup.8 DESTINATION ${CMAKE_INSTALL_MANDIR}/man8)
add_subdirectory(packaging)

# Keeps the directories of the sources, so that the links between the pages work.
install(FILES README.md CONTRIBUTING.md SECURITY.md LICENSE CHANGELOG.md configs/chronos.yaml DESTINATION ${CMAKE_INSTALL_DOCDIR})
install(DIRECTORY configs/prometheus configs/grafana DESTINATION ${CMAKE_INSTALL_DOCDIR}/configs)
install(FILES core/README.md DESTINATION ${CMAKE_INSTALL_DOCDIR}/core)
install(FILES packaging/README.md packaging/repo.md DESTINATION ${CMAKE_INSTALL_DOCDIR}/packaging)
install(FILES packaging/release/libraries.txt DESTINATION ${CMAKE_INSTALL_DOCDIR}/packaging/release)
install(DIRECTORY packaging/ansible packaging/container packaging/helm packaging/kubernetes DESTINATION ${CMAKE_INSTALL_DOCDIR}/packaging)
install(DIRECTORY docs DESTINATION ${CMAKE_INSTALL_DOCDIR} FILES_MATCHING PATTERN "*.md" PATTERN "*.png" PATTERN man EXCLUDE)
# Messages of older nodes and other sites name pages that have moved. Each gets a file with its new address.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS docs/moved.txt)
file(STRINGS docs/moved.txt moves REGEX "^(guides|operation)/[^# ]+ ")
foreach(move ${moves})
  string(REGEX MATCH "(.+) (.+)" move "${move}")
  set(stub ${PROJECT_BINARY_DIR}/moved/${CMAKE_MATCH_1})
  file(WRITE ${stub} "This page has moved to [${CMAKE_MATCH_2}](../${CMAKE_MATCH_2}).\n")
  get_filename_component(directory ${CMAKE_MATCH_1} DIRECTORY)
  install(FILES ${stub} DESTINATION ${CMAKE_INSTALL_DOCDIR}/docs/${directory})
endforeach()

add_custom_target(product) # without the tests
chronos_gather(product ${PROJECT_SOURCE_DIR})
if(CHRONOS_TESTS)
  add_subdirectory(tests)
endif()
