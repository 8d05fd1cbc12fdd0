#!/bin/sh
# One case each of brms, cmdstanr and cmdstanpy with drey's CmdStan folder, against exact posteriors.
set -eu
cd "$(dirname "$0")"
. ./environment.sh
"$work/drey" stan install "$work/here" >/dev/null
cp coin.stan "$work" # the clients write the compiled model beside it
without_compiler quick.R "$work"
"$env/python/bin/python" quick.py "$work"
LC_ALL=C.UTF-8 PATH=$PATH:$env/r/bin go run ../../internal/dev/gotest -run 'TestPages/exports.md/^r$' ../manual # the manual's R code
