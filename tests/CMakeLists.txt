find_package(Python3 3.15 REQUIRED COMPONENTS Interpreter)
# Tests also start Python as other users, who may not reach a version manager in a home directory. Its wrapper is slow, too.
execute_process(COMMAND ${Python3_EXECUTABLE} -c "import os, sys; print(os.path.realpath(sys.executable))"
  OUTPUT_VARIABLE Python3_EXECUTABLE OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)

# Link-time optimisation would compile the libraries again for each of hundreds of programs, and would bypass their --wrap.
if(CMAKE_INTERPROCEDURAL_OPTIMIZATION)
  set(CMAKE_INTERPROCEDURAL_OPTIMIZATION OFF)
  add_link_options(-fno-lto)
endif()

# Stops a program at a broken invariant, and can scramble messages. The linker takes these objects, and so never pulls those of chronos_base.
add_library(chronos_invariants OBJECT lib/invariant.c lib/scramble.c)
target_link_libraries(chronos_invariants PRIVATE chronos_flags chronos_base)
# In the same way, borrowed bytes become unreadable when their life ends. The lock of that file would hide races from TSan.
if(NOT CHRONOS_SANITIZE MATCHES thread)
  target_sources(chronos_invariants PRIVATE lib/borrow.c)
endif()
if(CHRONOS_SANITIZE MATCHES address AND TARGET chronos)
  target_sources(chronos PRIVATE lib/borrow.c)
endif()

add_subdirectory(clock)
# Unit tests: one folder for each module, built with that module.
foreach(module ${modules})
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/unit/${module}/CMakeLists.txt)
    add_subdirectory(unit/${module})
  endif()
endforeach()
# Tests of executor plugins, if the plugin is built.
add_subdirectory(unit/executors)
if("scheduler" IN_LIST modules AND "raft" IN_LIST modules AND NOT CHRONOS_ONLY_TESTS)
  add_subdirectory(sim)
  add_subdirectory(replay)
endif()
if("cluster" IN_LIST modules)
  add_subdirectory(power)
endif()
if("daemon" IN_LIST modules)
  add_subdirectory(agents)
  add_subdirectory(openapi)
  add_subdirectory(integration)
  add_subdirectory(world)
endif()
if(CHRONOS_FUZZ)
  add_subdirectory(fuzz)
endif()
if(CHRONOS_SANITIZE)
  return() # the tests below do not run what was built
endif()
add_subdirectory(web)
add_subdirectory(${PROJECT_SOURCE_DIR}/packaging/tests packaging)
foreach(folder docker kubernetes year)
  chronos_python_tests(${folder}/*.py)
endforeach()
# Finds limits without a test, dead links, and messages that name unknown fields.
chronos_test(lint.limits tier=ci COMMAND sh ${CMAKE_CURRENT_SOURCE_DIR}/lib/limits_check.sh ${PROJECT_SOURCE_DIR})
chronos_test(lint.links tier=ci COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/lib/links_check.py ${PROJECT_SOURCE_DIR})
chronos_test(lint.site tier=ci COMMAND ${Python3_EXECUTABLE} -B ${PROJECT_SOURCE_DIR}/packaging/site/build.py ${PROJECT_BINARY_DIR}/site)
chronos_test(lint.messages tier=ci COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/lib/messages_check.py ${PROJECT_SOURCE_DIR})
chronos_test(lint.codes tier=ci COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/lib/codes_check.py ${PROJECT_SOURCE_DIR})
chronos_test(lint.survey tier=ci COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/bench/survey_tables.py)
chronos_test(lint.modules tier=ci COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/lib/modules_check.py ${PROJECT_SOURCE_DIR})
chronos_test(lint.modules_rules tier=ci COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/lib/test_modules.py)
chronos_test(stages.suite tier=ci COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/stages/test_suite.py)
chronos_test(stages.parallelism tier=ci COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/stages/test_parallelism.py)
chronos_test(lint.tidy_cache tier=ci COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/lib/test_tidy.py -v)
chronos_test(stages.changed tier=ci COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/stages/test_changed.py ${PROJECT_BINARY_DIR})
chronos_test(lint.tiers tier=ci COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/stages/tiers_check.py ${PROJECT_BINARY_DIR})
chronos_test(lint.tiers_rules tier=ci COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/stages/test_tiers.py)
set(lint sh ${CMAKE_CURRENT_SOURCE_DIR}/lib/lint.sh)
# For `long trixie_gate`. On Debian 12, which CI uses, a missing clang-format is a failure.
chronos_test(lint.c tier=ci MAY_SKIP "only Debian 12 has clang-format 14, and other versions format differently" COMMAND ${lint} c)
chronos_test(lint.tidy "tier=ci background" COMMAND ${lint} tidy)
foreach(language javascript python shell)
  chronos_test(lint.${language} tier=ci COMMAND ${lint} ${language})
endforeach()
set_tests_properties(lint.c lint.tidy lint.javascript lint.python lint.shell PROPERTIES SKIP_RETURN_CODE 77 COST 600
  ENVIRONMENT CHRONOS_BUILD=${PROJECT_BINARY_DIR})
if(CMAKE_SIZEOF_VOID_P EQUAL 8) # as the baseline
  foreach(gate check languages test_gates)
    chronos_test(abi.${gate} tier=ci COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/abi/gates/${gate}.py ${PROJECT_SOURCE_DIR})
  endforeach()
endif()
if(TARGET chronos)
  chronos_test(lint.clock tier=ci COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/lib/clock_check.py ${PROJECT_SOURCE_DIR}
    $<TARGET_FILE:chronos> $<TARGET_FILE:chronos-agent> $<TARGET_FILE:chronosctl> $<TARGET_FILE:chronos-plugin-host>
    $<TARGET_FILE:chronos-supervisor>)
  chronos_test(lint.statements tier=ci COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/lib/statements_check.py ${PROJECT_SOURCE_DIR}
    $<TARGET_FILE_DIR:chronosctl>)
  chronos_test(lint.statements_test tier=ci COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/lib/test_statements.py $<TARGET_FILE_DIR:chronosctl>)
endif()
if(TARGET chronos_api)
  chronos_test(lint.api_calls tier=ci COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/lib/api_calls_check.py ${CMAKE_NM}
    "$<FILTER:$<TARGET_OBJECTS:chronos_api>,EXCLUDE,cmake_pch>")
endif()
