#!/bin/sh
# Fits the cases of cases.py, or those given as arguments, with drey and with the native samplers, and compares them.
# The libraries need different versions of PyMC and ArviZ, so they have three environments. DREY_BINARY is the executable.
set -eu
cd "$(dirname "$0")"
export PYTHONPATH="$PWD/../.." MPLBACKEND=Agg OMP_NUM_THREADS=1 OPENBLAS_NUM_THREADS=1
results=$(mktemp -d)
trap 'rm -rf "$results"' EXIT

status=0
for case in ${*:-mmm_national mmm_regional lifetime_value causalpy hssm bambi state_space meridian jupyter}; do
	environment=libraries samplers="drey nutpie numpyro"
	case $case in
	causalpy) environment=causalpy ;;
	meridian) environment=meridian samplers="drey tfp" ;;
	esac
	python=$(sh ../../environment.sh $environment)
	if [ "$case" = jupyter ]; then
		"$python" jupyter_session.py || status=1
		continue
	fi
	for sampler in $samplers; do
		echo "$case with $sampler" >&2
		"$python" fit.py "$case" "$sampler" "$results" >"$results/log" 2>&1 || { cat "$results/log" >&2; status=1; }
	done
done
[ "$*" = jupyter ] || "$python" compare.py "$results" || status=1
exit $status
