#!/bin/sh
# Installs the dependencies, builds, and runs tests. The last line is "N passed, N failed".
#
#   sh tests/run.sh                    the gate, as CI runs it: the same tests and seeds each time
#   sh tests/run.sh quick              unit tests, linters, the rules on simulated time, and a few integration tests
#   sh tests/run.sh long [PART]...     what the gate leaves out; `long list` names the parts, and without a PART all run
#   sh tests/run.sh explore [MINUTES]  searches with new seeds, by default for an hour
#   sh tests/run.sh coverage [REGEX]   the branch coverage of each module
set -u
cd "$(dirname "$0")/.." || exit 1
. tests/stages/common.sh

mode=${1:-gate}
[ $# -eq 0 ] || shift
case $mode in
gate | quick) . tests/stages/gate.sh ;;
long) . tests/stages/long.sh ;;
explore) . tests/stages/explore.sh ;;
coverage) exec sh tests/coverage/run.sh "$@" ;;
*) usage ;;
esac
"run_$mode" "$@"
finish
