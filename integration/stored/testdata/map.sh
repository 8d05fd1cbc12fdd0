#!/bin/bash
# Writes map.tar.gz: a run with a transport map by an earlier drey. README.md says what it is.
#   map.sh DREY    the drey command, built at that version
set -eu
drey=$(realpath "$1") here=$(realpath "$(dirname "$0")")
dir=$(mktemp -d) && cd "$dir" && mkdir map
trap 'rm -rf "$dir"' EXIT
awk 'BEGIN {
  print "y,x,a,b"
  for (i = 0; i < 120; i++) {
    a = i % 24; b = int(i / 11)
    printf "%.2f,%.2f,a%d,b%d\n", sin(i) + sin(a * a) + cos(3 * b * b) / 2 + sin(7 * i * i) / 2, sin(i), a, b
  }
}' >rows.csv
"$drey" run 'y ~ x + (1 | a) + (1 | b)' --data rows.csv --kernel split --quiet --seed 1 --chains 2 --draws 20 --out map/run >/dev/null
"$drey" export map/run --format csv >map/draws.csv
cp -r map/run longer
"$drey" extend longer --draws 10 --quiet >/dev/null
"$drey" export longer --format csv >map/extended.csv
tar --sort=name --owner=0 --group=0 --numeric-owner -cz -f "$here/map.tar.gz" map
