chronos_module(plugin USES chronos_base chronos_options chronos_sdk PkgConfig::CRYPTO Threads::Threads ${CMAKE_DL_LIBS})
