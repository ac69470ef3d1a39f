# shellcheck shell=sh disable=SC2154 # common.sh sets jobs
# The search for new seeds. It is the only mode whose work depends on chance and on the speed of the machine. Each failure prints its
# seed: fix the cause, and add the seed to the test, so that the gate runs it. CHRONOS_TEST_SEED repeats a whole search.

# rounds SECONDS STEP FUNCTION: calls it with one seed after the other, STEP apart, until the time is over. Shows only failures.
rounds() {
    until_s=$(($(date +%s) + $1))
    seed=$first_seed
    while [ "$(date +%s)" -lt "$until_s" ]; do
        if ! CHRONOS_TEST_SEED=$seed "$3" "$seed" >"$work/$3.log" 2>&1; then
            tail -60 "$work/$3.log"
            echo "$3 failed with CHRONOS_TEST_SEED=$seed"
            return 1
        fi
        seed=$((seed + $2))
    done
    echo "$3: seeds $first_seed to $((seed - 1))"
}

power_cuts() { build/bin/chronos-power lmdb "$1-$(($1 + 99))" && build/bin/chronos-power sqlite "$1-$(($1 + 99))"; }
unit_tests() { ctest --test-dir build --output-on-failure -R '^unit\.' -E quarantine -LE long; }
world() { ctest --test-dir build --output-on-failure -R '^world\.' -E work_law; }
laws() { CHRONOS_TEST_SEEDS=3 python3 -B tests/integration/test_laws.py; }
crashes() { ctest --test-dir build --output-on-failure -R '^integration\.(crash|store_repair|migrate.*)\.'; }
requests() { CHRONOS_TEST_SCALE=full CHRONOS_TEST_SEEDS=20 python3 -B tests/integration/test_openapi.py -k made_up; }

# Each of the three has all of the time, and gives its searches shares of it.
explore_simulators() {
    check "simulator" build/bin/chronos-sim --start "$first_seed" --seconds $(($1 / 3))
    check "simulator with hosts" build/bin/chronos-sim --start $((2000000000000 + first_seed)) --seconds $(($1 / 6)) --full
    check "power cuts" rounds $(($1 / 6)) 100 power_cuts
    check "world" rounds $(($1 / 3)) 1 world
}

explore_parsers() {
    check "unit tests" rounds $(($1 / 3)) 1000 unit_tests
    check "crashes" rounds $(($1 / 6)) 1000 crashes
    check "made-up requests" rounds $(($1 / 6)) 1 requests
    build fuzz && check "fuzzing" sh tests/fuzz/explore.sh build-fuzz $(($1 / 3))
}

# The work law runs on a fixed number of seeds, also if that takes longer than the time. Seeds below 3,000,000 lack some operations.
explore_laws() {
    laws_until_s=$(($(date +%s) + $1))
    check "work law" env CHRONOS_TEST_SEED=$((3000000 + first_seed)) CHRONOS_TEST_SEEDS=10000 python3 -B tests/world/test_work_law.py
    check "forecast" env CHRONOS_TEST_SEED="$first_seed" CHRONOS_TEST_SEEDS=200 python3 -B tests/world/test_forecast_law.py
    check "laws" rounds $((laws_until_s - $(date +%s))) 3 laws
}

run_explore() {
    case ${1:-60} in
    '' | *[!0-9]* | 0*) usage ;;
    esac
    first_seed=${CHRONOS_TEST_SEED:-$(($(od -An -N4 -tu4 /dev/urandom) / 4 + 1))}
    prepare
    echo "CHRONOS_TEST_SEED=$first_seed"
    for search in simulators parsers laws; do
        begin $search "explore_$search" $((${1:-60} * 60))
    done
    for search in simulators parsers laws; do
        end $search
    done
}
