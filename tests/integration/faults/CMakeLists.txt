# First tests the checks and the work folders. Then runs both cluster sizes, each with another backend, under a mix of faults
# (docs/internals/faults.md).
if(CHRONOS_SANITIZE)
  return() # the preloaded library would come before the sanitizer
endif()
set(faults_environment "CHRONOS_BUILD=${PROJECT_BINARY_DIR};PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR}/..")
foreach(name check_acknowledged check_autonomous check_hosts check_pipelines check_registers check_slots work_folder)
  add_test(NAME faults.${name} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/test_${name}.py)
  set_tests_properties(faults.${name} PROPERTIES LABELS integration TIMEOUT 120 ENVIRONMENT "${faults_environment}")
endforeach()

# Each takes 150 s including start, recovery and checks. They start first, one at a time. The seed is fixed, so that a failure can be
# repeated; run.py --all uses new seeds.
foreach(size_and_backend "3 lmdb" "5 sqlite")
  separate_arguments(pair UNIX_COMMAND ${size_and_backend})
  list(GET pair 0 size)
  list(GET pair 1 backend)
  add_test(NAME faults.mix.${size} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/run.py
    --nodes ${size} --backend ${backend} --minutes 1.8 --seed 13)
  set_tests_properties(faults.mix.${size} PROPERTIES LABELS faults RESOURCE_LOCK faults COST 2000 TIMEOUT 600
    ENVIRONMENT "${faults_environment}")
endforeach()

add_test(NAME faults.hosts COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/run_hosts.py --backend lmdb --seed 2)
set_tests_properties(faults.hosts PROPERTIES LABELS faults RESOURCE_LOCK faults COST 2000 TIMEOUT 600 ENVIRONMENT "${faults_environment}")
