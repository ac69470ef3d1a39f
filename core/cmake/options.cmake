# Compiler options for everything: C23, warnings, hidden symbols, hardening.
option(CHRONOS_TESTS "Build the tests" ON)
option(CHRONOS_FUZZ "Build the libFuzzer targets (clang)" OFF)
option(CHRONOS_COVERAGE "Count the branches that programs take, for tests/coverage/run.sh (clang)" OFF)
set(CHRONOS_SANITIZE "" CACHE STRING "Sanitizers, as in -fsanitize=: address,undefined or thread")
option(CHRONOS_WERROR "Treat warnings as errors, as CI does" OFF)
option(CHRONOS_LTO "Optimise at link time, as the packages do (gcc)" OFF)
option(CHRONOS_FAST_BUILD "Compile faster: optimise rarely used modules less, and override CHRONOS_LTO" OFF)
set(CHRONOS_OMIT "" CACHE STRING "Optional packages whose programs are not built, with blanks between them: container kubernetes mqtt sql ssh dev")

find_package(PkgConfig REQUIRED)
if(CHRONOS_TESTS)
  pkg_check_modules(CMOCKA IMPORTED_TARGET cmocka)
  if(NOT CMOCKA_FOUND)
    message(STATUS "cmocka is missing: building without tests (packaging/install-dependencies.sh test installs it)")
    set(CHRONOS_TESTS OFF)
  endif()
endif()
# A newer compiler has new warnings, which must not stop an installation.
set(werror "")
if(CHRONOS_WERROR AND NOT CHRONOS_WERROR STREQUAL "AUTO") # the default in build directories of 0.4.0
  set(werror -Werror)
endif()

set(oldest_GNU 16)
set(oldest_Clang 22)
if(CMAKE_CROSSCOMPILING) # The cross compiler for the archives for arm64 is one version behind.
  set(oldest_GNU 15)
endif()
if(CMAKE_C_COMPILER_VERSION VERSION_LESS "${oldest_${CMAKE_C_COMPILER_ID}}")
  message(FATAL_ERROR "Chronos needs GCC ${oldest_GNU} or Clang ${oldest_Clang}, but ${CMAKE_C_COMPILER} has version ${CMAKE_C_COMPILER_VERSION}. "
    "packaging/install-toolchain.sh installs GCC.")
endif()

set(CMAKE_C_STANDARD 23)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_C_EXTENSIONS OFF)
set(CMAKE_C_VISIBILITY_PRESET hidden)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_PCH_PROLOGUE "") # the default marks precompiled headers as system headers, which hides their warnings
set(CMAKE_C_ARCHIVE_FINISH "") # ar writes the index itself, so ranlib would only read each library again
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE RelWithDebInfo CACHE STRING "Build type" FORCE)
endif()

if(CHRONOS_LTO AND NOT CHRONOS_FAST_BUILD AND CMAKE_C_COMPILER_ID STREQUAL "GNU")
  set(CMAKE_INTERPROCEDURAL_OPTIMIZATION ON)
  if(CHRONOS_TESTS) # The programs of tests link the same libraries without it; see tests/CMakeLists.txt.
    list(APPEND CMAKE_C_COMPILE_OPTIONS_IPO -ffat-lto-objects)
  endif()
endif()

include(CheckPIESupported)
check_pie_supported()

add_library(chronos_flags INTERFACE)
target_compile_definitions(chronos_flags INTERFACE _GNU_SOURCE CHRONOS_VERSION="${PROJECT_VERSION}")
target_compile_options(chronos_flags INTERFACE
  -Wall -Wextra ${werror} -Wshadow -Wstrict-prototypes -Wmissing-prototypes -Wpointer-arith -Wformat=2 -Wvla
  -Wimplicit-fallthrough -Wundef -Wwrite-strings -fno-common -fstack-protector-strong)
target_link_options(chronos_flags INTERFACE -Wl,-z,relro -Wl,-z,now -Wl,-z,noexecstack)
if(CHRONOS_FAST_BUILD AND CMAKE_C_COMPILER_ID STREQUAL "GNU")
  # Processors reorder instructions themselves, and only messages need the origin of a macro's tokens.
  target_compile_options(chronos_flags INTERFACE -fno-schedule-insns2 -ftrack-macro-expansion=0)
  # These passes take a fifteenth of the compiler's time, and hardly change this code.
  target_compile_options(chronos_flags INTERFACE -fno-tree-vectorize -fno-gcse -fno-expensive-optimizations -fno-ipa-icf -fno-ipa-modref
    -fno-rerun-cse-after-loop)
