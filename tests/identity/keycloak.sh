#!/bin/sh
# Fetches Keycloak for tests/support/cases/keycloak.py from Maven Central into the cache folder, and prints its path. Needs Maven and
# Java 17 or later. Without a change of the version it does nothing more.
set -eu
version=26.5.6 feature=client-secret-rotation
place=${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/chronos-tests/keycloak-$version-$feature
if [ ! -e "$place/complete" ]; then
    rm -rf "$place"
    mkdir -p "$place"
    cd "$place"
    mvn --quiet --batch-mode dependency:copy -Dartifact="org.keycloak:keycloak-quarkus-dist:$version:tar.gz" -DoutputDirectory=. >&2
    tar -xzf ./*.tar.gz --strip-components 1
    rm ./*.tar.gz
    JAVA_OPTS_APPEND=-XX:TieredStopAtLevel=1 bin/kc.sh build --db dev-file --features "$feature" >&2
    touch complete
fi
echo "$place"
