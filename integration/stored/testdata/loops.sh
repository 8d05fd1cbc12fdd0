#!/bin/bash
# Writes loops.tar.gz: a run of a Stan program with nested loops by an earlier drey. README.md says what it is.
#   loops.sh DREY    the drey command, built at that version
set -eu
drey=$(realpath "$1") here=$(realpath "$(dirname "$0")")
dir=$(mktemp -d) && cd "$dir" && mkdir loops
trap 'rm -rf "$dir"' EXIT
cat >m.stan <<'END'
data { array[2, 18] real y; }
parameters { vector<lower=0, upper=1>[2] rate; }
model {
  for (s in 1:2) {
    real level = 0;
    for (t in 1:18) {
      y[s, t] ~ normal(level, 1);
      level += rate[s] * (y[s, t] - level);
    }
  }
}
END
echo "{\"y\": [[$(seq -s, 1 18)], [$(seq -s, 20 -1 3)]]}" >y.json
"$drey" run m.stan --data y.json --quiet --seed 1 --chains 2 --warmup 100 --draws 20 --out loops/run >/dev/null
"$drey" export loops/run --format csv >loops/draws.csv
tar --sort=name --owner=0 --group=0 --numeric-owner -cz -f "$here/loops.tar.gz" loops
