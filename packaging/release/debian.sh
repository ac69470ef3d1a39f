# shellcheck shell=sh
# Gets packages of Debian 13 without root, and without a change to this machine's apt.

# debian_apt FOLDER ARGUMENT...: apt-get, with its lists in FOLDER. The first call downloads them. $DEBIAN_ARCHITECTURE: of the packages.
debian_apt() (
    state=$1
    shift
    set -- -qq -o "Dir::Etc::SourceList=$state/sources.list" -o Dir::Etc::SourceParts=- -o "Dir::State=$state" \
        -o Dir::State::status=/dev/null -o "Dir::Cache=$state" -o Acquire::Languages=none -o "APT::Sandbox::User=$(id -un)" "$@"
    [ -z "${DEBIAN_ARCHITECTURE:-}" ] || set -- -o "APT::Architecture=$DEBIAN_ARCHITECTURE" -o "APT::Architectures=$DEBIAN_ARCHITECTURE" "$@"
    if [ ! -e "$state/complete" ]; then
        mkdir -p "$state/lists/partial"
        for type in deb deb-src; do
            echo "$type [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] http://deb.debian.org/debian trixie main"
            echo "$type [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] http://deb.debian.org/debian-security trixie-security main"
        done >"$state/sources.list"
        touch "$state/complete"
        debian_apt "$state" update --error-on=any || { rm "$state/complete" && exit 1; }
    fi
    apt-get "$@"
)
