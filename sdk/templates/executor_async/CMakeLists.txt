cmake_minimum_required(VERSION 3.18)
project(executor_hello VERSION 1.0.0 LANGUAGES C)

set(CMAKE_C_STANDARD 99)
find_package(ChronosPlugin REQUIRED)
find_package(Threads REQUIRED)

chronos_add_plugin(executor_hello SOURCES executor_hello.c LINK Threads::Threads)
target_compile_options(executor_hello PRIVATE -Wall -Wextra)
install(TARGETS executor_hello LIBRARY DESTINATION ${CHRONOS_PLUGIN_DIR})

enable_testing()
add_test(NAME check COMMAND ${CHRONOS_PLUGIN_CHECK} --job [[{"name": "reader"}]] --job [[{"delay": "1h"}]] $<TARGET_FILE:executor_hello>)
