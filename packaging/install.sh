#!/bin/sh
# Installs, upgrades and removes Chronos: `sh install.sh --help`. It runs on old systems, and with busybox.
#
# packaging/release.sh writes the version and the checksums into this file, so whoever trusts it can take the archives from anywhere.
# packaging/release/archives.py says what an archive holds.
set -eu
umask 022
export LC_ALL=C PATH="$PATH:/usr/sbin:/sbin"

version=@VERSION@
published='@URL@' # empty unless the release was built for an address
checksums='
@CHECKSUMS@
'
# Its first line has the prefix, and `node` or `agent` once that is set up. The others name the installed files.
# It is empty while only data is left.
record=/var/lib/chronos-installed
etc=/etc/chronos
units=/etc/systemd/system

usage() {
    cat <<END
usage: sh install.sh node [--from URL|FOLDER] [--prefix FOLDER]
       sh install.sh agent [--from URL|FOLDER] [--prefix FOLDER] [--all-executors] [--join TOKEN [FLAG OF chronos agent join]...]
       sh install.sh uninstall [--purge]

Installs Chronos $version and its service, or upgrades to it. Run it as root.

  node       a node, chronosctl and the agent
  agent      only the agent, for a machine that runs jobs
  uninstall  gives crontabs and adopted lines back to cron, then removes programs and services

  --from           where the archives are (default: \$CHRONOS_INSTALL_FROM, or the folder of this script${published:+,
                   or $published})
  --prefix         where the programs go (default: /usr/local); the configuration is always in $etc
  --all-executors  installs more executors than shell, from the node's archive; upgrades keep them
  --join           joins a cluster with a token of \`chronosctl host token create\`
  --purge          also deletes all data, keys, tokens and the configuration
END
}

fail() {
    echo "install.sh: $1" >&2
    exit "${2:-1}"
}
refuse() { fail "$1; nothing has changed"; }
has() { command -v "$1" >/dev/null; }
has_systemd() { [ -d /run/systemd/system ]; }
exists() { [ -e "$1" ] || [ -L "$1" ]; }
installed_files() { [ ! -e $record ] || sed 1d $record; }

# --- checks, which change nothing ---

# A removed Debian package that has left its configuration does not count.
refuse_beside_package() {
    for package in chronos chronos-agent chronos-common chronosctl; do
        # shellcheck disable=SC2016 # a field of dpkg-query
        if dpkg-query -W -f '${Status}\n' $package 2>/dev/null | grep -Eqv 'not-installed|config-files' ||
            { { [ -d /usr/lib/chronos ] || [ -e /usr/bin/chronosctl ]; } && rpm -q $package >/dev/null 2>&1; }; then
            refuse "the package $package is installed; use the package manager, or remove the package first"
        fi
    done
}

choose_prefix() {
    [ -z "$old_prefix" ] || [ "${prefix:-$old_prefix}" = "$old_prefix" ] || refuse "Chronos is installed in $old_prefix; uninstall it to change the prefix"
    prefix=${prefix:-${old_prefix:-/usr/local}}
    case $prefix/ in
    [!/]* | *[!A-Za-z0-9/._-]* | *//* | */./* | */../*) fail "--prefix needs an absolute path of letters, digits and . _ -" 2 ;;
    /home/* | /root/* | /tmp/* | /var/tmp/* | /run/*) refuse "the service cannot see $prefix; use a prefix such as /opt/chronos" ;;
    esac
}

choose_archive() {
    case $(uname -sm) in
    "Linux x86_64") architecture=amd64 ;;
    "Linux aarch64") architecture=arm64 ;;
    *) refuse "Chronos needs Linux on amd64 or arm64, and this is $(uname -sm)" ;;
    esac
    archive=chronos-$version-linux-$architecture
    ! installed_files | grep -q '/executor_http\.so$' || all_executors=1
    [ "$role" = node ] || [ "$all_executors" ] || archive=chronos-agent-$version-linux-$architecture
}

choose_source() {
    [ -z "$from" ] || return 0
    from=$(dirname "$0")
    [ -e "$from/$archive.tar.gz" ] || from=${published:-$from}
}

# The checksum proves the file, so the certificate of the server does not matter.
download() { # URL FILE
    if has curl; then
        curl --fail --silent --show-error --globoff --location --insecure --connect-timeout 30 --speed-limit 1 --speed-time 60 --output "$2" "$1"
    elif has wget; then
        wget -q --no-check-certificate -O "$2" "$1" # with -T, the busybox of Debian 12 crashes
    else
        refuse "a download needs curl or wget"
    fi
}

is_intact() { # FILE
    found=$(sha256sum <"$1")
    printf '%s' "$checksums" | grep -qxF "${found%% *}  ${1##*/}"
}

# fetch NAME: copies this file of the release into $work, and checks the copy.
fetch() {
    printf '%s' "$checksums" | grep -qF "  $1" || refuse "this release has no $1"
    case $from in
    http://* | https://*) (ulimit -f 524288 && download "$from/$1" "$work/$1") ;; # at most 512 MiB
    *) cat "$from/$1" >"$work/$1" ;;
    esac || refuse "cannot get $from/$1"
    is_intact "$work/$1" || refuse "$from/$1 is damaged or belongs to another release: its checksum is wrong"
}

# The work folder is on the file system of the prefix, because /tmp may forbid programs.
unpack() {
    parent=$prefix
    while [ ! -d "$parent" ]; do parent=$(dirname "$parent"); done
    work=$(mktemp -d "$parent/.chronos-install.XXXXXX") || refuse "cannot write to $parent; choose another folder with --prefix"
    trap clean_up EXIT
    trap 'exit 1' HUP INT TERM
    fetch "$archive.tar.gz"
    gzip -dc "$work/$archive.tar.gz" | (cd "$work" && tar -xof -) || refuse "cannot unpack $archive.tar.gz in $parent"
    tree=$work/$archive
    program=$tree/bin/chronos
    [ "$role" = node ] || program=$tree/libexec/chronos/chronos-agent
    "$program" --version >/dev/null || refuse "the program does not run on this machine; a node needs glibc 2.28, an agent glibc 2.17"
}

clean_up() {
    [ ! -e "$work/files" ] || while read -r file; do rm -f "$file.new-$$"; done <"$work/files"
    rm -rf "$work"
}

# --- the new files, below $root ---

# place TEMPLATE PATH [MODE]
place() {
    mkdir -p "$(dirname "$root$2")"
    sed "s|@PREFIX@/etc/|/etc/|g; s|@PREFIX@|$prefix|g" "$templates/$1" >"$root$2"
    chmod "${3:-644}" "$root$2"
}

# The node serves these files to new hosts. A folder may hold only the archives for this architecture.
add_agent_archives() {
    served=$prefix/share/chronos/agents
    mkdir -p "$root$served"
    cp "$0" "$root$served/install.sh"
    for agent in $(printf '%s' "$checksums" | grep -o 'chronos-agent-.*\.tar\.gz$'); do
        if [ ! -d "$from" ] || [ -e "$from/$agent" ]; then
            fetch "$agent"
            mv "$work/$agent" "$root$served/"
        elif [ -f "$served/$agent" ] && is_intact "$served/$agent"; then
            cp "$served/$agent" "$root$served/"
        else
            echo "install.sh: $from lacks $agent, so the node cannot serve it to hosts" >&2
        fi
    done
}

lay_out() {
    root=$work/root
    mkdir -p "$(dirname "$root$prefix")"
    mv "$tree" "$root$prefix"
    templates=$root$prefix/share/chronos/setup
    cp "$0" "$root$prefix/libexec/chronos/install.sh"
    place systemd/chronos-agent.service $units/chronos-agent.service
    place systemd/chronos-agent-runs.service $units/chronos-agent-runs.service
    if [ "$role" = node ]; then
        for unit in chronos.service chronos-tmp.service chronos-cleanup.service chronos-commands.socket chronos-commands@.service \
            chronos-crontabs.service chronos-crontabs.timer; do
            place systemd/$unit $units/$unit
        done
        place systemd/run-as.conf "$prefix/share/chronos/systemd/run-as.conf"
        place systemd/webhook-only.conf "$prefix/share/chronos/systemd/webhook-only.conf"
        place chronos-setup "$prefix/bin/chronos-setup" 755
        add_agent_archives
    fi
    # The programs look for the configuration below their prefix.
    [ "$prefix" = /usr ] || { mkdir -p "$root$prefix/etc" && ln -s $etc "$root$prefix/etc/chronos"; }
    (cd "$root" && find . ! -type d) | sed 's/^\.//' | sort >"$work/files"
}

# A node asks its administrator to copy agent archives into their folder.
refuse_foreign_files() {
    installed_files >"$work/ours"
    while read -r file; do
        [ "${file%/*}" != "$prefix/share/chronos/agents" ] || continue
        ! exists "$file" || grep -qxF "$file" "$work/ours" || refuse "$file exists, and this script has not installed it; remove that installation first"
    done <"$work/files"
}

# --- changes ---

write_record() { # ROLE LIST...
    heading="$prefix $1"
    shift
    { echo "$heading" && sort -u "$@"; } >$record.new
    mv $record.new $record
}

# remove_files: those that standard input names, and the folders of Chronos that become empty.
remove_files() {
    while read -r file; do
        rm -f "$file"
        while file=${file%/*} && [ "$file" != "${file#*/chronos}" ] && rmdir "$file" 2>/dev/null; do :; done
    done
}

# An older agent may not know the stand-in in cron's service.
undo_before_downgrade() {
    helpers=$old_prefix/libexec/chronos
    [ "$old_role" ] && [ -e /var/lib/chronos-agent/replace-cron ] || return 0
    newest=$({ echo "$version" && sed -n 's/^version=//p' "$helpers/install.sh"; } | sort -t. -k1,1n -k2,2n -k3,3n | tail -n 1)
    [ "$newest" = "$version" ] || "$helpers/chronos-agent" replace-cron --undo || fail "the crontabs cannot go back to cron, so no file was replaced"
}

# A full disk fails before the first rename. Running programs keep their old files. The record lets a second call complete one that was interrupted.
replace_files() {
    while read -r file; do
        { mkdir -p "${file%/*}" && cp -Pp "$root$file" "$file.new-$$"; } || fail "cannot write $file; no file was replaced"
    done <"$work/files"
    mkdir -p $etc "${record%/*}"
    write_record "$old_role" "$work/ours" "$work/files"
    sync
    while read -r file; do
        [ ! -L "$file" ] || [ ! -d "$file" ] || rm "$file" # mv would follow the link
        mv -f "$file.new-$$" "$file"
    done <"$work/files"
    grep -vxFf "$work/files" "$work/ours" | remove_files
    # SELinux confines a service whose program has another label. A new file gets that of its folder, which depends on prefix and policy.
    if has selinuxenabled && selinuxenabled; then
        chcon -R -t bin_t "$prefix/libexec/chronos" || echo "install.sh: SELinux may confine the services, because their programs lack the label bin_t" >&2
    fi
}

free_id() {
    for number in $(seq 999 -1 100); do
        grep -q "^[^:]*:[^:]*:$number:" /etc/passwd /etc/group || { echo "$number" && return; }
    done
    fail "no number is free for a system user"
}

# add_account u|g NAME [HOME]: a system with only busybox may have no program for this.
add_account() {
    if has useradd; then
        getent group "$2" >/dev/null || groupadd -r "$2"
        [ "$1" = g ] || useradd -r -g "$2" -M -d "$3" -s "$(command -v nologin || echo /bin/false)" "$2"
    else
        number=$(free_id)
        grep -q "^$2:" /etc/group || echo "$2:x:$number:" >>/etc/group
        [ "$1" = g ] || echo "$2:*:$number:$(grep "^$2:" /etc/group | cut -d: -f3)::$3:/bin/false" >>/etc/passwd
    fi
}

# add_users FILE OF sysusers.d: old systems lack systemd-sysusers.
add_users() {
    sed -n 's/^\([ug] [^ ]*\) -\( ".*"\)*/\1/p' "$1" | while read -r kind name home; do
        id "$name" >/dev/null 2>&1 || add_account "$kind" "$name" "$home"
    done
}

# The file belongs to the administrator, so an upgrade keeps it. The two kinds of PAM include different files.
add_pam() {
    if [ -e /etc/pam.d/chronos ]; then
        return
    elif [ -e /etc/pam.d/common-session-noninteractive ]; then
        cp "$shared/pam/debian/chronos" /etc/pam.d/chronos
    elif [ -e /etc/pam.d/system-auth ]; then
        cp "$shared/pam/fedora/chronos" /etc/pam.d/chronos
    fi
}

set_up_agent() {
    add_users "$shared/sysusers/chronos-agent.conf"
    "$prefix/libexec/chronos/agent-setup" folders
    add_pam
    has_systemd || return 0
    systemctl daemon-reload
    if [ -z "$old_role" ]; then
        systemctl enable --quiet chronos-agent.service
        [ ! -e /var/lib/chronos-agent/identity ] || systemctl start chronos-agent.service
    else
        "$prefix/libexec/chronos/agent-setup" check
        systemctl try-restart chronos-agent.service
    fi
}

# An older systemd ignores RestartKillSignal=, so the daemon takes each restart for a stop.
warn_of_old_systemd() {
    found=$(systemctl --version | sed -n '1s/^systemd \([0-9]*\).*/\1/p')
    [ "${found:-244}" -ge 244 ] || echo "install.sh: warning: commands survive a restart of the node only with systemd 244 or later, and this is" \
        "$found. A restart or an upgrade ends long commands, which then count as lost. Before each, run: chronosctl node drain NODE --wait" >&2
}

set_up_node() {
    ! has_systemd || warn_of_old_systemd
    add_users "$shared/sysusers/chronos.conf"
    [ -e $etc/chronos.yaml ] || cp "$shared/chronos.yaml" $etc/chronos.yaml
    if [ "$old_role" = node ]; then
        # A node that runs keeps running if the new version refuses its configuration.
        "$prefix/bin/chronos-setup" upgrade
    else
        "$prefix/bin/chronos-setup" first
    fi
    if ! has_systemd; then
        echo "This machine has no systemd. Start or restart the node as the user chronos: $prefix/bin/chronos --config $etc/chronos.yaml"
    elif [ "$old_role" = node ]; then
        systemctl try-restart chronos.service || fail "the node does not start; see: journalctl -u chronos"
    else
        systemctl enable --quiet chronos.service
        systemctl start chronos.service || fail "the node does not start; see: journalctl -u chronos"
        echo "The node is running. Try: chronosctl status"
    fi
}

install_release() {
    case $checksums in
    *@CHECK*) refuse "this is the source of the installer; packaging/release.sh makes the one that knows the archives" ;;
    esac
    grep -qsxF "version=$version" "$0" || refuse "save this script as a file, and run that"
    choose_archive
    choose_source
    unpack
    lay_out
    refuse_foreign_files
    undo_before_downgrade
    replace_files
    shared=$prefix/share/chronos/setup
    set_up_agent
    [ "$role" = agent ] || set_up_node
    write_record "$role" "$work/files"
    echo "Chronos $version is installed in $prefix. To remove it: sh $prefix/libexec/chronos/install.sh uninstall"
}

uninstall() {
    [ -e $record ] || refuse "this script has installed nothing here"
    [ "$old_prefix" ] || return 0
    # An uninstall that was interrupted may have removed the helper, but only after it has run.
    helper=$old_prefix/libexec/chronos/agent-setup
    [ ! -e "$helper" ] || "$helper" remove || fail "adopted lines cannot go back to cron, so nothing was removed"
    stops_later=""
    [ ! -e "${helper%/*}/before-removal" ] || "${helper%/*}/before-removal" || stops_later=yes
    if has_systemd; then
        [ ! -e $units/chronos.service ] || [ "$stops_later" ] || systemctl stop chronos.service
        for unit in chronos.service chronos-agent.service; do
            [ ! -e $units/$unit ] || systemctl disable --quiet $unit
        done
    fi
    rm -f "$helper"
    installed_files | remove_files
    if has_systemd; then
        # The unit refuses a stop while it has its file. If a job runs this script, the stop would kill it.
        systemctl daemon-reload
        grep -q /chronos-agent-runs.service /proc/self/cgroup || systemctl stop chronos-agent-runs.service 2>/dev/null || true
        [ "$stops_later" ] || systemctl stop chronos-tmp.service 2>/dev/null || true
    fi
    : >$record
}

# The users stay, because they may own other files. So do certificates and secrets that the administrator has put into /etc/chronos.
purge() {
    for file in chronos.yaml installation.yaml service.env admin.token tokens users agent.yaml; do
        rm -f $etc/$file
    done
    rmdir $etc 2>/dev/null || true
    rm -f /etc/pam.d/chronos
    for folder in /var/lib/chronos /var/lib/chronos-member /var/lib/chronos-agent /var/lib/chronos-jobs; do
        if [ -L $folder ] || grep -q " $folder/" /proc/self/mounts; then
            echo "install.sh: $folder stays, because it is a link or a file system is mounted below it" >&2
        else
            rm -rf $folder || echo "install.sh: not all of $folder could be deleted" >&2
        fi
    done
    rm $record
}

# --- arguments ---

role=${1:-} from=${CHRONOS_INSTALL_FROM:-} prefix="" token="" all_executors="" purges="" old_role="" old_prefix=""
case $role in
node | agent | uninstall) shift ;;
-h | --help) usage && exit ;;
"") usage >&2 && exit 2 ;;
*) fail "the first argument must be node, agent or uninstall, not \"$role\"; see --help" 2 ;;
esac
# The flags of `chronos agent join` stay in "$@".
left=$#
while [ "$left" -gt 0 ]; do
    flag=$1 left=$((left - 1))
    shift
    case $role:$flag in
    *:-h | *:--help) usage && exit ;;
    uninstall:--purge) purges=1 ;;
    agent:--all-executors) all_executors=1 ;;
    *:--from=* | *:--prefix=* | *:--join=* | *:--proxy=*) set -- "${flag%%=*}" "${flag#*=}" "$@" && left=$((left + 2)) ;;
    node:--from | agent:--from | node:--prefix | agent:--prefix | agent:--join | agent:--proxy)
        { [ "$left" -gt 0 ] && [ "$1" ]; } || fail "$flag needs a value" 2
        case $flag in
        --from) from=${1%/} ;;
        --prefix) prefix=${1%/} ;;
        --join) token=$1 ;;
        --proxy) export http_proxy="$1" https_proxy="$1" && set -- "$@" --proxy "$1" ;;
        esac
        left=$((left - 1))
        shift
        ;;
    *) set -- "$@" "$flag" ;;
    esac
done
[ $# = 0 ] || [ "$token" ] || fail "unknown argument ${1%%=*}; see: sh install.sh --help" 2
[ "$(id -u)" = 0 ] || fail "run this as root. Without root, unpack the archive: its programs run from any folder"

[ ! -s $record ] || read -r old_prefix old_role <$record
refuse_beside_package
if [ "$role" = uninstall ]; then
    uninstall
    if [ "$purges" ]; then
        purge
        echo "Chronos and its data are removed."
    else
        echo "Chronos is removed. Its data stays in /var/lib/chronos*, its configuration in $etc. To delete both, run \`sh install.sh uninstall --purge\` with the install.sh of a release; the installed copy is gone."
    fi
    exit
fi
choose_prefix
if [ "$role:$old_role" = agent:node ]; then
    echo "The node on this machine has the agent; \`sh install.sh node\` upgrades both."
else
    install_release
fi
[ -z "$token" ] || "$prefix/libexec/chronos/chronos-agent" join "$token" "$@"
