# cmake "-DFILES=<name>;..." "-DMANUAL=<page>;..." -DDOCS=<their root> -DFOLDER=<folder> -DOUTPUT=<file.c> -P embed.cmake
#   Writes C with the table `web_files` of core/node/web/web.h. index.html has the path "/", the others are below "/web/".
set(types_html "text/html; charset=utf-8")
set(types_js "text/javascript; charset=utf-8")
set(types_css "text/css; charset=utf-8")
set(types_svg "image/svg+xml")
set(types_txt "text/plain; charset=utf-8")

# manual.txt has for each page a form feed, a line with its path, and its Markdown.
string(ASCII 12 form_feed)
file(WRITE ${FOLDER}/manual.txt "")
foreach(page ${MANUAL})
  file(RELATIVE_PATH name ${DOCS} ${page})
  file(READ ${page} text)
  file(APPEND ${FOLDER}/manual.txt "${form_feed}${name}\n${text}")
endforeach()

string(REPEAT "......." 24 line)
set(data "")
set(rows "")
set(number 0)
foreach(name ${FILES})
  set(file ${FOLDER}/${name})
  execute_process(COMMAND gzip -9 -n -c ${file} OUTPUT_FILE ${file}.gz RESULT_VARIABLE result)
  if(NOT result EQUAL 0)
    message(FATAL_ERROR "gzip cannot compress ${file}: ${result}")
  endif()
  file(SIZE ${file} size)
  file(SIZE ${file}.gz packed_size)
  file(SHA256 ${file}.gz digest)
  string(SUBSTRING ${digest} 0 32 digest)
  file(READ ${file}.gz bytes HEX)
  string(REGEX REPLACE "([0-9a-f][0-9a-f])" "'\\\\x\\1'," bytes "${bytes}")
  string(REGEX REPLACE "(${line})" "\\1\n" bytes "${bytes}")
  string(REGEX REPLACE ".*\\." "" type ${name})
  set(path "/web/${name}")
  if(name STREQUAL "index.html")
    set(path "/")
  endif()
  string(APPEND data "static const char file_${number}[] = {\n${bytes}};\n")
  string(APPEND rows "    {\"${path}\", \"${types_${type}}\", \"${digest}\", {file_${number}, ${packed_size}}, ${size}},\n")
  math(EXPR number "${number} + 1")
endforeach()
file(WRITE ${OUTPUT} "/* Generated from core/node/web/page by core/node/web/embed.cmake. */
#include \"node/web/web.h\"

${data}
const struct web_file web_files[] = {
${rows}    {NULL, NULL, NULL, {NULL, 0}, 0},
};
")
