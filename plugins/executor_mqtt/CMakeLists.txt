if(NOT MOSQUITTO_FOUND)
  message(STATUS "libmosquitto is missing: building without executor_mqtt")
  return()
endif()
chronos_plugin(executor_mqtt
  SOURCES mqtt.c mqtt_job.c publish.c tls.c ../run_outputs.c ../run_threads.c ../template.c
  USES PkgConfig::MOSQUITTO PkgConfig::SSL PkgConfig::CRYPTO Threads::Threads)
