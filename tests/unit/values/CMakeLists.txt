foreach(test pattern params)
  chronos_unit_test(values_${test} SOURCES test_${test}.c USES chronos_values)
endforeach()
