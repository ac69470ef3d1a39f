# Upgrades the packages of the newest release in place, with a running command and an adopted line; sourced by run.sh after agent.sh.

# CHRONOS_TEST_RELEASED names the commit of an older release.
released=${CHRONOS_TEST_RELEASED:-2d6bda1}

# The root sees them as /packages/released. Without optimization, because only their files and scripts matter.
released_packages() { DEB_BUILD_OPTIONS=noopt build deb "$packages/released" $released; }

# Begins with a root that has neither a node nor an agent.
try_released() {
    check "the packages of $released" released_packages || return 0
    check "$released: node and agent, with an adopted line" install_released || return 0
    check "$released: upgrade during a run" outlives old apt_get install $installed chronos-agent
    check "$released: the line stays adopted, and runs" line_goes_on
    check "$released: the services start from libexec" start_from /usr/libexec/chronos/chronos-shell-guardian /usr/libexec/chronos/chronos-agent
    check "$released: its copy of webhook-only.conf" the_webhook_drop_in /root/webhook-only.conf
    check "$released: chronos-setup agents" agents_connect
    check "$released: remove gives the line back" line_is_back
}

cluster_upgraded() { PACKAGES=$packages CHRONOS_TEST_DEADLINE=120 python3 -B tests/integration/cluster/cluster_packages.py; }

cron_line='* * * * * root /bin/echo each-minute'

install_released() {
    dpkg_ --install '/packages/released/chronos_*.deb /packages/released/chronosctl_*.deb /packages/released/chronos-common_*.deb' \
        '/packages/released/chronos-agent_*.deb' && inside cp /usr/share/chronos/systemd/webhook-only.conf /root/ &&
        inside systemctl start cron && echo "$cron_line" | inside tee /etc/cron.d/minute >/dev/null && until_true 30 ctl job list &&
        says Joined inside chronos agent join --local --name old --allow-user root --allow-adopt && until_true 30 says each-minute ctl cron list &&
        says "Adopted 1 line" ctl cron adopt --all --search each-minute --yes && marked=$(inside grep '^#chronos:' /etc/cron.d/minute) &&
        adopted=$(echo "$marked" | cut -d: -f2) && adopted_file=$(inside cat /etc/cron.d/minute)
}

runs_of_line() { ctl execution list --job "$adopted" --status success -o name | wc -l; }
ran_again() { [ "$(runs_of_line)" -gt "$1" ]; }
line_goes_on() {
    [ "$(inside cat /etc/cron.d/minute)" = "$adopted_file" ] && until_true 90 ran_again "$(runs_of_line)" &&
        says " adopted " ctl cron list --search each-minute && [ -z "$(ctl problem list -o name)" ] && return
    inside cat /etc/cron.d/minute
    ctl status
    return 1
}

start_from() { # GUARDIAN AGENT
    says "path=$1 " inside systemctl show -P ExecStart chronos && says "path=$2 " inside systemctl show -P ExecStart chronos-agent &&
        inside systemctl is-active -q chronos && is_connected
}

# A port that is in use changes nothing.
agents_connect() {
    settings=$(inside cat /etc/chronos/installation.yaml)
    ! inside chronos-setup agents 127.0.0.1:8080 2>"$work/said" && [ "$(inside cat /etc/chronos/installation.yaml)" = "$settings" ] &&
        until_true 30 ctl job list && says "Agents connect to 127.0.0.1:7100" inside chronos-setup agents 127.0.0.1 &&
        until_true 30 says 127.0.0.1:7100 ctl host key get && [ "$(status_of /api/v1/jobs)" = 401 ]
}

line_is_back() { dpkg_ --purge chronos-agent && [ "$(inside cat /etc/cron.d/minute)" = "$cron_line" ]; }
