# The Python of the distribution is compiled with profiles, and starts without the wrapper of a version manager.
set(Python3_ROOT_DIR /usr)
find_package(Python3 3.9 REQUIRED COMPONENTS Interpreter)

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
# Finds limits without a test, dead links, and messages that name unknown fields.
add_test(NAME lint.limits COMMAND sh ${CMAKE_CURRENT_SOURCE_DIR}/lib/limits_check.sh ${PROJECT_SOURCE_DIR})
add_test(NAME lint.links COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/lib/links_check.py ${PROJECT_SOURCE_DIR})
add_test(NAME lint.site COMMAND ${Python3_EXECUTABLE} -B ${PROJECT_SOURCE_DIR}/packaging/site/build.py ${PROJECT_BINARY_DIR}/site)
add_test(NAME lint.messages COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/lib/messages_check.py ${PROJECT_SOURCE_DIR})
add_test(NAME lint.codes COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/lib/codes_check.py ${PROJECT_SOURCE_DIR})
add_test(NAME lint.modules COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/lib/modules_check.py ${PROJECT_SOURCE_DIR})
add_test(NAME lint.modules_rules COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/lib/test_modules.py)
add_test(NAME stages.suite COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/stages/test_suite.py)
add_test(NAME stages.parallelism COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/stages/test_parallelism.py)
add_test(NAME lint.tidy_cache COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/lib/test_tidy.py -v)
foreach(language c tidy javascript python shell)
  add_test(NAME lint.${language} COMMAND sh ${CMAKE_CURRENT_SOURCE_DIR}/lib/lint.sh ${language})
  set_tests_properties(lint.${language} PROPERTIES SKIP_RETURN_CODE 77 COST 600 ENVIRONMENT CHRONOS_BUILD=${PROJECT_BINARY_DIR})
endforeach()
if(CMAKE_SIZEOF_VOID_P EQUAL 8) # as the baseline
  foreach(gate check languages test_gates)
    add_test(NAME abi.${gate} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/abi/gates/${gate}.py ${PROJECT_SOURCE_DIR})
  endforeach()
endif()
if(TARGET chronos)
  add_test(NAME lint.clock COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/lib/clock_check.py ${PROJECT_SOURCE_DIR}
    $<TARGET_FILE:chronos> $<TARGET_FILE:chronos-agent> $<TARGET_FILE:chronosctl> $<TARGET_FILE:chronos-plugin-host>
    $<TARGET_FILE:chronos-supervisor>)
  add_test(NAME lint.statements COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/lib/statements_check.py ${PROJECT_SOURCE_DIR}
    $<TARGET_FILE_DIR:chronosctl>)
  add_test(NAME lint.statements_test COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/lib/test_statements.py $<TARGET_FILE_DIR:chronosctl>)
endif()
if(TARGET chronos_api)
  add_test(NAME lint.api_calls COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/lib/api_calls_check.py ${CMAKE_NM}
    "$<FILTER:$<TARGET_OBJECTS:chronos_api>,EXCLUDE,cmake_pch>")
endif()
