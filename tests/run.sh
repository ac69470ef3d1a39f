#!/bin/sh
# Installs the dependencies, builds, and runs tests. The last line is "N passed, N failed, N skipped".
#
#   sh tests/run.sh                    one build and the main tests, for any user
#   sh tests/run.sh changed [BASE]     what the changes since BASE can affect, with the sanitizers and linters of the gate
#   sh tests/run.sh ci                 the rest of the gate: sanitizers, linters, a browser and real servers; needs root
#   sh tests/run.sh long [PART]...     what the gate leaves out; `long list` names the parts, and without a PART all run
#   sh tests/run.sh explore [MINUTES]  searches with new seeds, by default for an hour
#   sh tests/run.sh coverage [REGEX]   the branch coverage of each module
#
# With TESTS_STRICT=1, a compiler warning or an unexpected skip is a failure. `ci` is always strict.
set -u
cd "$(dirname "$0")/.." || exit 1
. tests/stages/common.sh
. tests/stages/gate.sh

mode=${1:-main}
[ $# -eq 0 ] || shift
case $mode in
main | ci) ;;
changed) . tests/stages/changed.sh ;;
long) . tests/stages/long.sh ;;
explore) . tests/stages/explore.sh ;;
coverage) exec sh tests/coverage/run.sh "$@" ;;
*) usage ;;
esac
"run_$mode" "$@"
finish
