foreach(name router query)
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
if(NOT CHRONOS_ONLY_TESTS) # they also check the memory of a connection, which a sanitized build cannot
  set_tests_properties(unit.http_limits unit.https_limits PROPERTIES LABELS "")
endif()
chronos_unit_test(http_secure SOURCES test_secure.c harness.c ../tls/certificates.c USES chronos_http)
target_compile_definitions(test_http_secure PRIVATE HARNESS_TLS=true)

# Not a test: measures the server together with wrk (see bench_server.c).
add_executable(http_bench_server EXCLUDE_FROM_ALL bench_server.c)
target_link_libraries(http_bench_server PRIVATE chronos_flags chronos_http)
