#!/bin/sh
# Installs conda-forge's brms, cmdstanr and cmdstanpy in the directory of DREY_CLIENTS, unless they are there.
# lme4, MASS and survival have data that bench/structured needs. Without micromamba it says so and succeeds.
set -eu
env=${DREY_CLIENTS:-${XDG_CACHE_HOME:-$HOME/.cache}/drey/clients}
if ! command -v micromamba >/dev/null; then
	echo "skipped: no brms (micromamba, which installs it, is not on the path)"
	exit 0
fi
if [ ! -e "$env/installed" ] || [ ! -d "$env/r/lib/R/library/lme4" ] || [ ! -d "$env/r/lib/R/library/survival" ]; then
	rm -f "$env/installed"
	micromamba create -qy -p "$env/r" -c conda-forge r-base r-brms=2.23.0 r-cmdstanr=0.9.0 cmdstan=2.39.0 r-splines2 r-extradistr r-testthat r-withr \
		r-lme4 r-mass r-survival >/dev/null
	micromamba create -qy -p "$env/tbb" -c conda-forge tbb=2020.2 >/dev/null # brms loads rstan, whose package wants this old library
	micromamba create -qy -p "$env/python" -c conda-forge cmdstanpy=1.3.0 pytest xarray >/dev/null
	touch "$env/installed"
fi
