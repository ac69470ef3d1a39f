foreach(thing schedule_pool zone zone_refresh zoneinfo cron_parse schedule schedule_count schedule_dst schedule_property schedule_words day_fields repeat interval picked calendar moves)
  chronos_unit_test(${thing} tier=main SOURCES test_${thing}.c support.c USES chronos_schedule chronos_base)
endforeach()
