#!/bin/sh
# Prints the path of a Python of the given version, such as 3.14: one on the path, or else one that pyenv or uv has.
set -eu
version=$1

for python in "python$version" python3 "$(pyenv root 2>/dev/null)/versions/$version"*/bin/python3 \
	"$(uv python find --system "$version" 2>/dev/null)"; do
	"$python" -c 'import sys; print(sys.executable) if "%d.%d" % sys.version_info[:2] == sys.argv[1] else sys.exit(1)' "$version" 2>/dev/null && exit
done
echo "no Python $version: install it, for example with: uv python install $version" >&2
exit 1
