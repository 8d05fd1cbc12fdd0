#!/bin/sh
# Has brms, cmdstanr and cmdstanpy sample with drey. They are conda-forge's, in the directory of DREY_CLIENTS. Without micromamba it says so and succeeds.
#   CASES=REGEX   only these of the formulas
#   ALONE=1       the real CmdStan samples nothing: no times, and only means that an earlier call has kept are compared
#   SOURCES=DIR   the clients' own tests too (suites.sh)
set -eu
cd "$(dirname "$0")"
env=${DREY_CLIENTS:-${XDG_CACHE_HOME:-$HOME/.cache}/drey/clients}
if ! command -v micromamba >/dev/null; then
	echo "skipped: no R (micromamba, which installs it, is not on the path)"
	exit 0
fi
sh setup.sh
work=$(mktemp -d)
export DREY_HOME="$work/home"
trap '"$work/drey" down --yes >/dev/null 2>&1 || true; rm -rf "$work"' EXIT
CGO_ENABLED=0 go build -o "$work/drey" ../../cmd/drey
"$work/drey" stan install "$work/here" >/dev/null
"$work/drey" stan install "$work/nuts" --defaults stan >/dev/null # for the timing and the clients' own tests
"$work/drey" up local --workers 1 >/dev/null
"$work/drey" stan install "$work/there" --cluster local >/dev/null
"$env/python/bin/python" methods.py "$work"
"$work/drey" down --yes >/dev/null

with_compiler() { micromamba run -p "$env/r" env LD_PRELOAD="$env/tbb/lib/libtbb.so.2" Rscript "$@"; }
# The path has what R's own scripts call, and no compiler.
mkdir "$work/bin"
for program in sh bash sed uname rm which grep expr cat echo make; do
	ln -s "$(which $program)" "$work/bin"
done
without_compiler() { PATH=$work/bin LD_PRELOAD=$env/tbb/lib/libtbb.so.2 "$env/r/bin/Rscript" "$@"; }
[ -n "${ALONE:-}" ] || with_compiler reference.R "$env/reference"
without_compiler plan.R "$work/here"
without_compiler formulas.R "$work/here" "$env/reference"
[ -n "${ALONE:-}" ] || with_compiler timing.R "$work/nuts" "$env/compiled" 200 1000
if [ -n "${SOURCES:-}" ]; then
	sh suites.sh "$env" "$work/nuts" "$SOURCES"
else
	echo "skipped: the clients' own tests, which their packages don't have: SOURCES names them"
fi
