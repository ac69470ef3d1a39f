# shellcheck shell=sh disable=SC2154 # common.sh sets jobs
# What the gate leaves out, in parts of at most 30 minutes on two cores. Each function part_NAME is a part, and the comment behind it is its
# line in `long list`.

part_sanitizers() { # the tests that the gate runs without ASan and UBSan, with them
    build fuzz && suite build-fuzz -j $((6 * jobs)) -LE 'sanitized|fuzz|long'
}

part_threads() { # the parts with threads, with TSan
    build tsan && suite build-tsan -j $((2 * jobs)) -LE long
}

part_release() { # the tests that the gate runs with sanitizers, as the packages are compiled; the heavy integration tests
    suite build -j $((3 * jobs)) -L 'sanitized|long' -LE faults
}

part_scale() { # the stated sizes, such as 10,000 hosts
    check "copies of 10,000 hosts" full build/tests/test_scheduler_copies
    check "masks of 64 MiB" env CHRONOS_TEST_OUTPUT_MIB=64 build/tests/test_run_masker
    check "cost of pauses" full python3 -B tests/integration/test_pauses_of_teams.py Cost
    check "a host with 10,000 crontab lines" full python3 -B tests/integration/test_cron_fleet.py -k full
    check "1,000 autonomous jobs in one second" env CHRONOS_TEST_COPIES=1000 python3 -B tests/integration/test_autonomous.py -k many
    check "the limit of a forecast" full python3 -B tests/world/test_forecast.py -k too_many
    check "the values of 1,000 steps" full python3 -B tests/world/test_inputs.py -k add_no_copy
}

part_cases() { # all cases of the tests of which the gate runs a choice
    for name in openapi web_views plugin_extensions shell_cgroups edits; do
        check "all of test_$name.py" full /usr/bin/python3 -B tests/integration/test_$name.py
    done
}

part_clients() { # the guide for generated clients, with oapi-codegen, openapi-python-client and openapi-typescript
    peers tests/integration/clients.py
}

part_mcp() { # the guide for AI assistants, with the official TypeScript SDK of MCP
    peers tests/integration/mcp_sdk.py
}

part_terraform() { # the guide for Terraform, with OpenTofu; gofmt, go vet and staticcheck
    peers tests/integration/terraform.py
}

part_vault() { # the guide for Vault, with its server and its agent
    peers tests/integration/vault.py
}

part_gitea() { # the guide for Git sync, with a real Gitea
    peers tests/integration/gitea.py
}

part_teams() { # all guides on a node with two teams: what can the other team read?
    peers tests/integration/guides_with_teams.py
}

part_documents() { # validate and the JSON Schema refuse what the node refuses in its tests
    check "the programs of the tests" ninja -C build test_job_document test_job_rules &&
        check "wrong documents" /usr/bin/python3 -B tests/openapi/wrong_documents.py
}

part_requests() { # the largest input of each route, on a node with 100,000 jobs and 1,000,000 runs
    check "the largest requests" full python3 -B tests/integration/test_largest_requests.py
}

part_faults() { # partitions, crashes and power cuts of real nodes and agents, also during an upgrade from the newest release
    suite build -L faults -L long
    check "an upgrade of nodes" python3 -B tests/integration/faults/run.py --upgrade --seed 18
    check "an upgrade of nodes and hosts" python3 -B tests/integration/faults/run_hosts.py --upgrade
    check "disasters without tokens" python3 -B tests/integration/faults/run.py --no-tokens --fault disasters --faults 5
    # If one disk has kept more than the others, its node finds the loss before the test does, and exits with 80.
    loss='^documents: .* lost or wrong [1-9]\| ended \(by itself \)\?with 80:'
    check "nodes without syncs lose changes" fails_without_syncs "$loss" run.py --fault power_cut_all --faults 1
    check "agents without syncs repeat runs" fails_without_syncs '^WRONG: twice: ' run_hosts.py
}

fails_without_syncs() { # PATTERN SCRIPT [FLAG...]
    finding=$1 script=tests/integration/faults/$2
    shift 2
    CHRONOS_FAULTS_KEEP=$work python3 -B "$script" --no-syncs "$@" >"$work/no-syncs" 2>&1
    grep -m1 "$finding" "$work/no-syncs" && return
    cat "$work/no-syncs"
    return 1
}

part_disasters() { # old disks, new addresses and restores on each kind of cluster; several rounds of the faults of hosts
    check "disasters" python3 -B tests/integration/faults/run.py --all --fault disasters --faults 5
    for backend in lmdb sqlite; do
        check "faults of hosts, $backend" python3 -B tests/integration/faults/run_hosts.py --backend $backend --rounds 4
    done
}

part_adoption() { # twenty hosts under Debian's cron and under cronie; each change of an adopted crontab
    for cron in debian cronie; do
        begin $cron check "adoption on twenty hosts, $cron" full CHRONOS_TEST_CRON=$cron python3 -B tests/integration/test_adoption.py
    done
    end debian
    end cronie
    check "Ansible" sh packaging/install-dependencies.sh ansible-test &&
        check "changes of adopted crontabs, under systemd" full python3 -B tests/integration/adoption_changes.py
}

