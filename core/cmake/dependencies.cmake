# Every library comes from a package of the distribution; docs/internals/libraries.md says what each one is for.
find_package(Threads REQUIRED)
pkg_check_modules(UV REQUIRED IMPORTED_TARGET libuv>=1.42)
pkg_check_modules(CJSON REQUIRED IMPORTED_TARGET libcjson)
pkg_check_modules(YAML REQUIRED IMPORTED_TARGET yaml-0.1)
pkg_check_modules(LMDB IMPORTED_TARGET lmdb<1)
if(NOT LMDB_FOUND)
  message(FATAL_ERROR "Chronos needs LMDB 0.9; version 1 has another file format. Run packaging/install-dependencies.sh, "
    "or install LMDB 0.9 and add the directory of its lmdb.pc to PKG_CONFIG_PATH.")
endif()
pkg_check_modules(SQLITE IMPORTED_TARGET sqlite3) # for storage_sqlite alone
pkg_check_modules(CURL REQUIRED IMPORTED_TARGET libcurl>=7.76) # as in RHEL 9
pkg_check_modules(CRYPTO REQUIRED IMPORTED_TARGET libcrypto)
pkg_check_modules(CRYPT REQUIRED IMPORTED_TARGET libxcrypt)
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(ZLIB REQUIRED IMPORTED_TARGET zlib)
pkg_check_modules(SSL REQUIRED IMPORTED_TARGET libssl>=3.0)
pkg_check_modules(PQ IMPORTED_TARGET libpq) # for executor_sql alone
pkg_check_modules(MOSQUITTO IMPORTED_TARGET libmosquitto) # for executor_mqtt alone
pkg_check_modules(ICAL libical>=3 libical<4) # headers alone: chronosctl loads it when a file of holidays needs it

# llhttp is a shared library on Fedora and Debian 13. On Debian 12 and Ubuntu 24.04 the package contains its generated C sources.
set(LLHTTP_SOURCES "$ENV{LLHTTP_SOURCES}" CACHE PATH "An unpacked release of llhttp, to use instead of the distribution's")
find_library(LLHTTP_LIBRARY llhttp)
if(LLHTTP_LIBRARY AND NOT LLHTTP_SOURCES)
  add_library(llhttp INTERFACE)
  target_link_libraries(llhttp INTERFACE ${LLHTTP_LIBRARY})
else()
  find_path(LLHTTP_CODE llhttp.c PATHS ${LLHTTP_SOURCES} /usr/share/llhttp PATH_SUFFIXES src NO_DEFAULT_PATH)
  find_path(LLHTTP_INCLUDE llhttp.h PATHS ${LLHTTP_SOURCES} /usr/share/include/llhttp PATH_SUFFIXES include NO_DEFAULT_PATH)
  if(NOT LLHTTP_CODE OR NOT LLHTTP_INCLUDE)
    message(FATAL_ERROR "llhttp is missing: run packaging/install-dependencies.sh, or set LLHTTP_SOURCES to an unpacked release of it")
  endif()
  add_library(llhttp STATIC ${LLHTTP_CODE}/api.c ${LLHTTP_CODE}/http.c ${LLHTTP_CODE}/llhttp.c)
  target_compile_definitions(llhttp PRIVATE LLHTTP_STRICT_MODE=1)
  target_include_directories(llhttp SYSTEM PUBLIC ${LLHTTP_INCLUDE})
endif()
