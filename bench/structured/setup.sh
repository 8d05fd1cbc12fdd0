#!/bin/sh
# Makes bench/.r: conda-forge's R with lme4, which has lmer and the data InstEval.
# Without micromamba it says so and succeeds. DREY_REQUIRE=peers makes a skip a failure.
set -u
case $0 in */*) cd "${0%/*}/.." ;; *) cd .. ;; esac || exit 1

skip() {
	echo "skipped: no lme4 ($1)"
	case ",${DREY_REQUIRE:-}," in *,peers,*) exit 1 ;; esac
	exit 0
}

if [ -d .r/lib/R/library/lme4 ]; then
	echo "peers: bench/.r is up to date"
	exit 0
fi
command -v micromamba >/dev/null || skip "micromamba is not on the path"
micromamba create -qy -p "$PWD/.r" -c conda-forge r-base=4.5.3 r-lme4=2.0_6 >/dev/null ||
	skip "conda-forge's could not be installed"
echo "peers: bench/.r is ready"
