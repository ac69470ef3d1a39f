#!/bin/sh
# Checks that a module uses every constant of core/lib/base/limits.h, and that a test names it: the test that reaches the limit, or a comment
# beside a test that must write the number itself (Python, tables of text). Only a reviewer can see whether the test really reaches the
# limit. Each constant also needs an owner.
#
#   sh tests/lib/limits_check.sh [ROOT]
set -u
cd "${1:-$(dirname "$0")/../..}" || exit 1
header=core/lib/base/limits.h
failed=0
names=$(sed -n 's/^    \([A-Z][A-Z0-9_]*\) = .*/\1/p' $header)
if [ "$(echo "$names" | wc -l)" -ne "$(grep -cE '^ +[A-Za-z0-9_]+ *=' $header)" ]; then
    echo "$header: a constant is not written as the others are, on a line of its own"
    failed=1
fi
unowned=$(awk '/^$/ { owned = 0 } /Owner: / { owned = /Owner: (request|job|host|team|cluster)\./ } /^    [A-Z0-9_]+ = / && !owned { print $1 }' $header)
for name in $unowned; do
    echo "$name: it has no owner; the head of $header lists them"
    failed=1
done
shared=$(awk '/^$/ { shared = 0 } /Owner: / { shared = /Owner: team/ } /^    [A-Z0-9_]+ = / && shared { print $1 }' $header)
for name in $shared; do
    if ! grep -qw "$name" core/state/resources/shares.h core/state/resources/shares.c; then
        echo "$name: its owner is a team; give it a row in core/state/resources/shares.h"
        failed=1
    fi
done
for name in $names; do
    if ! grep -rqw --include='*.c' --include='*.h' --exclude=limits.h "$name" core; then
        echo "$name: no module uses it; take it out of $header"
        failed=1
    fi
    if ! grep -rqw --include='test_*' "$name" tests/unit tests/integration tests/world &&
        ! grep -rqw "$name" tests/support/cases tests/support/world_cases; then
        echo "$name: no test names it; hit it at the limit and one beyond, in a test of its module"
        failed=1
    fi
done
[ "$failed" -eq 0 ] && echo "$(echo "$names" | wc -l) limits, each named in a test"
exit $failed
