foreach(name router query proxies)
  chronos_unit_test(http_${name} SOURCES test_${name}.c USES chronos_http)
endforeach()
foreach(name table server limits listen file stream compress)
  chronos_unit_test(http_${name} SOURCES test_${name}.c harness.c ../tls/certificates.c USES chronos_http)
endforeach()
# The same tests through TLS.
foreach(name table server limits file stream compress)
  chronos_unit_test(https_${name} SOURCES test_${name}.c harness.c ../tls/certificates.c USES chronos_http)
  target_compile_definitions(test_https_${name} PRIVATE HARNESS_TLS=true)
endforeach()
chronos_unit_test(http_secure SOURCES test_secure.c harness.c ../tls/certificates.c USES chronos_http)
target_compile_definitions(test_http_secure PRIVATE HARNESS_TLS=true)
# No deadline of the server passes because the machine is slow.
foreach(test http_table https_table http_server https_server http_limits https_limits http_file https_file http_stream https_stream
             http_compress https_compress http_secure)
  target_sources(test_${test} PRIVATE still_clock.c)
  target_link_libraries(test_${test} PRIVATE chronos_stepped_clock)
  target_link_options(test_${test} PRIVATE -Wl,--wrap=timer_now_ms,--wrap=clock_monotonic_ns)
endforeach()

# Not a test: measures the server together with wrk (see bench_server.c).
add_executable(http_bench_server EXCLUDE_FROM_ALL bench_server.c)
target_link_libraries(http_bench_server PRIVATE chronos_flags chronos_http)
