if(TARGET chronos_job_fixture)
  chronos_unit_test(snapshot_rebuild "tier=ci release" SOURCES test_rebuild.c USES chronos_snapshot chronos_job_fixture)
  target_link_options(test_snapshot_rebuild PRIVATE -Wl,--wrap=fsync -Wl,--wrap=rmdir)
endif()
