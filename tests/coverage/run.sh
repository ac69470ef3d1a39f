#!/bin/sh
# Builds build-coverage, runs tests in it, and prints the branch coverage of each module and plugin.
#
#   sh tests/coverage/run.sh                          the tests of the gate, and of `long state_faults`
#   sh tests/coverage/run.sh '^unit\.raft|^sim\.kept' those of them that match this regular expression of ctest
#   sh tests/coverage/run.sh --missed core/replication/raft/log.c the branches of this file or folder that the last run did not take; runs no test
#
# The exit status is that of the tests.
set -eu
cd "$(dirname "$0")/../.."
build='build-coverage'

case ${1:-} in
--missed) exec python3 -B tests/coverage/report.py $build "$@" ;;
-*)
    echo "usage: $0 [REGULAR_EXPRESSION | --missed PATH]" >&2
    exit 2
    ;;
esac

sh packaging/install-dependencies.sh ci
sh packaging/install-dependencies.sh coverage
cmake --preset coverage -G Ninja >/dev/null
cmake --build --preset coverage

# Tests run programs as other users, too, and these must be able to open the counters.
rm -rf $build/profiles
mkdir -m 777 $build/profiles
setfacl --default --modify user::rw,group::rw,other::rw $build/profiles

# The linters and the ABI checks read sources and symbols; they run nothing of this build.
status=0
ctest --test-dir $build --output-on-failure --no-tests=error -j $((3 * $(nproc))) -E '^(lint|abi)\.' -R "${1:-.}" || status=$?
[ $# -gt 0 ] || sh tests/replay/world.sh $build || status=$?
python3 -B tests/coverage/report.py $build
[ $status -eq 0 ] || echo "Tests have failed, so the figures are incomplete." >&2
exit $status
