#!/bin/bash
# Writes COMMIT.tar.gz: a short run of a release for each of its main ways to sample. README.md says what they are.
#   routes.sh DREY COMMIT    the drey command, built at that commit
set -eu
drey=$(realpath "$1") here=$(realpath "$(dirname "$0")") commit=$2
dir=$(mktemp -d) && mkdir "$dir/$commit" && cd "$dir/$commit"
trap 'rm -rf "$dir"' EXIT

# table ROWS prints rows that repeat, so that they compress well.
table() {
  awk -v rows="$1" 'BEGIN {
    print "g,x,z,y,success"
    for (i = 0; i < rows; i++) {
      k = i % 120; x = sin(k); z = cos(3 * k); y = x + z / 2 + sin(k % 12) / 2 + sin(k * k)
      printf "g%d,%.3f,%.3f,%.3f,%d\n", k % 12, x, z, y, (y > 0)
    }
  }'
}
table 120 >small.csv
table 2400 >medium.csv

sample() {
  local name=$1; shift
  "$drey" run "$@" --quiet --seed 1 --chains 2 --warmup 100 --draws 10 --out "$name" >/dev/null
  "$drey" export "$name" --format csv >"$name.csv"
}
sample nuts 'y ~ s(x) + z' --data small.csv --kernel nuts
sample regression-map eight-schools --kernel split
sample block-map 'y ~ x + z + (x + z | g)' --data small.csv --kernel split
sample file "$here/baseball.drey" --data "$here/hits.json"
sample tempering eight-schools --kernel tempering --replicas 4
sample hmcecs 'success ~ x + z' --data medium.csv --kernel hmcecs
cat >line.stan <<'END'
data { vector[120] x; vector[120] y; }
parameters { real a; real b; real<lower=0> sigma; }
model { y ~ normal(a + b * x, sigma); }
generated quantities { real at_one = normal_rng(a + b, sigma); }
END
sample stan line.stan --data small.csv
rm small.csv medium.csv line.stan
tar --sort=name --owner=0 --group=0 --numeric-owner -cz -C "$dir" -f "$here/$commit.tar.gz" "$commit"
