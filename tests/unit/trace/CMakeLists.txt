foreach(test context exporter)
  chronos_unit_test(trace_${test} "tier=main part=threads" SOURCES test_${test}.c USES chronos_trace)
endforeach()
target_link_options(test_trace_exporter PRIVATE -Wl,--wrap=curl_easy_perform)
