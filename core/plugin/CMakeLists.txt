chronos_module(plugin
  SOURCES abi_status.c call.c descriptor.c extensions.c host.c instance.c load.c loop.c reference_guard.c registry.c schema.c schema_adapt.c schema_check.c schema_mask.c
    schema_files.c schema_find.c schema_params.c schema_secret.c schema_unmask.c secret_name.c secret_spans.c secret_text.c secret_url.c spawn.c spawn_child.c store.c
  USES chronos_base chronos_sdk PkgConfig::CRYPTO Threads::Threads ${CMAKE_DL_LIBS})
