#!/bin/bash
# Writes columns.tar.gz: runs by an earlier drey of data that new runs read in another way. README.md says what they are.
#   columns.sh DREY    the drey command, built at that version
set -eu
drey=$(realpath "$1") here=$(realpath "$(dirname "$0")")
dir=$(mktemp -d) && cd "$dir" && mkdir columns && cd columns
trap 'rm -rf "$dir"' EXIT
awk 'BEGIN {
  split("V1 V2 V10", v); split(". 1 2", score); split("1.1 1.10 1.2 2.5", plot)
  print "y,v,price,score,plot,s"
  for (i = 0; i < 12; i++) printf "%.2f,%s,%s,%s,%s,%.1f\n", i + sin(i), v[1 + i % 3], i % 5 < 2 ? "$4.50" : "$12.00", score[1 + int(i / 4)], plot[1 + i % 4], 1 + i / 10
}' >formula.csv
cp formula.csv stan.csv
cp "$here/../../../internal/format/datafile/testdata/categories.dta" labels.dta
cat >../m.stan <<'END'
data { int N; array[N] int<lower=1, upper=3> v; vector[N] y; vector[N] s; }
parameters { vector[3] a; }
model { a ~ normal(0, 5); y ~ normal(a[v], s); }
generated quantities {
  vector[N] w;
  for (i in 1:N) { real x = -1; while (x < 0) x = normal_rng(a[v[i]], s[i]); w[i] = a[v[i]] > 5 ? x : uniform_rng(-s[i], 0); }
}
END
store() { # NAME DATA MODEL
  "$drey" run "$3" --data "$2" --quiet --seed 1 --chains 2 --warmup 100 --draws 10 --out "$1" >/dev/null
  rm -rf ../copy && cp -r "$1" ../copy
  "$drey" export ../copy --format csv >"$1.draws.csv"
  "$drey" export ../copy --data >"$1.data.json"
  "$drey" predict ../copy --data "$2" >/dev/null
  "$drey" export ../copy/predictions --format csv >"$1.predictions.csv"
}
store formula formula.csv 'y ~ v + price + score + (1 | plot)'
store labels labels.dta 'died ~ x'
store stan stan.csv ../m.stan
tar --sort=name --owner=0 --group=0 --numeric-owner -C .. -cz -f "$here/columns.tar.gz" columns
