#!/bin/sh
# Checks the tag of a workflow run against the version, and prints where its release goes, as lines for $GITHUB_OUTPUT.
#
# It reads $REGISTRY and the variables that GitHub sets. Only a pushed tag publishes: a manual start can name a tag, too.
set -eu
cd "$(dirname "$0")/../.."

fail() {
    echo "packaging/release/addresses.sh: $1" >&2
    exit 1
}

version=$(sed -n 's/^project(chronos VERSION \([0-9.]*\).*/\1/p' CMakeLists.txt)
for key in version appVersion; do
    grep -qxF "$key: $version" packaging/helm/Chart.yaml || fail "$key in packaging/helm/Chart.yaml is not $version"
done

publishes=false
if [ "$GITHUB_EVENT_NAME" = push ]; then
    [ "$GITHUB_REF" = "refs/tags/v$version" ] || fail "CMakeLists.txt has the version $version, so the tag must be v$version, not ${GITHUB_REF##*/}"
    publishes=true
fi

echo "publishes=$publishes"
echo "version=$version"
echo "url=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/releases/download/v$version"
echo "image=$REGISTRY/$GITHUB_REPOSITORY" | tr '[:upper:]' '[:lower:]' # registries refuse capitals
