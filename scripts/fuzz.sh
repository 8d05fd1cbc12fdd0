#!/bin/sh
# Runs each fuzz test for the time in $1, such as 10s. A failure doesn't stop the others.
set -u
cd "$(dirname "$0")/.." || exit 1

failed=
for test in $(grep -rHo --include='*_test.go' '^func Fuzz[A-Za-z0-9]*' . | sed 's/:func /:/'); do
	name=${test#*:}
	for attempt in 1 2 3; do
		# By default Go spends up to a minute on shrinking each input that reaches new code, and tries no others meanwhile.
		output=$(go test "$(dirname "${test%:*}")" -run '^$' -fuzz "^$name\$" -fuzztime "$1" -fuzzminimizetime 20x 2>&1)
		status=$?
		printf '%s\n' "$output"
		# Before Go 1.27, the end of the time can itself be reported as a failure: go.dev/issue/75804.
		case $output in
		*'Failing input written'*) break ;;
		*'    context deadline exceeded'*) echo "$name: attempt $attempt has failed without a failing input" ;;
		*) break ;;
		esac
	done
	[ "$status" -eq 0 ] || failed="$failed $test"
done
[ -z "$failed" ] || { echo "failed:$failed" && exit 1; }
