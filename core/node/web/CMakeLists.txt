# esbuild makes one script of page/ and React, and a second one of dagre and the views that few visits need; embed.cmake writes the compressed files as C. docs/internals/libraries.md lists the packages.
set(CHRONOS_WEB AUTO CACHE STRING "The web page: ON, OFF, or AUTO: if esbuild, React and dagre are installed")
set(from_npm /usr/local/lib/chronos-web/node_modules) # by packaging/install-dependencies.sh, if the distribution has no React 18 or no dagre
find_path(CHRONOS_WEB_MODULES react-dom/client.js PATHS ${from_npm} /usr/share/nodejs NO_DEFAULT_PATH
  DOC "Folder with the modules react, react-dom, scheduler, dagre, graphlib and lodash")
find_program(CHRONOS_ESBUILD esbuild HINTS ${CHRONOS_WEB_MODULES}/.bin)
find_path(CHRONOS_WEB_ICONS check-circle-fill.svg NO_DEFAULT_PATH DOC "Folder with the SVG files of Bootstrap Icons"
  PATHS ${CHRONOS_WEB_MODULES}/bootstrap-icons/icons ${CHRONOS_WEB_MODULES}/../bootstrap-icons/svg /usr/share/bootstrap-icons/svg)
find_file(CHRONOS_WEB_MARKED marked.esm.js PATHS ${CHRONOS_WEB_MODULES} /usr/share/nodejs PATH_SUFFIXES marked/lib NO_DEFAULT_PATH)
set(files "")
if(CHRONOS_ESBUILD AND CHRONOS_WEB_ICONS AND CHRONOS_WEB_MARKED
   AND EXISTS ${CHRONOS_WEB_MODULES}/react/package.json AND EXISTS ${CHRONOS_WEB_MODULES}/react-dom/client.js
   AND EXISTS ${CHRONOS_WEB_MODULES}/dagre/package.json AND EXISTS ${CHRONOS_WEB_MODULES}/lodash/package.json)
  set(files index.html app.js later.js style.css later.css icon.svg manual.txt moved.txt)
endif()
if(NOT CHRONOS_WEB STREQUAL "AUTO" AND NOT CHRONOS_WEB)
  set(files "")
elseif(NOT files AND CHRONOS_WEB STREQUAL "AUTO")
  message(STATUS "esbuild, React, dagre, lodash, marked or Bootstrap Icons is missing: building without the web page (packaging/install-dependencies.sh installs them)")
elseif(NOT files)
  message(FATAL_ERROR "the web page needs esbuild, React, dagre, lodash, marked and Bootstrap Icons: packaging/install-dependencies.sh installs them, -DCHRONOS_WEB=OFF leaves the page out")
endif()

set(page ${CMAKE_CURRENT_SOURCE_DIR}/page)
set(docs ${PROJECT_SOURCE_DIR}/docs)
set(built ${CMAKE_CURRENT_BINARY_DIR}/page)
set(source ${CMAKE_CURRENT_BINARY_DIR}/web_files.c)
set(commands "")
if(files)
  set(environment ${CMAKE_COMMAND} -E env NODE_PATH=${CHRONOS_WEB_MODULES})
  set(shared "") # modules of app.js that later.js uses: page/parts/later.js has the same names
  foreach(name h api clock words charts parts problems)
    list(APPEND shared "--external:*/${name}.js")
  endforeach()
  set(commands
    COMMAND ${environment} ${CHRONOS_ESBUILD} ${page}/app.js ${page}/style.css ${page}/later.css --bundle --minify
      --alias:bootstrap-icons=${CHRONOS_WEB_ICONS} --loader:.svg=dataurl
      --format=iife --target=es2020 "--define:process.env.NODE_ENV=\"production\"" --charset=utf8 --outdir=${built} --log-level=warning
    COMMAND ${environment} ${CHRONOS_ESBUILD} ${page}/later.js --bundle --minify ${shared} --alias:marked=${CHRONOS_WEB_MARKED} --format=cjs --target=es2020 --charset=utf8
      "--banner:js=export default (require, module) => {" "--footer:js=return module.exports}" --outfile=${built}/later.js --log-level=warning
    COMMAND ${CMAKE_COMMAND} -E copy ${page}/index.html ${page}/icon.svg ${docs}/moved.txt ${built})
endif()
file(GLOB_RECURSE inputs CONFIGURE_DEPENDS ${page}/*)
file(GLOB manual CONFIGURE_DEPENDS ${docs}/*.md ${docs}/guides/*.md ${docs}/operation/*.md ${docs}/reference/*.md)
add_custom_command(OUTPUT ${source} ${commands}
  COMMAND ${CMAKE_COMMAND} "-DFILES=${files}" "-DMANUAL=${manual}" -DDOCS=${docs} -DFOLDER=${built} -DOUTPUT=${source} -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake
  DEPENDS ${inputs} ${manual} ${docs}/moved.txt ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake
  COMMENT "Embedding core/node/web/page" VERBATIM)
chronos_module(web GENERATED ${source} USES chronos_base PkgConfig::ZLIB)
