# Checks of the package chronos-agent in a booted root; sourced by run.sh after checks.sh.

# Only the root gets these. dma delivers mail through setgid and setuid programs, which a sandbox would break.
tools_for_jobs="cron sudo bsd-mailx dma"

# Begins and ends with a root that has neither a node nor an agent.
try_agent() {
    check "agent: install, without a node" agent_alone &&
        check "agent: join with a token" join_with_token || return 0
    check "agent: a root backup of /etc" root_backup
    check "agent: sudo" with_sudo
    check "agent: mail" with_mail
    check "agent: a home directory, /tmp and the PAM session" at_home
    check "agent: no privilege on the network" no_privilege
    check "agent: restart during a run" outlives web-1 inside systemctl restart chronos-agent
    mark_line
    check "agent: upgrade during a run" outlives web-1 apt_get install --reinstall chronos-agent chronos-common
    check "agent: an upgrade keeps adopted lines" is_marked
    check "agent: a mistake in agent.yaml, with reload and upgrade" mistaken_settings web-1 anna dpkg_ --install '/packages/chronos-agent_*.deb'
    check "agent: remove, install again" agent_removed
    check "agent: remove restores adopted lines" is_restored
    check "agent: purge beside a node" agent_purged
    check "agent: join --local" join_locally
    check "agent: purge after the node" both_purged
}

# on_host HOST JOB COMMAND [FLAG...]: makes and runs a job, prints its output, and fails if the run does.
on_host() {
    host=$1 job=$2 command=$3
    shift 3
    ctl job create --name "$job" --schedule @manually --hosts "$host" --command "$command" "$@" >/dev/null && ctl job trigger "$job" --wait
}

# dpkg is faster than apt, where no dependency is missing.
dpkg_() {
    inside sh -c "dpkg $*" >"$work/apt.log" 2>&1 || {
        tail -5 "$work/apt.log" >&2
        return 1
    }
}

is_connected() { until_true 30 inside chronos agent status; }

agent_alone() {
    # shellcheck disable=SC2086 # a list
    apt_get install chronos-agent $tools_for_jobs &&
        ! inside systemctl cat chronos >/dev/null 2>&1 && ! inside test -e /var/lib/chronos && ! inside test -e /etc/chronos/chronos.yaml &&
        [ "$(inside systemctl is-enabled chronos-agent)" = enabled ] && [ "$(inside systemctl is-active chronos-agent)" = inactive ] &&
        says /etc/pam.d/chronos inside dpkg-query -W -f '${Conffiles}' chronos-common && inside test -s /usr/share/man/man8/chronos-agent.8.gz
}

# Runs the line that `host token create` prints.
join_with_token() {
    # shellcheck disable=SC2086 # a list
    apt_get install $installed && inside useradd --create-home --shell /bin/sh anna &&
        inside chronos-setup agents 127.0.0.1 >/dev/null && until_true 30 says :7100 ctl host key get &&
        says "sudo chronos agent join" ctl host token create web --names 'web-*' && line=$(grep ^sudo "$work/said") &&
        says Joined inside sh -c "$line --name web-1 --allow-user root --allow-user anna" && is_connected &&
        [ "$(inside stat -c '%a %U' /var/lib/chronos-agent)" = "700 root" ] &&
        says "I am chronos-jobs in /var/lib/chronos-jobs" on_host web-1 who 'echo "I am $(id -un) in $PWD"' &&
        ! inside journalctl -b -o cat -u chronos -u chronos-agent | grep -F "${line##* }"
}

# Only root's capabilities can read the file of another user that has no permissions.
root_backup() {
    inside install -o anna -m 0 /etc/passwd /etc/private &&
        on_host web-1 backup 'tar -C / -cf /var/backups/etc.tar etc && touch /etc/backed-up /usr/backed-up' --user root >/dev/null &&
        inside tar -C / --compare -f /var/backups/etc.tar etc/shadow etc/private && inside test -e /etc/backed-up
}

with_sudo() {
    inside sh -c 'echo "anna ALL=(root) NOPASSWD: /usr/bin/id" >/etc/sudoers.d/anna' &&
        says "uid=0(root)" on_host web-1 sudo 'sudo -n /usr/bin/id' --user anna
}

# dma delivers in the background, after the command has ended.
with_mail() {
    on_host web-1 mail 'echo "$((6 * 7)) apples" | mail -s report anna' --user anna >/dev/null &&
        until_true 30 inside grep -q "42 apples" /var/mail/anna
}

# The limit and the variable come from pam_limits and pam_env.
at_home() {
    inside sh -c 'echo "anna soft nofile 777" >/etc/security/limits.d/anna.conf && echo SITE=berlin >>/etc/environment && echo shared >/tmp/file' &&
        on_host web-1 home 'echo "$PWD $HOME $LOGNAME $(umask) $(ulimit -Sn) $SITE $(cat /tmp/file) ${NOTIFY_SOCKET:-none}" >note' --user anna >/dev/null &&
        says "/home/anna /home/anna anna 0022 777 berlin shared none" inside cat /home/anna/note &&
        [ "$(inside stat -c %U /home/anna/note)" = anna ]
}

