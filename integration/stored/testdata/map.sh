#!/bin/bash
# Writes map.tar.gz: a run with a transport map by an earlier drey. README.md says what it is.
#   map.sh DREY            the drey command, built at that version
#   map.sh DREY stanmap    writes stanmap.tar.gz instead, from stanmap.stan
set -eu
drey=$(realpath "$1") here=$(realpath "$(dirname "$0")") name=${2:-map}
dir=$(mktemp -d) && cd "$dir" && mkdir "$name"
trap 'rm -rf "$dir"' EXIT
awk 'BEGIN {
  print "y,x,a,b"
  for (i = 0; i < 120; i++) {
    a = i % 24; b = int(i / 11)
    printf "%.2f,%.2f,a%d,b%d\n", sin(i) + sin(a * a) + cos(3 * b * b) / 2 + sin(7 * i * i) / 2, sin(i), a, b
  }
}' >rows.csv
model=('y ~ x + (1 | a) + (1 | b)' --data rows.csv)
if [ "$name" != map ]; then
  cp "$here/$name.stan" . && model=("$name.stan")
fi
"$drey" run "${model[@]}" --kernel split --quiet --seed 1 --chains 2 --draws 20 --out "$name"/run >/dev/null
"$drey" export "$name"/run --format csv >"$name"/draws.csv
cp -r "$name"/run longer
"$drey" extend longer --draws 10 --quiet >/dev/null
"$drey" export longer --format csv >"$name"/extended.csv
tar --sort=name --owner=0 --group=0 --numeric-owner -cz -f "$here/$name.tar.gz" "$name"
