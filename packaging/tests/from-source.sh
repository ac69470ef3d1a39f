# Tests the service of an installation from source, as docs/reference/installation.md describes it, with another prefix than that of the build;
# sourced by run.sh.

# install_from_source ROOT: cmake runs outside of the root, which may have none.
install_from_source() {
    DESTDIR=$1 cmake --install build --prefix /opt/chronos >"$work/install.log" 2>&1 || {
        tail -5 "$work/install.log"
        return 1
    }
}

service_from_source() {
    inside systemd-sysusers /opt/chronos/lib/sysusers.d/chronos.conf && inside /opt/chronos/bin/chronos-setup tokens &&
        inside /opt/chronos/bin/chronos-setup jobs-user &&
        inside sh -c 'systemctl link -q /opt/chronos/lib/systemd/system/chronos-[ct]*' &&
        inside systemctl enable -q --now /opt/chronos/lib/systemd/system/chronos.service &&
        inside /opt/chronos/bin/chronosctl job create --name hello --schedule @manually --command 'id -un' >/dev/null &&
        says "Succeeded" inside /opt/chronos/bin/chronosctl job trigger hello --wait &&
        says "as the user chronos-jobs" inside journalctl -u chronos -o cat &&
        root_job_from_source && agent_from_source && inside systemctl disable -q --now chronos chronos-commands.socket &&
        inside sh -c 'rm /etc/systemd/system/chronos-[ct]* && systemctl daemon-reload'
}

root_job_from_source() {
    inside sh -c 'cat >/etc/pam.d/chronos' <packaging/pam/debian/chronos &&
        inside sh -ec 'PATH=/opt/chronos/bin:$PATH; for verb in allow deny allow; do chronos-setup $verb-user root; done
            chronosctl job create --name mark --schedule @manually --user root --command "touch /etc/marked"
            chronosctl job trigger mark --wait' >/dev/null
}

agent_from_source() {
    units=/opt/chronos/lib/systemd/system
    inside systemd-sysusers /opt/chronos/lib/sysusers.d/chronos-agent.conf && inside /opt/chronos/libexec/chronos/agent-setup folders &&
        inside systemctl link -q $units/chronos-agent.service $units/chronos-agent-runs.service &&
        inside /opt/chronos/bin/chronos agent join --local --name here >/dev/null &&
        inside /opt/chronos/bin/chronosctl job create --name there --schedule @manually --hosts here --command 'cat /proc/self/cgroup' >/dev/null &&
        says /chronos-agent-runs.service/ inside /opt/chronos/bin/chronosctl job trigger there --wait &&
        inside systemctl stop chronos-agent && inside systemctl disable -q chronos-agent chronos-agent-runs && inside systemctl stop chronos-agent-runs &&
        inside rm -r /var/lib/chronos-agent
}
