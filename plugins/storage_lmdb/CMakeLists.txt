chronos_plugin(storage_lmdb
  SOURCES checkpoint.c cursor.c damage.c fault.c format.c plugin.c readers.c store.c table.c txn.c ../storage_ops.c
  USES PkgConfig::LMDB Threads::Threads)

if(CHRONOS_TESTS AND TARGET chronos_plugin_check)
  chronos_test(conformance.lmdb tier=main COMMAND chronos_plugin_check ${CHRONOS_CHECK_ARGUMENTS} $<TARGET_FILE:storage_lmdb>)
  set_tests_properties(conformance.lmdb PROPERTIES TIMEOUT ${CHRONOS_HANGS_AFTER} PROCESSORS ${CHRONOS_COMPUTES})
endif()