part_replace_cron() { # the agent in place of Debian's cron, against that cron: two days with changes of the clock, and each disturbance
    check "Ansible" sh packaging/install-dependencies.sh ansible-test &&
        check "debootstrap" sh packaging/install-dependencies.sh package-test &&
        check "in place of Debian's cron" full python3 -B tests/integration/replace_cron.py
}

part_replace_cronie() { # the same with cronie
    check "Ansible" sh packaging/install-dependencies.sh ansible-test &&
        check "in place of cronie" full CHRONOS_TEST_CRON=cronie python3 -B tests/integration/replace_cron.py
}

part_reboots() { # a rolling reboot of four guests under systemd
    check "a rolling reboot" full python3 -B tests/integration/reboots.py
}

part_leaving_cron() { # random lines against Debian's cron, and the guide from cron to Chronos and back on a guest
    check "600 random lines" env CHRONOS_TEST_SEEDS=30 python3 -B tests/integration/test_cron_comparison.py
    check "import-cron, killed at each step" full python3 -B tests/integration/import_cron.py
    counted sh packaging/tests/run.sh leaving_cron
}

part_timers() { # timers and units under a real systemd
    check "jobs that start units" full python3 -B tests/integration/units.py
    check "migrated timers" full python3 -B tests/integration/timers.py
}

part_pam() { # Fedora's PAM stack with logind, and users of a domain
    check "logind" sh packaging/install-dependencies.sh pam-test &&
        check "PAM stacks" full python3 -B tests/integration/pam_stacks.py
}

part_python39() { # the main tests with Python 3.9
    check "Python 3.9" micromamba create -q -y -p "$work/python" -c conda-forge python=3.9 aiosmtpd || return
    check "its choice" cmake -B build -DPython3_EXECUTABLE="$work/python/bin/python3" >/dev/null &&
        main_suite
    cmake -B build -U '*Python3_*' >/dev/null
}

