chronos_module(base USES PkgConfig::CJSON Threads::Threads)
# Only the users of timer.h link libuv; the agent and chronosctl do not load it.
set_property(SOURCE timer.c APPEND PROPERTY INCLUDE_DIRECTORIES ${UV_INCLUDE_DIRS})
