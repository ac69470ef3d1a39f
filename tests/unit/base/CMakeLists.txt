# One test for each module: test_<name>.c.
function(base_tests declaration)
  foreach(name ${ARGN})
    chronos_unit_test(base_${name} "${declaration}" SOURCES test_${name}.c USES chronos_base)
  endforeach()
endfunction()
base_tests(tier=main array escape fd json_get relay turn budget address status error buffer codec encoding clock id heap map order json
    json_members json_slice json_write file data_dir scalar secret_reference job_graph written_time phrases)
base_tests("tier=main part=threads" logging)

# The steps of a durable write fail one by one: the linker replaces these calls by functions of the test.
target_link_options(test_base_file PRIVATE
  -Wl,--wrap=write -Wl,--wrap=fchmod -Wl,--wrap=fsync -Wl,--wrap=rename)

target_link_options(test_base_fd PRIVATE -Wl,--wrap=read -Wl,--wrap=write)

# Every allocation fails once.
chronos_unit_test(base_memory tier=main SOURCES test_memory.c USES chronos_base)
target_link_options(test_base_memory PRIVATE
  -Wl,--wrap=malloc -Wl,--wrap=calloc -Wl,--wrap=realloc -Wl,--wrap=reallocarray)
