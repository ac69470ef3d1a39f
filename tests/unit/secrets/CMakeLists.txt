foreach(test keyring variable)
  chronos_unit_test(secrets_${test} tier=main SOURCES test_${test}.c USES chronos_secrets)
endforeach()
