#!/bin/bash
# Writes declared.tar.gz: runs of files that declare the types of their columns. README.md says what they are.
#   declared.sh EARLIER LATER    the drey command, built at 6c5d99cf and at the first version that stored declarations
set -eu
earlier=$(realpath "$1") later=$(realpath "$2") here=$(realpath "$(dirname "$0")")
dir=$(mktemp -d) && cd "$dir" && mkdir declared && cd declared
trap 'rm -rf "$dir"' EXIT
cp "$here"/../../../internal/frontend/formula/testdata/columns/{labels.sav,labels.dta,factors.rds} .
cat >../m.stan <<'END'
data { int N; array[N] int gap; vector[N] yes; vector[N] y; }
parameters { vector[5] a; real b; }
model { a ~ normal(0, 5); b ~ normal(0, 5); y ~ normal(a[gap] + b * yes, 1); }
END
store() { # DREY NAME DATA MODEL [COLUMN]
  "$1" run "$4" --data "$3" --kernel nuts --quiet --seed 1 --chains 2 --warmup 100 --draws 10 --out "$2" >/dev/null
  rm -rf ../copy && cp -r "$2" ../copy
  "$1" export ../copy --format csv >"$2.draws.csv"
  "$1" predict ../copy --data "$3" >/dev/null
  "$1" export ../copy/predictions --format csv >"$2.predictions.csv"
  if [ $# -gt 4 ]; then "$1" effects ../copy --of "$5" --json >"$2.effects.json"; fi
}
store "$earlier" sav labels.sav 'y ~ as.numeric(dose) + site + arm + factor(pain) + x:I(died * 2) + (1 | site:smoker)' dose
store "$earlier" dta labels.dta 'y ~ pain + wave + (1 | site)' pain
store "$earlier" rds factors.rds 'y ~ sum * x + as.numeric(gap) + day + yes' gap
store "$earlier" stan factors.rds ../m.stan
store "$later" values labels.sav 'y ~ dose + x:log1p(dose) + site' dose
store "$later" contrasts factors.rds 'y ~ sum + fewer + as.numeric(gap)' gap
tar --sort=name --owner=0 --group=0 --numeric-owner -C .. -cz -f "$here/declared.tar.gz" declared
