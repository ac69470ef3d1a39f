#!/bin/sh
# Publishes the folder of release.sh: `publish.sh image|files FOLDER`. It changes nothing unless each file has its checksum.
#
#   image  pushes the image to $RELEASE_IMAGE with skopeo, and prints its digest as a line for $GITHUB_OUTPUT
#   files  creates the release with gh, which keeps it a draft until all files are there
#
# Both log in with $GH_TOKEN, and read $RELEASE_VERSION and the variables that GitHub sets.
# With RELEASE_IS_PRIVATE=true, the notes promise no provenance, and download with a login.
set -eu
export LC_ALL=C
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

fail() {
    echo "packaging/release/publish.sh: $1" >&2
    exit "${2:-1}"
}

check_folder() {
    sha256sum --check --quiet SHA256SUMS >&2 || fail "a file is missing or damaged; nothing was published"
    cut -c67- SHA256SUMS >"$work/listed"
    for file in *; do
        case $file in
        SHA256SUMS | SHA256SUMS.asc) ;;
        *) grep -qxF "$file" "$work/listed" || fail "$file has no checksum; nothing was published" ;;
        esac
    done
}

publish_image() {
    export REGISTRY_AUTH_FILE="$work/login.json"
    printf %s "$GH_TOKEN" | skopeo login --username "$GITHUB_ACTOR" --password-stdin "${RELEASE_IMAGE%%/*}" >&2
    # The skopeo of Debian 12 cannot read the compressed archive.
    gzip -dc "chronos-image-$RELEASE_VERSION-amd64.tar.gz" >"$work/image.tar"
    skopeo copy --digestfile "$work/digest" "docker-archive:$work/image.tar" "docker://$RELEASE_IMAGE:$RELEASE_VERSION" >&2
    echo "digest=$(cat "$work/digest")"
}

publish_files() {
    sources=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/v$RELEASE_VERSION
    download="curl -fsSLO $RELEASE_URL/install.sh"
    origin="To verify the origin of a file, run \`gh attestation verify FILE --repo $GITHUB_REPOSITORY\`."
    if [ "${RELEASE_IS_PRIVATE:-}" = true ]; then
        download="gh release download v$RELEASE_VERSION --repo $GITHUB_REPOSITORY --pattern install.sh --pattern '*-linux-*.tar.gz'"
        origin="The files have no provenance, because the repository is private."
    fi
    cat >"$work/notes.md" <<END
Read [the changelog]($sources/CHANGELOG.md) before you upgrade. To [install a node]($sources/docs/operation/installation.md#installsh), run:

    $download
    sudo sh install.sh node

The debs and rpms are for the distribution in their file names. On other systems, use the commands above.

The image is \`$RELEASE_IMAGE:$RELEASE_VERSION\`, for amd64. $origin
END
    gh release create "v$RELEASE_VERSION" --repo "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" --title "Chronos $RELEASE_VERSION" \
        --notes-file "$work/notes.md" ./*
}

case $#:${1:-} in
2:image | 2:files) ;;
*) fail "usage: sh packaging/release/publish.sh image|files FOLDER" 2 ;;
esac
cd "$2"
check_folder
"publish_$1"
