#!/bin/sh
# Runs in the virtual machine of machine.sh: checks the environment of jobs in the packaged service, and their limits.
set -eu
etc=/etc/chronos
shipped=/usr/share/chronos/systemd

says() { # WORDS FILE
    grep -qF -- "$1" "$2" || {
        echo "not said: $1"
        cat "$2"
        return 1
    }
}

says_not() { # BEGINNING OF A LINE, FILE
    if grep "^$1" "$2"; then return 1; fi
}

# run NAME COMMAND [OPTIONS]: makes and runs a job; /tmp/NAME gets its output and its error.
run() {
    printf 'name: %s\nschedule: "@manually"\nexecutor: shell\nconfig:\n  command: |\n    %s\n%s\n' "$1" "$2" "${3:-}" >"/tmp/$1.yaml"
    chronosctl job create -f "/tmp/$1.yaml" >/dev/null
    chronosctl job trigger "$1" --wait >"/tmp/$1" 2>&1 || true
    chronosctl execution output "$(chronosctl execution list --job "$1" --limit 1 -o name)" >>"/tmp/$1" || true
}

systemctl start chronos
journalctl -u chronos -o cat >/tmp/log
says "and limits apply to all of them together" /tmp/log

# Jobs start with the usual umask and limits. The daemon has its own, and nobody else can read its files.
run begins 'echo "$(umask) $(ulimit -Sn) $(ulimit -Hn)"'
says "0022 1024 65536" /tmp/begins
pid=$(systemctl show -P MainPID chronos)
says "Umask:	0077" "/proc/$pid/status"
grep -Eq '^Max open files +65536 +65536' "/proc/$pid/limits"
[ -z "$(find /var/lib/chronos -mindepth 1 -perm /077)" ]

# Memory is counted in another cgroup after the first run with limits, so check before and after.
# The data directory is on tmpfs here, so its reserve of 64 MiB counts as memory of the service.
systemctl set-property --runtime chronos MemoryMax=164M
run exhausted 'tail /dev/zero'
says "the service or the machine ran out of memory" /tmp/exhausted
run memory 'tail /dev/zero | cat' '  limits: {memory: 32MiB}'
says "limits.memory: 32MiB" /tmp/memory
run exhausted-again 'tail /dev/zero'
says "the service or the machine ran out of memory" /tmp/exhausted-again
systemctl set-property --runtime chronos MemoryMax=infinity
run processes 'for i in 1 2 3 4 5 6 7 8 9; do sleep 1 & done' '  limits: {processes: 5}'
says "limits.processes: 5" /tmp/processes
run cpu 'while :; do :; done' '  limits: {cpu: 1s}'
says "limits.cpu: 1 s" /tmp/cpu

# chronosctl warns about the sandbox from the list in core/lib/sandbox/sandbox.c: each path behaves as stated there. HIDDEN/dev means the devices that
# the list does not name.
touch /home/file /tmp/file /srv/file
run sandbox 'while read -r access path; do
      case $access$path in
      HIDDEN/dev) [ ! -e /dev/mem ] ;;
      HIDDEN*) [ -z "$(ls -A "$path" 2>/dev/null)" ] ;;
      OWN*) [ ! -e "$path/file" ] && touch "$path/own" ;;
      WRITABLE/dev/fd | WRITABLE/dev/pts | WRITABLE/dev/stdin | WRITABLE/run | WRITABLE/var/run) [ -e "$path" ] ;;
      WRITABLE*) [ -w "$path" ] ;;
      esac || echo "not $access: $path"
    done </share/sandbox; [ -e /srv/file ] && ! touch /srv/other && echo "tried $(wc -l </share/sandbox)"'
says "tried $(grep -c . /share/sandbox)" /tmp/sandbox
says_not "not " /tmp/sandbox

# Jobs run as users in allowed_users; run-as.conf opens their files.
useradd --create-home --shell /bin/sh berta
echo hers >/home/berta/file
chmod 0700 /home/berta
install -d -o berta /srv/berta
sed -i 's/^  #shell:$/  shell:/; s/^    #allowed_users: \[\]$/    allowed_users: [berta]/' "$etc/chronos.yaml"
systemctl restart chronos
run closed 'echo "$(id -un) $(nice) $(grep -c "^Cap[IPEA].*:.0*$" /proc/self/status)"; cat /home/berta/file; touch /srv/berta/file' '  user: berta
  cwd: /
  nice: 5'
