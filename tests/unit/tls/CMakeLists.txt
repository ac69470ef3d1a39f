chronos_unit_test(tls tier=main SOURCES test_tls.c certificates.c USES chronos_tls)
