chronos_unit_test(ofelia tier=main SOURCES test_ofelia.c USES chronos_model)
if(TARGET container_labels)
  chronos_unit_test(labels tier=main SOURCES test_labels.c USES container_labels)
endif()
