foreach(test list pattern params)
  chronos_unit_test(values_${test} tier=main SOURCES test_${test}.c USES chronos_values)
endforeach()
