# cmake -DINPUT=<file> -DOUTPUT=<file.c> -DNAME=<symbol> [-DGZIP=ON] -P embed.cmake
#   Writes C with the bytes of INPUT as `const char NAME[]` and their number as `const size_t NAME_size`.
#   With GZIP, these bytes are compressed, and `const size_t NAME_unpacked_size` has the size of INPUT.
set(unpacked "")
if(GZIP)
  file(SIZE ${INPUT} unpacked_size)
  set(unpacked "const size_t ${NAME}_unpacked_size = ${unpacked_size};\n")
  execute_process(COMMAND gzip -9 -n -c ${INPUT} OUTPUT_FILE ${OUTPUT}.gz COMMAND_ERROR_IS_FATAL ANY)
  set(INPUT ${OUTPUT}.gz)
endif()
file(READ ${INPUT} bytes HEX)
string(LENGTH "${bytes}" size)
math(EXPR size "${size} / 2")
# Character literals, so that bytes above 127 need no narrowing conversion; 24 per line.
string(REGEX REPLACE "([0-9a-f][0-9a-f])" "'\\\\x\\1'," bytes "${bytes}")
string(REPEAT "......." 24 line)
string(REGEX REPLACE "(${line})" "\\1\n" bytes "${bytes}")
file(WRITE ${OUTPUT} "/* Generated from a file by core/cmake/embed.cmake. */
#include <stddef.h>

extern const char ${NAME}[];
extern const size_t ${NAME}_size;
const char ${NAME}[] = {
${bytes}
'\\0'};
const size_t ${NAME}_size = ${size};
${unpacked}")
