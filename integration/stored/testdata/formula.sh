#!/bin/bash
# Writes formula.tar.gz: a run of a formula by an earlier drey, and what that computes of it. README.md says what it is.
#   formula.sh DREY    the drey command, built at that version
set -eu
drey=$(realpath "$1") here=$(realpath "$(dirname "$0")")
dir=$(mktemp -d) && cd "$dir" && mkdir formula
trap 'rm -rf "$dir"' EXIT
awk 'BEGIN {
  print "y,x,pi,k,arm,site"
  for (i = 0; i < 24; i++) printf "%.2f,%.2f,%d,%d,%s,V%d\n", 1 + sin(i) + cos(7 * i) / 2, sin(i), i % 5, 1 + i % 2, i % 4 < 2 ? "a" : "b", 9 + i % 3
}' >rows.csv
"$drey" run 'y ~ 0 + arm + I(x^2):pi + s(x, by = k, k = 4) + (1 | arm:site)' --data rows.csv --quiet --seed 1 --chains 2 --warmup 150 --draws 50 --out formula/run >/dev/null
cp -r formula/run copy
"$drey" export copy --format csv >formula/draws.csv
"$drey" loo copy --json >formula/loo.json
"$drey" predict copy
"$drey" export copy/posterior_predictive --format csv >formula/predictions.csv
tar --sort=name --owner=0 --group=0 --numeric-owner -cz -f "$here/formula.tar.gz" formula
