#!/bin/bash
# Writes tables.tar.gz: a streamed run by an earlier drey of a table that new runs refuse. README.md says what it is.
#   tables.sh DREY    the drey command, built at that version; python3 needs pyarrow
set -eu
drey=$(realpath "$1") here=$(realpath "$(dirname "$0")")
dir=$(mktemp -d) && cd "$dir" && mkdir -p tables/sales/{data,metadata} && cd tables
trap 'rm -rf "$dir"' EXIT
echo '{}' >sales/metadata/v1.metadata.json
python3 - <<'END'
import pyarrow as pa, pyarrow.parquet as pq
for slope, unit in (-2, "ms"), (2, "s"):
    wait = [i % 5 for i in range(12000)]
    y = [slope * w + i % 3 / 2 for i, w in enumerate(wait)]
    pq.write_table(pa.table({"wait": pa.array(wait, pa.duration(unit)), "y": y}), f"sales/data/{unit}.parquet")
END
"$drey" run 'y ~ wait' --data sales/data --memory 1MB --quiet --seed 1 --chains 2 --warmup 100 --draws 10 --out streamed >/dev/null
"$drey" export streamed --format csv >streamed.draws.csv
sed -i "s|$PWD|UNPACKED|" streamed/data-files.json # the test fills it in
tar --sort=name --owner=0 --group=0 --numeric-owner -C .. -cz -f "$here/tables.tar.gz" tables