part_workflow() { # the workflow for GitHub, with actionlint
    check "actionlint's installation" micromamba create -q -y -p "$work/actionlint" -c conda-forge actionlint &&
        check "actionlint" "$work/actionlint/bin/actionlint" .github/workflows/*.yml
}

part_simulator() { # the fixed seeds of the full stack that follow those of sim.full
    check "450 seeds" build/bin/chronos-sim --start 77000050 --seeds 450 --full
}

part_mutants() { # the simulator or the work law finds each planted fault
    check "mutants" tests/sim/mutants.sh
}

part_state_faults() { # the logs of the world, with a failure of the store or of memory at each place
    check "faults in apply" sh tests/replay/world.sh build
}

part_year() { # three nodes and two agents run 200 jobs through a year of stepped time
    check "a year" python3 -B tests/year/run.py
}

part_packages() { # the Debian packages under systemd: installation, upgrade and removal
    counted sh packaging/tests/run.sh short
}

part_upgrade() { # from the packages of the newest release: one node with an adopted line, and a cluster with agents, while jobs run
    counted sh packaging/tests/run.sh upgrade
    check "scripts get the released output of chronosctl" python3 -B tests/integration/released_client.py
}

part_survival() { # a command lives through a crash, a restart, needrestart and upgrades, on Debian 12 and 13
    counted sh packaging/tests/run.sh survival
    check "a run of an executor in Python survives" full python3 -B tests/integration/program_guests.py
}

part_everyday() { # 23 everyday cron jobs on one installed node and on three, and the service that runs them as root, on Debian 12 and 13
    counted sh packaging/tests/run.sh everyday
}

part_patch_day() { # three installed nodes with the everyday jobs: each reboots over a due time, and one stays off, with typed and with imported jobs
    counted sh packaging/tests/run.sh patch_day
}

part_upgrade_older() { # one node from the packages of each version from 0.3.0 to 0.6.0
    counted env CHRONOS_TEST_RELEASED=d3c5616 sh packaging/tests/run.sh upgrade
    counted env CHRONOS_TEST_RELEASED=5e015ff sh packaging/tests/run.sh upgrade
    counted env CHRONOS_TEST_RELEASED=9f311b7 sh packaging/tests/run.sh upgrade
    counted env CHRONOS_TEST_RELEASED=5c9da8c sh packaging/tests/run.sh upgrade
}

part_installer() { # the archives for amd64 under systemd: install.sh, and the page for three machines
    counted sh packaging/tests/release.sh installer
}

part_service() { # the README's lines for a service and a cluster, on three guests
    check "the tools for packages" sh packaging/install-dependencies.sh package-test &&
        check "from a clone to a cluster" full python3 -B tests/integration/readme_cluster.py
}

part_cluster_join() { # installed nodes join with a token and outlive the first machine; a kill at each step of a join
    check "kills during a join" full CHRONOS_TEST_SEEDS=56 python3 -B tests/integration/test_join_kills.py
    check "three installed nodes" full python3 -B tests/integration/three_nodes.py
}

part_cluster_condition() { # problems of the cluster that take long: unfinished upgrades, and a node that falls behind
    check "the condition of a cluster" full python3 -B tests/integration/test_condition.py -k upgrade -k hangs
}

part_archives() { # the archives for amd64 on old systems; a second build gives the same bytes
    counted sh packaging/tests/release.sh amd64 again
}

part_layer() { # the layer for images: the guide's Dockerfile on three bases, and crontabs beside BusyBox's crond
    check "tools for the bases" sh packaging/install-dependencies.sh long && counted sh packaging/tests/release.sh layer
}

part_archives_arm64() { # the archives for arm64 on old systems, under qemu
    counted sh packaging/tests/release.sh arm64
}

part_publishing() { # the scripts of the release workflow, against a local registry and web server
    counted sh packaging/tests/release.sh publishing
}

part_published() { # the other files of a release and its signature; its rpms under systemd, and its image under Docker
    counted sh packaging/tests/release.sh published rpms image
}

part_peers() { # Docker with a registry, Keycloak and Postfix
    check "tools for the peers" sh packaging/install-dependencies.sh long || return
    check "Docker and a registry" python3 -B tests/docker/test_docker.py
    check "the guide for cron in a container" python3 -B tests/docker/guide.py
    peers tests/integration/keycloak.py tests/integration/postfix.py
}

part_messages() { # ntfy, XOAUTH2 with Dovecot, the guide's mail with Postfix, and the alerts of a week
    peers tests/integration/message_servers.py tests/integration/postfix_guide.py
    check "the alerts of a week" env CHRONOS_TEST_SCALE=full python3 -B tests/world/test_on_call_week.py
}

part_second_peers() { # the role with three versions of Ansible, Debian 13's cron, and the policy of SELinux
    check "adoption, Debian 13's cron" full CHRONOS_TEST_CRON=debian-13 python3 -B tests/integration/test_adoption.py
    check "tools for SELinux" sh packaging/install-dependencies.sh selinux-test && peers tests/integration/selinux_domains.py
    counted sh packaging/tests/run.sh ansible
}

part_kubernetes() { # the executor and `migrate` on a real Kubernetes
    for file in tests/kubernetes/test_*.py tests/kubernetes/check_migrate.py; do
        [ "$file" = tests/kubernetes/test_chart.py ] || peers "$file"
    done
}

part_chart() { # the Helm chart on a real Kubernetes
    check "tools for the image" sh packaging/install-dependencies.sh long && peers tests/kubernetes/test_chart.py
}

part_compilers() { # musl, and the oldest supported libraries
    counted sh packaging/tests/platforms.sh musl oldest
}

part_dnf() { # the libraries as dnf installs them
    counted sh packaging/tests/platforms.sh dnf
}

part_arm64() { # a cross build under qemu, and a cluster of two architectures
    counted sh packaging/tests/platforms.sh arm64
}

part_bookworm() { # the packages on a bare Debian 12, and the README's two commands as an ordinary user
    counted sh packaging/tests/platforms.sh package:bookworm readme:bookworm
}

part_trixie() { # the same on Debian 13
    counted sh packaging/tests/platforms.sh package:trixie clone:trixie
}

part_unstable() { # the README's two commands as an ordinary user on a bare Debian unstable, with its new compiler and libraries
    counted sh packaging/tests/platforms.sh readme:sid
}

part_bookworm_gate() { # the gate on a bare Debian 12
    counted sh packaging/tests/platforms.sh gate:bookworm
}

part_trixie_gate() { # the gate on a bare Debian 13
    counted sh packaging/tests/platforms.sh gate:trixie
}

full() {
    env CHRONOS_TEST_SCALE=full CHRONOS_TEST_DEADLINE=120 "$@"
}

peers() {
    for peer; do
        check "$peer" env CHRONOS_TEST_DEADLINE=240 /usr/bin/python3 -B "$peer"
    done
}

list_parts() {
    sed -n 's/^part_\([a-z0-9_]*\)() { # /\1 /p' tests/stages/long.sh | while read -r part text; do
        printf '%-15s %s\n' "$part" "$text"
    done
}

run_long() {
    if [ "${1:-}" = list ]; then
        list_parts
        exit
    fi
    # shellcheck disable=SC2046 # a list of names
    [ $# -gt 0 ] || set -- $(list_parts | cut -d' ' -f1)
    for part; do
        if ! list_parts | cut -d' ' -f1 | grep -qxF -- "$part"; then
            printf 'tests/run.sh long has no part "%s". The parts:\n%s\n' "$part" "$(list_parts)" >&2
            exit 2
        fi
    done
    prepare release
    for part; do
        begin "$part" "part_$part"
        end "$part"
    done
}
