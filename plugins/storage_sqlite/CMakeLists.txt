if(NOT SQLITE_FOUND)
  message(FATAL_ERROR "SQLite is missing: run packaging/install-dependencies.sh, or leave storage_sqlite out of CHRONOS_PLUGINS")
endif()
chronos_plugin(storage_sqlite
  SOURCES checkpoint.c connection.c cursor.c fault.c plugin.c schema.c store.c txn.c ../storage_ops.c
  USES PkgConfig::SQLITE Threads::Threads)

if(CHRONOS_TESTS AND TARGET chronos_plugin_check)
  chronos_test(conformance.sqlite tier=main COMMAND chronos_plugin_check ${CHRONOS_CHECK_ARGUMENTS} $<TARGET_FILE:storage_sqlite>)
  set_tests_properties(conformance.sqlite PROPERTIES TIMEOUT ${CHRONOS_HANGS_AFTER} PROCESSORS ${CHRONOS_COMPUTES})
endif()