# The process with the link to the node. `ss` of this machine shows the pid that this machine knows.
no_privilege() {
    pid=$(nsenter --target "$leader" --net ss -Htnp state established dport = :7100 | grep -o 'pid=[0-9]*' | cut -d= -f2)
    uid=$(inside id -u chronos-agent) gid=$(inside id -g chronos-agent)
    tr -s '\t ' ' ' <"/proc/$pid/status" | sed 's/ $//' >"$work/status" || return 1
    for wanted in "Uid: $uid $uid $uid $uid" "Gid: $gid $gid $gid $gid" "Groups:" "NoNewPrivs: 1" \
        "CapPrm: 0000000000000000" "CapEff: 0000000000000000" "CapAmb: 0000000000000000"; do
        grep -qx "$wanted" "$work/status" || {
            echo "the network process lacks \"$wanted\"" >&2
            return 1
        }
    done
    ! as chronos-agent cat /var/lib/chronos-agent/identity 2>/dev/null && ! as chronos-agent cat /etc/chronos/agent.yaml 2>/dev/null
}

# begin_waiting HOST: starts a run of $job that waits for a line in the FIFO /tmp/$job. /tmp/$job.starts gets its pid.
begin_waiting() {
    job=waits-$(date +%s%N)
    inside mkfifo -m 0666 "/tmp/$job" &&
        ctl job create --name "$job" --schedule @manually --hosts "$1" \
            --command "cat /proc/self/cgroup; echo \$\$ >>/tmp/$job.starts; read -r word </tmp/$job; echo went \$word" >/dev/null &&
        ctl job trigger "$job" >/dev/null && until_true 30 inside test -s "/tmp/$job.starts"
}

# outlives HOST COMMAND...: the command replaces the agent during a run. The run starts once, and its result and whole output arrive.
outlives() {
    begin_waiting "$1" || return 1
    shift
    before=$(main_pid chronos-agent)
    "$@" && [ "$(main_pid chronos-agent)" != "$before" ] && is_connected &&
        inside timeout 30 sh -c "echo on >/tmp/$job" && until_true 30 succeeded "$job" &&
        run=$(ctl execution list --job "$job" -o name) && says "went on" ctl execution output "$run" &&
        says /chronos-agent-runs.service/ ctl execution output "$run" && [ "$(inside cat "/tmp/$job.starts" | wc -l)" = 1 ]
}

# The marker alone says that a line is adopted.
mark_line() { inside sh -c 'mkdir -p /etc/cron.d && echo "#chronos:job_01jq8z00000000000000000001: 0 0 1 1 * root true" >/etc/cron.d/adopted'; }
is_marked() { inside grep -q '^#chronos:' /etc/cron.d/adopted; }
is_restored() { [ "$(inside cat /etc/cron.d/adopted)" = "0 0 1 1 * root true" ] && inside rm /etc/cron.d/adopted; }

has_no_problem_of_settings() { ctl problem list >"$work/said" && ! grep -q agent.yaml "$work/said"; }

# mistaken_settings HOST USER UPGRADE...: the agent keeps its good settings. The command prints into $work/apt.log.
mistaken_settings() {
    mistaken_host=$1 allowed_user=$2
    shift 2
    inside sh -c 'cp -p /etc/chronos/agent.yaml /root/ && echo "users: [" >>/etc/chronos/agent.yaml' &&
        ! inside systemctl reload chronos-agent 2>/dev/null && until_true 30 says agent.yaml ctl problem list &&
        outlives "$mistaken_host" "$@" && says agent.yaml cat "$work/apt.log" &&
        on_host "$mistaken_host" kept true --user "$allowed_user" >/dev/null && says agent.yaml ctl problem list &&
        inside cp -p /root/agent.yaml /etc/chronos/ && inside systemctl reload chronos-agent && until_true 30 has_no_problem_of_settings
}

agent_is_gone() { ! inside systemctl is-active -q chronos-agent chronos-agent-runs && ! inside test -e /usr/libexec/chronos/chronos-agent; }

# remove ends running commands, but no program of an ended run; that can still write. The host keeps its key, so it needs no second token.
agent_removed() {
    inside mkfifo -m 0666 /tmp/server && on_host web-1 server '{ read -r word </tmp/server; echo said; echo $word >/tmp/served; } &' >/dev/null &&
        begin_waiting web-1 && dpkg_ --remove chronos-agent && agent_is_gone && ! inside test -e "/proc/$(inside cat "/tmp/$job.starts")/cwd" &&
        inside timeout 30 sh -c 'echo on >/tmp/server' && until_true 30 inside test -s /tmp/served &&
        dpkg_ --install '/packages/chronos-agent_*.deb' && is_connected && on_host web-1 back true >/dev/null
}

agent_purged() {
    dpkg_ --purge chronos-agent && agent_is_gone && ! inside test -e /var/lib/chronos-agent && ! inside test -e /etc/chronos/agent.yaml &&
        inside test -e /etc/pam.d/chronos && inside test -d /var/lib/chronos-jobs && ctl host delete web-1 >/dev/null
}

# The node has no port for agents, and keeps its sandbox.
join_locally() {
    inside sed -i /^agents:/d /etc/chronos/installation.yaml && restart && dpkg_ --install '/packages/chronos-agent_*.deb' &&
        says Joined inside chronos agent join --local --name here --allow-user root && is_connected &&
        on_host here local 'touch /etc/local' --user root >/dev/null && inside test -e /etc/local &&
        ctl job create --name inside --schedule @manually --command '! ls /home/anna' >/dev/null 2>&1 && ctl job trigger inside --wait >/dev/null && exposure 22
}

# The last package deletes the home of the jobs.
both_purged() {
    dpkg_ --purge chronos && inside test -d /var/lib/chronos-jobs && inside test -e /etc/chronos/agent.yaml && inside systemctl is-active -q chronos-agent &&
        dpkg_ --purge chronos-agent chronos-common && agent_is_gone && ! inside test -e /var/lib/chronos-jobs && ! inside test -e /usr/bin/chronos &&
        ! inside test -e /etc/pam.d/chronos
}
