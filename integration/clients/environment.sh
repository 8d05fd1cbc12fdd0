# shellcheck shell=sh
# What the scripts of this directory share. It installs the clients, and makes a working directory with the executable of DREY_BINARY, or a new build.
# Without micromamba it ends the script, which then succeeds unless DREY_REQUIRE lists r.
env=${DREY_CLIENTS:-${XDG_CACHE_HOME:-$HOME/.cache}/drey/clients}
if ! command -v micromamba >/dev/null; then
	case ,${DREY_REQUIRE:-}, in
	*,r,*) echo "DREY_REQUIRE lists r, but micromamba, which installs R, is not on the path" >&2 && exit 1 ;;
	*) echo "skipped: no R (micromamba, which installs it, is not on the path)" && exit 0 ;;
	esac
fi
sh setup.sh
work=$(mktemp -d)
trap '"$work/drey" down --yes >/dev/null 2>&1 || true; rm -rf "$work"' EXIT
export DREY_HOME="$work/home" R_LIBS="$work/library" OPENBLAS_NUM_THREADS=1
unset DREY_CLUSTER
unset MAKEFLAGS MAKELEVEL # cmdstanr parses the output of make, which announces its directory when it runs within another
if [ -n "${DREY_BINARY:-}" ]; then cp "$DREY_BINARY" "$work/drey"; else CGO_ENABLED=0 go build -o "$work/drey" ../../cmd/drey; fi
export DREY_BINARY="$work/drey"

# This path has what R's own scripts call, and neither a compiler nor Go.
mkdir "$work/bin" "$R_LIBS"
for program in sh bash sed uname rm which grep expr cat echo make wc; do
	ln -s "$(which $program)" "$work/bin"
done
without_compiler() { PATH=$work/bin LD_PRELOAD=$env/tbb/lib/libtbb.so.2 "$env/r/bin/Rscript" "$@"; }
with_compiler() { micromamba run -p "$env/r" env LD_PRELOAD="$env/tbb/lib/libtbb.so.2" Rscript "$@"; }
