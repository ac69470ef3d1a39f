#!/bin/sh
# Tests the Ansible role: `sh packaging/tests/ansible.sh FOLDER [VERSION]`, as root. FOLDER has the Debian packages, and the `repository` that
# run.sh makes. VERSION is that of ansible-core; the default is `debian`, the package of this machine.
#
# Four overlays of this machine's system share a bridge in a network namespace of the test: three nodes, and one host. The first node is a host, too.
set -u
packages=$(cd "$1" && pwd) || exit 1
cd "$(dirname "$0")/../.." || exit 1
. packaging/tests/root.sh
. packaging/tests/checks.sh
mounted=""
roots=""
network=chronos-ansible-$$
work=$(mktemp -d)
mkdir "$work/share"

leave_all() {
    for name in $roots; do
        enter "$name" && halt
    done
    ip netns delete "$network"
    leave
}
trap leave_all EXIT
trap 'exit 1' INT TERM

failed() {
    echo "ansible: $1" >&2
    exit 1
}

# enter NAME: `inside` and `halt` then mean this root.
enter() { read -r nspawn leader <"$work/$1.pids"; }

# A system with what Ansible needs and the dependencies of our packages. It has no mirror.
make_system() {
    needed="python3-apt $(dependencies | xargs)"
    mount_overlay "$work/system" / && download "$work/system/root" "$needed" &&
        chroot "$work/system/root" sh -c "DEBIAN_FRONTEND=noninteractive apt-get install -q -y --no-install-recommends --no-upgrade $needed &&
            rm -rf /etc/apt/sources.list /etc/apt/sources.list.d/* /var/lib/apt/lists/*_*" >"$work/apt.log" 2>&1 &&
        umount "$work/system/root" && mounted=$work/system # its changes become a layer of each root
}

# add_root NAME NUMBER: boots it with the address 10.0.0.NUMBER.
add_root() {
    mount_overlay "$work/$1" "$work/system/upper:/" && : >"$work/$1/root/etc/machine-id" && boot "$work/$1/root" || return 1
    echo "$nspawn $leader" >"$work/$1.pids"
    roots="$roots $1"
    ip -n "$network" link add "to-$2" type veth peer name eth0 netns "$leader" && ip -n "$network" link set "to-$2" master bridge up &&
        inside ip address add "10.0.0.$2/24" dev eth0 && inside ip link set eth0 up &&
        echo "$1 ansible_host=10.0.0.$2 root_pid=$leader" >>"$work/inventory"
}

make_roots() {
    ip netns add "$network" && ip -n "$network" link add name bridge up type bridge && make_system &&
        add_root node-1 1 && add_root node-2 2 && add_root node-3 3 && add_root web-1 4 || return 1
    cat >>"$work/inventory" <<END
[chronos_nodes]
node-[1:3]
[chronos_nodes:vars]
chronos_node_users=['root', 'backup inherited', 'chronos-jobs']
[chronos_agents]
node-1
web-1 chronos_agent_tags="{'role': 'web'}" chronos_agent_users="['chronos-jobs', 'root']"
[chronos_machines:children]
chronos_nodes
chronos_agents
[chronos_machines:vars]
ansible_connection=nsenter
ansible_become=false
ansible_python_interpreter=/usr/bin/python3
chronos_repository=file:/packages/repository
chronos_repository_key=$packages/repository/chronos.gpg
END
}

# play [OPTION...]: $work/play.log gets the output, and $work/all.log that of all runs.
play() {
    LC_ALL=C.UTF-8 ANSIBLE_CONNECTION_PLUGINS=packaging/tests/ansible/connection_plugins ANSIBLE_PIPELINING=1 ANSIBLE_HOME=$work/home \
        ANSIBLE_REMOTE_TMP=$work/home/tmp "$ansible/ansible-playbook" -vvv --diff --vault-password-file "$work/vault" -i "$work/${inventory:-inventory}" \
        packaging/ansible/site.yml "$@" </dev/null >"$work/play.log" 2>&1
    code=$?
    cat "$work/play.log" >>"$work/all.log"
    return $code
}
plays() {
    play "$@" || {
        grep -A40 -E '^(fatal|failed|\[?ERROR)' "$work/play.log" | cut -c1-300 | head -80 >&2
        return 1
    }
}

allows() { [ "$(inside chronos-setup allow-user | xargs)" = "$1" ]; }

one_cluster() {
    enter node-2 && [ "$(ctl cluster status | grep -cE '^node-[123] .*(Leader|Follower)')" = 3 ] &&
        [ "$(ctl host list -o name | xargs)" = "node-1 web-1" ] && [ "$(ctl host list --tag role=web -o name)" = web-1 ] &&
        [ -z "$(ctl host token list -o name)" ] && allows "root backup inherited chronos-jobs inherited" &&
        ctl job create --name mark --schedule @manually --hosts web-1 --user root --command 'touch /etc/marked' >/dev/null &&
        ctl job trigger mark --wait >/dev/null 2>&1 && enter web-1 && inside test -e /etc/marked && ! inside test -e /var/lib/chronos
}

nothing_changed() { [ "$(grep -cE ' changed=0 +unreachable=0 +failed=0 ' "$work/play.log")" = 4 ]; }

# The roots share the monotonic clock. Each node was restarted, and began to stop after the one before it was ready.
restarted_in_turn() { # MICROSECONDS BEFORE THE RUN
    for name in node-1 node-2 node-3; do
        enter $name && echo "$(inside systemctl show -P ActiveExitTimestampMonotonic chronos) $(inside systemctl show -P ActiveEnterTimestampMonotonic chronos)"
    done | sort -n | awk -v ready="$1" '$1 <= ready {exit 1} {ready = $2} END {if (NR != 3) exit 1}'
}

# A machine without its key cannot take the name again, and the output says so.
refusal_is_shown() {
    enter web-1 && inside systemctl stop chronos-agent && inside rm /var/lib/chronos-agent/identity && ! play --limit web-1 &&
        says "host replace" cat "$work/play.log" && enter node-1 && [ -z "$(ctl host token list -o name)" ]
}

# vaulted TEXT: as a value in YAML.
vaulted() { printf %s "$1" | LC_ALL=C.UTF-8 ANSIBLE_HOME=$work/home "$ansible/ansible-vault" encrypt_string --vault-password-file "$work/vault" 2>/dev/null | cat; }

# The node gets the text of a value from a vault, and numbers, lists and booleans as such.
write_settings() {
    cat >"$work/settings.yml" <<END
format: $(vaulted json)
allowed: [www-data]
chronos_node_users: [backup]
chronos_config:
  logging: {format: "{{ format }}"}
  executors: {max_concurrent: "{{ 4 * 16 }}", http: "{{ 1 > 2 }}", shell: {allowed_users: "{{ allowed }}"}}
  scheduler:
    timezone: $(vaulted Asia/Tokyo)
END
}
has_settings() { enter node-2 && allows backup && says '{"' journal && says "timezone: Asia/Tokyo" inside cat /etc/chronos/chronos.yaml; }

# An inventory without nodes, for a cluster that was set up by hand. The host has lost its key in refusal_is_shown.
joins_with_own_token() (
    enter node-1 && token=$(ctl host token create own -o name) || return 1
    inventory=agents
    sed '/^node-/d' "$work/inventory" | sed '/^\[chronos_nodes\]$/d; /^chronos_nodes$/d; /^\[chronos_nodes:vars\]$/,+1d' >"$work/agents"
    printf 'chronos_name: 101\nchronos_agent_token: %s\n' "$(vaulted "$token")" >"$work/token.yml"
    plays -e "@$work/token.yml" && says 101 ctl host list -o name
)

# A later version refuses what this one only warns of.
nothing_is_deprecated() { ! grep -A3 'DEPRECATION WARNING' "$work/all.log" | head -40 | grep .; }

# Only the role has seen its host tokens, so this looks for the beginning that all tokens of the cluster share.
no_secret_in_logs() {
    enter node-1 && ctl host token create sample -o json | grep -om1 'chronos1_.\{16\}' >"$work/secrets" &&
        cat "$work/chronos-secrets/admin.token" "$work/chronos-secrets/secrets.key" >>"$work/secrets" &&
        grep -hv -- ----- "$work/chronos-secrets/ca.key" "$work/chronos-secrets/nodes/"*.key >>"$work/secrets" || return 1
    for name in $roots; do
        enter "$name" && inside journalctl -b -o cat >>"$work/all.log" || return 1
    done
    ! grep -qFf "$work/secrets" "$work/all.log"
}

if [ "${2:-debian}" = debian ]; then
    sh packaging/install-dependencies.sh ansible-test && ansible=/usr/bin
else
    ansible=$(sh packaging/tests/ansible/install.sh "$2")
fi || exit 1
echo "a password" >"$work/vault"
make_roots || failed "four roots"
plays && one_cluster || failed "the first run"
plays && nothing_changed || failed "the second run must change nothing"
before=$(python3 -c 'import time; print(time.monotonic_ns() // 1000)')
write_settings
plays -e "@$work/settings.yml" --limit chronos_nodes && restarted_in_turn "$before" || failed "restart one node at a time"
has_settings || failed "settings of each type"
refusal_is_shown || failed "a host that cannot join"
joins_with_own_token || failed "a host with a token of the user"
nothing_is_deprecated || failed "the role uses something deprecated"
no_secret_in_logs || failed "a secret is in a log"
echo "ansible: three nodes and two hosts, a second run without changes, a rolling restart, a refused host, an own token, no secret in a log"
