#!/bin/bash
# Writes lockstep.tar.gz: a run of the lockstep kernel by an earlier drey. README.md says what it is.
#   lockstep.sh DREY    the drey command, built at that version
set -eu
drey=$(realpath "$1") here=$(realpath "$(dirname "$0")")
dir=$(mktemp -d) && cd "$dir" && mkdir lockstep
trap 'rm -rf "$dir"' EXIT
"$drey" run eight-schools --kernel lockstep --quiet --seed 1 --chains 16 --draws 4 --out lockstep/run >/dev/null
"$drey" export lockstep/run --format csv >lockstep/draws.csv
tar --sort=name --owner=0 --group=0 --numeric-owner -cz -f "$here/lockstep.tar.gz" lockstep
