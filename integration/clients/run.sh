#!/bin/sh
# Has the R package, brms, cmdstanr and cmdstanpy sample with drey, and compares the results with CmdStan's.
#   CASES=REGEX   only these of the formulas
#   ALONE=1       the real CmdStan samples nothing, and only means that an earlier call has kept are compared
#   SOURCES=DIR   the clients' own tests too (suites.sh)
set -eu
cd "$(dirname "$0")"
. ./environment.sh
"$work/drey" stan install "$work/here" >/dev/null
"$work/drey" up local --workers 1 >/dev/null
"$work/drey" stan install "$work/there" --cluster local >/dev/null
"$env/python/bin/python" methods.py "$work"
"$work/drey" down --yes >/dev/null

"$env/r/bin/R" CMD INSTALL --no-docs ../../r >/dev/null 2>&1
[ -n "${ALONE:-}" ] || with_compiler epilepsy.R "$env/compiled"
[ -n "${ALONE:-}" ] || with_compiler reference.R "$env/references"
without_compiler plan.R "$work/here"
without_compiler formulas.R "$work/here" "$env/references"
# The package samples the same programs, so it gets those whose variables brms renames in special ways.
(export CASES="${CASES:-^(acat_cs|custom|gp_approx|horseshoe|mi|multivariate|nl_re|s_re|sample_prior|threading)\$}" && without_compiler formulas.R package "$env/references")
if [ -n "${SOURCES:-}" ]; then
	"$work/drey" stan install "$work/nuts" --defaults stan >/dev/null
	sh suites.sh "$env" "$work/nuts" "$SOURCES"
else
	echo "not run: the clients' own tests, which their packages don't have: SOURCES names them"
fi
