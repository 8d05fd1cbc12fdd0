#!/bin/sh
# Builds the wheel, installs it into an empty environment without extras and with each extra alone, and samples a model there.
# It needs uv. The arguments select extras; "none" is the package without any. WHEEL names a wheel to use instead.
set -eu
command -v uv >/dev/null || { echo "uv is not installed: pip install uv" >&2; exit 1; }
cd "$(dirname "$0")/../../.."
examples=$PWD/python/tests/extras/examples.py
export UV_PYTHON="${UV_PYTHON:-$(sh python/interpreter.sh "$(cat .python-version)")}"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

if [ -n "${WHEEL:-}" ]; then
	cp "$WHEEL" "$work"
else
	PYTHONPATH=python/backend python3 -m drey_build "$work" here
fi
documented=$(sed -n '/^| extra /,/^$/s/^| `\([a-z]*\)`.*/\1/p' docs/start/install.md)
[ -n "$documented" ] || { echo "docs/start/install.md has no table of extras" >&2; exit 1; }
cd "$work"
unset PYTHONPATH DREY_BINARY
for extra in ${*:-none $documented}; do
	[ "$extra" = none ] && suffix= || suffix="[$extra]"
	uv venv --quiet "$extra"
	uv pip install --quiet --python "$extra" "$(echo ./*.whl)$suffix"
	"$extra/bin/python" "$examples" "$extra"
	rm -rf "$extra"
done
