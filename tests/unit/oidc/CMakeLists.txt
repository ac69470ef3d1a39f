foreach(test id_token metadata flow)
  chronos_unit_test(oidc_${test} tier=main SOURCES test_${test}.c signer.c USES chronos_oidc)
endforeach()
