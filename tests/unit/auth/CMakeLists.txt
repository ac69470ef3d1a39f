foreach(test grants limiter password token tokens)
  chronos_unit_test(auth_${test} tier=main SOURCES test_${test}.c USES chronos_auth)
endforeach()
