#!/bin/sh
# The README's two commands, as an ordinary user with umask 002. platforms.sh runs the two steps in a bare root. The sources are the
# archive /src.tar, or without it the clone in /src, which everybody may then write to.
#
#   online    with sudo: the quick start, and the installation for the tests
#   offline   without sudo and network: the test command, while the quick start runs
set -eu

as_user() { # SCRIPT
    runuser -u tester -- sh -ec "umask 002; mkdir -p ~/chronos; cd ~/chronos; $1"
}

# Of this shell's children that have ended.
cpu_s() { awk -v ticks="$(getconf CLK_TCK)" '{print int(($16 + $17) / ticks)}' /proc/$$/stat; }

timed() { # WHAT SCRIPT
    begun_s=$(date +%s)
    cpu_before_s=$(cpu_s)
    as_user "$2"
    echo "figure: $1 takes $(($(date +%s) - begun_s)) s, and $(($(cpu_s) - cpu_before_s)) s of CPU time"
}

enabled_services() {
    find /etc/systemd /etc/rc?.d -type l ! -name 'K*' | sort
}

online() {
    apt-get update -qq
    apt-get install -qq -y --no-install-recommends sudo
    id tester 2>/dev/null || useradd --create-home --user-group tester
    echo 'tester ALL=NOPASSWD: ALL' >/etc/sudoers.d/tester
    if [ -e /src.tar ]; then
        as_user 'tar -xf /src.tar'
    else
        as_user 'cp -R /src/. . && chmod -R a+rwX .'
    fi

    enabled_services >/run/services
    timed "the quick start" 'CHRONOS_SERVER_HTTP_ADDRESS=127.0.0.13:8080 sh packaging/quickstart.sh --check'
    timed "the installation for the tests" 'sh packaging/install-dependencies.sh test && cd tests && python3 -B -m support.libraries'
    enabled_services | diff /run/services -
}

# The quick start ends with the PID namespace of this script.
offline() {
    rm /etc/sudoers.d/tester
    as_user 'sh packaging/quickstart.sh' >/run/quickstart.log 2>&1 &
    until grep -qs 'Watch them run' /run/quickstart.log; do
        kill -0 $! || { cat /run/quickstart.log && exit 1; }
        sleep 1
    done

    timed "the test command" 'sh tests/run.sh'
    curl -fsS http://127.0.0.1:8080/ready
}

"$1"
