#!/bin/sh
# Prints the Debian packages of the libraries that the build needs, one a line. Run it in the root of the sources.
exec awk '$1 ~ /^(compile|optional|sql|mqtt)$/ && $2 ~ /^(lib|zlib)[^|]*$/ {print $2}' packaging/dependencies.txt
