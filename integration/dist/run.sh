#!/bin/sh
# Uses the release in dist/ as somebody without Go would: from its files alone, with an empty home directory.
# It needs uv, and the R of ../clients/setup.sh.
set -eu
cd "$(dirname "$0")/../.."
repository=$PWD
version=$(go run ./deploy/release version)
python=$(python3 -c 'import sys; print(sys.executable)') # a version manager's shim would need the home directory
env=${DREY_CLIENTS:-${XDG_CACHE_HOME:-$HOME/.cache}/drey/clients}
command -v uv >/dev/null || { echo "uv is not installed: pip install uv" >&2; exit 1; }
sh integration/clients/setup.sh
[ -x "$env/r/bin/Rscript" ] || { echo "there is no R with brms in $env: install micromamba, which sets it up" >&2; exit 1; }

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/release" "$work/home" "$work/bin"
(cd dist && cut -d ' ' -f 3 SHA256SUMS | xargs -I FILE cp FILE "$work/release" && cp SHA256SUMS "$work/release")
# What uv's, R's and these scripts call: no Go, no C compiler and no other drey.
for program in uv sh bash basename cat cp dirname echo expr grep mkdir mktemp mv rm sed tar gzip uname which; do
	ln -s "$(which $program)" "$work/bin"
done
unset DREY_BINARY DREY_HOME PYTHONPATH R_LIBS R_LIBS_USER R_USER_DATA_DIR UV_CACHE_DIR XDG_CACHE_HOME XDG_CONFIG_HOME XDG_DATA_HOME
export HOME="$work/home" PATH="$work/bin" UV_PYTHON="$python"

(cd "$work" && "$python" "$repository/integration/dist/contents.py" release "$version")
WHEEL=$(echo "$work"/release/*.whl) sh python/tests/extras/run.sh pymc
cd integration/dist
LD_PRELOAD=$env/tbb/lib/libtbb.so.2 "$env/r/bin/Rscript" install.R "$work/release"