says "berta 5 4" /tmp/closed
says_not hers /tmp/closed
[ ! -e /srv/berta/file ]
run homeless pwd '  user: berta'
says 'cannot enter "/home/berta", the home of the user' /tmp/homeless
if chronosctl job create --name no --schedule @manually --executor shell --config '{"command": "true", "user": "daemon"}' 2>/tmp/no; then exit 1; fi
says "chronos-setup allow-user daemon" /tmp/no
install -D -m 0644 "$shipped/run-as.conf" /etc/systemd/system/chronos.service.d/run-as.conf
systemctl daemon-reload
systemctl restart chronos
run opened 'cat ~/file /tmp/file && touch /srv/berta/file && ! touch /etc/file && echo $HOME' '  user: berta'
says "hers" /tmp/opened
says "/home/berta" /tmp/opened
[ "$(stat -c %U /srv/berta/file)" = berta ]

# A crash and a restart: systemd starts the service again in the same cgroup. A running command continues, and keeps its limit.
mkfifo -m 0666 /tmp/started /tmp/proceed
run survivor 'echo >/tmp/started; read -r word </tmp/proceed; echo "went $word in attempt $CHRONOS_ATTEMPT"
    until [ "$(cat /sys/fs/cgroup"$(cut -d: -f3 /proc/self/cgroup)"/memory.max)" = 33554432 ]; do sleep 0.1; done
    tail /dev/zero | cat' '  limits: {memory: 32MiB}' &
read -r _ </tmp/started
pid=$(systemctl show -P MainPID chronos)
kill -9 "$pid"
for _ in $(seq 100); do
    [ "$(systemctl show -P MainPID chronos)" != "$pid" ] && systemctl is-active -q chronos && break
    sleep 0.2
done
systemctl restart chronos
echo on >/tmp/proceed
wait
# The client that waited may have given up while the node was away.
until [ "$(chronosctl run list --job survivor --status failed -o name)" ]; do sleep 0.2; done
{ chronosctl job logs survivor && chronosctl job runs survivor -o json; } >/tmp/survivor 2>&1
says "went on in attempt 1" /tmp/survivor
says "limits.memory: 32MiB" /tmp/survivor
run again 'echo "back $((6 * 7))"' '  limits: {memory: 32MiB}'
says "back 42" /tmp/again

# Outside the sandbox, a run has a cgroup with limits too, and the guardian outlives a run that takes too much memory.
chronos-setup allow-user root >/dev/null
run root-memory 'cat /proc/self/cgroup; tail /dev/zero | cat' '  user: root
  limits: {memory: 32MiB}'
says "/chronos-commands@" /tmp/root-memory
says "limits.memory: 32MiB" /tmp/root-memory
# systemd must be able to run ExecStopPost= in a cgroup whose children have controllers.
run orphan 'exec 9>/tmp/alive; flock 9; grep -om1 "chronos-commands@[^/]*" /proc/self/cgroup >/tmp/started; sleep 1000' '  user: root
on_node_loss: fail' &
read -r unit </tmp/started # the check at each save starts a further instance
kill -9 "$(systemctl show -P MainPID "$unit")"
wait
flock -n /tmp/alive true

# The agent: a run has a cgroup with limits outside the service's, so it outlives all processes of the service.
chronos agent join --local --name here >/dev/null
on_the_host='placement: {hosts: [here]}'
run host-memory 'tail /dev/zero | cat' "  limits: {memory: 32MiB}
$on_the_host"
says "limits.memory: 32MiB" /tmp/host-memory
mkfifo -m 0666 /tmp/begun /tmp/go
run outlives 'cat /proc/self/cgroup; echo >/tmp/begun; read -r word </tmp/go; echo "went $word"' "$on_the_host" &
read -r _ </tmp/begun
systemctl kill --signal=KILL chronos-agent
systemctl restart chronos-agent
echo on >/tmp/go
wait
says "0::/system.slice/chronos-agent-runs.service/" /tmp/outlives
says "went on" /tmp/outlives
says "Succeeded" /tmp/outlives
