#!/bin/sh
# Runs each fuzz test for the time in $1, such as 10s. A failure doesn't stop the others.
set -u
cd "$(dirname "$0")/.." || exit 1

failed=
for test in $(grep -rHo --include='*_test.go' '^func Fuzz[A-Za-z0-9]*' . | sed 's/:func /:/'); do
	name=${test#*:}
	# By default Go spends up to a minute on shrinking each input that reaches new code, and tries no others meanwhile.
	go test "$(dirname "${test%:*}")" -run '^$' -fuzz "^$name\$" -fuzztime "$1" -fuzzminimizetime 20x || failed="$failed $test"
done
[ -z "$failed" ] || { echo "failed:$failed" && exit 1; }
