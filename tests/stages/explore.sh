# shellcheck shell=sh disable=SC2154 # common.sh sets jobs
# The search for new seeds. It is the only mode whose work depends on chance and on the speed of the machine. Each failure prints its
# seed: fix the cause, and add the seed to the test, so that the gate runs it. CHRONOS_TEST_SEED repeats a whole search.
#
# Three groups of searches run side by side until one deadline. Each search takes a share of the time that is left and works in short
# steps, so a step that ends late only shortens the searches after it.

# share N: prints one Nth of the remaining seconds, and at least 1.
share() {
    left_s=$((deadline_s - $(date +%s)))
    echo $((left_s > $1 ? left_s / $1 : 1))
}

# rounds SECONDS STEP COMMAND...: runs the command with one $seed after the other, STEP apart, until the time is over. Shows only failures.
rounds() {
    until_s=$(($(date +%s) + $1)) step=$2 seed=$first_seed
    shift 2
    log=$(mktemp "$work/round.XXXXXX")

    while :; do
        if ! CHRONOS_TEST_SEED=$seed "$@" >"$log" 2>&1; then
            tail -200 "$log"
            echo "$* failed with CHRONOS_TEST_SEED=$seed"
            return 1
        fi
        seed=$((seed + step))
        [ "$(date +%s)" -lt "$until_s" ] || break
    done
    echo "$*: seeds $first_seed to $((seed - 1)), in $(((seed - first_seed) / step)) steps"
}

# one_test ARGUMENT...: runs one of the tests that these arguments of ctest select. Successive rounds take the tests in turn.
one_test() {
    names=$(ctest --test-dir build -N "$@" | sed -n 's/^ *Test *#[0-9]*: //p')
    number=$((seed / step % $(echo "$names" | wc -l) + 1))
    ctest --test-dir build --output-on-failure --no-tests=error -R "^$(echo "$names" | sed -n "${number}p")\$"
}

power_cuts() { build/bin/chronos-power lmdb "$seed-$((seed + step - 1))" && build/bin/chronos-power sqlite "$seed-$((seed + step - 1))"; }
unit_tests() { one_test -R '^unit\.' -LE '^search=none$'; }
world() { one_test -R '^world\.' -LE '^search=none$'; }
crashes() { one_test -L '^search=crashes$'; }
requests() { CHRONOS_TEST_SCALE=full CHRONOS_TEST_SEEDS=3 python3 -B tests/integration/api/test_openapi.py -k made_up; }
law() { CHRONOS_TEST_SEEDS=$step python3 -B "$1"; }

# Some operations of the work law exist only in their own range of seeds. Successive rounds take these ranges in turn.
special_stories() { CHRONOS_TEST_SEED=$((seed / step % 11 * 100000 + seed % 99000)) law tests/world/test_work_law.py; }

explore_simulators() {
    check "world" rounds "$(share 3)" 1 world
    check "power cuts" rounds "$(share 5)" 10 power_cuts
    check "simulator with hosts" build/bin/chronos-sim --start $((2000000000000 + first_seed)) --seconds "$(share 4)" --full
    check "simulator with leases" build/bin/chronos-sim --start $((3000000000000 + first_seed)) --seconds "$(share 4)" --full
    check "simulator with waits" build/bin/chronos-sim --start $((5000000000000 + first_seed)) --seconds "$(share 3)" --full
    check "simulator with items" build/bin/chronos-sim --start $((6000000000000 + first_seed)) --seconds "$(share 2)" --full
    check "simulator with members" build/bin/chronos-sim --start $((7000000000000 + first_seed)) --seeds 2000
    check "simulator" build/bin/chronos-sim --start "$first_seed" --seconds "$(share 1)"
}

explore_parsers() {
    build fuzz && check "fuzzing" sh tests/fuzz/explore.sh build-fuzz "$(share 4)"
    check "made-up requests" rounds "$(share 5)" 1 requests
    check "crashes" rounds "$(share 4)" 1000 crashes
    check "unit tests" rounds "$(share 1)" 1000 unit_tests
}

explore_laws() {
    check "laws" rounds "$(share 5)" 1 law tests/integration/cluster/test_laws.py
    check "two repositories" rounds "$(share 12)" 2 law tests/integration/ctl/test_two_repositories.py
    check "forecast" rounds "$(share 8)" 4 law tests/world/test_forecast_law.py
    check "work law, items" rounds "$(share 7)" 8 law tests/world/test_item_law.py
    check "work law, special stories" rounds "$(share 3)" 8 special_stories
    check "work law" rounds "$(share 1)" 24 law tests/world/test_work_law.py
}

run_explore() {
    case ${1:-60} in
    '' | *[!0-9]* | 0*) usage ;;
    esac
    # Seeds of the work law below 3,000,000 lack some operations.
    first_seed=${CHRONOS_TEST_SEED:-$(($(od -An -N4 -tu4 /dev/urandom) / 4 + 3000000))}
    prepare "$(gate_preset)"
    deadline_s=$(($(date +%s) + ${1:-60} * 60))
    echo "CHRONOS_TEST_SEED=$first_seed"
    for search in simulators parsers laws; do
        begin $search "explore_$search"
    done
    for search in simulators parsers laws; do
        end $search
    done
}
