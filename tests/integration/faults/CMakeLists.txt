# First tests the checks and the work folders. Then runs both cluster sizes, each with another backend, under a mix of faults
# (docs/internals/faults.md).
if(CHRONOS_SANITIZE)
  return() # the preloaded library would come before the sanitizer
endif()
set(faults_environment "CHRONOS_BUILD=${PROJECT_BINARY_DIR}")
function(chronos_faults_test name file declaration)
  chronos_test(faults.${name} "${declaration}" COMMAND ${Python3_EXECUTABLE} -B ${file})
  set_tests_properties(faults.${name} PROPERTIES TIMEOUT ${CHRONOS_HANGS_AFTER} ENVIRONMENT "${faults_environment}")
endfunction()
chronos_python_tests(*.py chronos_faults_test)

set(run ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/run.py)
set(run_hosts ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/run_hosts.py)

# These bound how late a run may start, so their verdict needs a machine that keeps up: they are in `long`, and run one at a time.
# Together, the two seeds draw each kind of restart, stop and power cut.
chronos_test(faults.mix.3 "tier=long part=faults" COMMAND ${run} --nodes 3 --backend lmdb --seed 14)
chronos_test(faults.mix.5 "tier=long part=faults" COMMAND ${run} --nodes 5 --backend sqlite --seed 13)
chronos_test(faults.hosts "tier=long part=faults" COMMAND ${run_hosts} --backend lmdb)
set_tests_properties(faults.mix.3 faults.mix.5 faults.hosts PROPERTIES RESOURCE_LOCK faults COST 2000 TIMEOUT 900
  ENVIRONMENT "${faults_environment}")

foreach(backend lmdb sqlite)
  chronos_long_test(hosts.${backend} "tier=long part=disasters" ${run_hosts} --backend ${backend} --rounds 4)
endforeach()
chronos_long_test(nodes "tier=long part=disasters" ${run} --all --fault disasters --faults 5)
chronos_long_test(upgrade_of_nodes "tier=long part=faults" ${run} --upgrade --seed 18)
chronos_long_test(upgrade_of_hosts "tier=long part=faults" ${run_hosts} --upgrade)
chronos_long_test(without_tokens "tier=long part=faults" ${run} --no-tokens --fault disasters --faults 5)
chronos_long_test(nodes_without_syncs "tier=long part=faults" sh tests/integration/faults/without_syncs.sh nodes)
chronos_long_test(agents_without_syncs "tier=long part=faults" sh tests/integration/faults/without_syncs.sh agents)