endif()
if(CHRONOS_TESTS) # hundreds of programs, and gold links one in half of ld's time
  find_program(CHRONOS_GOLD ld.gold)
  if(CHRONOS_GOLD) # With link-time optimisation, gold does not find __cpu_model of libgcc.
    target_link_options(chronos_flags INTERFACE $<$<NOT:$<BOOL:$<TARGET_PROPERTY:INTERPROCEDURAL_OPTIMIZATION>>>:-fuse-ld=gold>)
  endif()
else()
  # Packed relocations make the daemon 60 KB smaller. The loader of an older glibc refuses them; a linker without them only warns.
  include(CheckCSourceCompiles)
  set(CMAKE_REQUIRED_LINK_OPTIONS -Wl,-z,pack-relative-relocs -Wl,--fatal-warnings)
  check_c_source_compiles("#include <features.h>
    _Static_assert(__GLIBC_PREREQ(2, 36), \"\");
    int main(void) { return 0; }" CHRONOS_PACKS_RELOCATIONS)
  unset(CMAKE_REQUIRED_LINK_OPTIONS)
  if(CHRONOS_PACKS_RELOCATIONS)
    target_link_options(chronos_flags INTERFACE -Wl,-z,pack-relative-relocs)
  endif()
endif()
if(CHRONOS_SANITIZE)
  target_compile_options(chronos_flags INTERFACE -fsanitize=${CHRONOS_SANITIZE} -fno-omit-frame-pointer
    -fno-sanitize-recover=all)
  target_link_options(chronos_flags INTERFACE -fsanitize=${CHRONOS_SANITIZE})
  if(CHRONOS_SANITIZE MATCHES address AND CMAKE_C_COMPILER_ID STREQUAL "Clang")
    target_compile_definitions(chronos_flags INTERFACE __SANITIZE_ADDRESS__) # gcc defines it itself
  endif()
elseif(NOT CMAKE_BUILD_TYPE STREQUAL "Debug")
  target_compile_options(chronos_flags INTERFACE -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2)
  # Unwind tables are an eighth of a program, and no code of Chronos unwinds a stack. Debuggers find them in the debug information instead.
  target_compile_options(chronos_flags INTERFACE -fno-asynchronous-unwind-tables -fno-unwind-tables)
  target_compile_options(chronos_flags INTERFACE -ffunction-sections -fdata-sections)
  target_link_options(chronos_flags INTERFACE -Wl,--gc-sections)
  if(CMAKE_C_COMPILER_ID STREQUAL "GNU") # the padding is a twentieth of the code; loops stay aligned
    target_compile_options(chronos_flags INTERFACE -fno-align-functions -fno-align-jumps -fno-align-labels)
  endif()
endif()
# The fuzzer needs the coverage of the code that a fuzz target calls, or it would search blindly. It could watch comparisons, too
# (fuzzer-no-link), but that takes half of the time of all tests in this build, and finds no more in the time that the targets have.
if(CHRONOS_FUZZ)
  target_compile_options(chronos_flags INTERFACE -fsanitize-coverage=inline-8bit-counters,pc-table)
  target_link_options(chronos_flags INTERFACE -fsanitize-coverage=inline-8bit-counters,pc-table)
endif()
# Tests kill most processes and clean their environment. So the path is compiled in, and the counters are in a mapped file (%c), which all
# processes of one program share (%m). The updates are atomic, because a lost one makes llvm-cov compute a count for a branch that never ran.
if(CHRONOS_COVERAGE)
  target_compile_options(chronos_flags INTERFACE -fprofile-instr-generate=${PROJECT_BINARY_DIR}/profiles/%m%c.profraw -fcoverage-mapping
    -fprofile-update=atomic "SHELL:-mllvm -runtime-counter-relocation")
  # Otherwise static functions of the same name share their counters if their files have the same name, such as two check.c.
  target_compile_options(chronos_flags INTERFACE -funique-internal-linkage-names)
  target_link_options(chronos_flags INTERFACE -fprofile-instr-generate)
endif()
# The release build keeps its assertions.
string(REPLACE "-DNDEBUG" "" CMAKE_C_FLAGS_RELEASE "${CMAKE_C_FLAGS_RELEASE}")
string(REPLACE "-DNDEBUG" "" CMAKE_C_FLAGS_RELWITHDEBINFO "${CMAKE_C_FLAGS_RELWITHDEBINFO}")
string(REPLACE "-DNDEBUG" "" CMAKE_C_FLAGS_MINSIZEREL "${CMAKE_C_FLAGS_MINSIZEREL}")
