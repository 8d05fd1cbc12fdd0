#!/bin/sh
# Compares drey with R: whole analyses of DESIGNS random designs, and the data of Stan programs. R is conda-forge's, in the directory of
# DREY_R. Without micromamba it says so and succeeds.
set -eu
cd "$(dirname "$0")"
env=${DREY_R:-${XDG_CACHE_HOME:-$HOME/.cache}/drey/differential}
if [ ! -x "$env/bin/Rscript" ]; then
	if ! command -v micromamba >/dev/null; then
		echo "skipped: no R (micromamba, which installs it, is not on the path)"
		exit 0
	fi
	micromamba create -qy -p "$env" -c conda-forge r-base=4.5.3 r-lme4=2.0_6 r-glmmtmb=1.1.14 r-survival=3.8_12 r-nlme=3.1_170 r-ordinal=2025.12_29 r-emmeans=2.0.4 r-haven=2.5.5 r-jsonlite=2.0.0 r-cmdstanr=0.9.0 r-mass=7.3_66 >/dev/null
fi
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
LANG=C.UTF-8 "$env/bin/Rscript" generate.R "$work" 1 "${DESIGNS:-300}"
DREY_RSCRIPT=$env/bin/Rscript go run ../../internal/dev/gotest -count=1 ../../internal/frontend/stan -run InstalledCmdStanR
go run ../../internal/dev/gotest -count=1 -timeout 2h -v . -designs "$work"
