package lakehouse

// This file words the refusal of a table, with a command that streams its current rows by the format's own library.

import (
	"fmt"
	"strings"

	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/text/phrase"
)

// StreamAdvice says how a table that drey can't read itself gets to it.
const StreamAdvice = "Pass the table as an Arrow stream: through a pipe with --data -, " +
	"or in Python as a data frame, a LazyFrame, a DuckDB relation or any object with __arrow_c_stream__"

// reader is how Python reads a table.
type reader struct {
	packages string // for pip
	imports  string
	rows     string // statements that set rows to a pyarrow.RecordBatchReader of the table at sys.argv[1]
}

var readers = map[format]reader{
	// DeltaTable.to_pyarrow_table refuses deletion vectors and column mapping, which queries support.
	delta: {
		packages: "deltalake",
		imports:  "deltalake as d",
		rows: "t = d.DeltaTable(sys.argv[1]); query = d.QueryBuilder().register('t', t).execute('select * from t'); " +
			"rows = pa.RecordBatchReader.from_stream(query)",
	},
	hudi: {
		packages: "hudi",
		imports:  "hudi",
		rows:     "rows = pa.Table.from_batches(hudi.HudiTable(sys.argv[1]).read()).to_reader()",
	},
	iceberg: {
		packages: "pyiceberg",
		imports:  "pyiceberg.table as i",
		rows:     "rows = i.StaticTable.from_metadata(sys.argv[1]).scan().to_arrow_batch_reader()",
	},
}

func (t *table) isRoot(given string) bool {
	return strings.TrimSuffix(given, "/") == t.root || (!objectstore.IsURL(given) && absolute(given) == t.root)
}

// subject begins a message about a path in the table.
func (t *table) subject(given string) string {
	switch {
	case !t.isRoot(given):
		return fmt.Sprintf("%s: is in the %s table %s", given, t.format, t.root)
	case t.format == iceberg:
		return fmt.Sprintf("%s: is an %s table", given, t.format)
	}
	return fmt.Sprintf("%s: is a %s table", given, t.format)
}

func (t *table) refusal(given, why string) error {
	return fmt.Errorf("%s, and %s. %s", t.subject(given), why, t.remedy(given))
}

// remedy returns the commands that pipe the table's current rows to drey.
func (t *table) remedy(given string) string {
	e, source := readers[t.format], t.root
	caveat := ""
	if t.format == iceberg {
		name := t.currentMetadata()
		if name == "" {
			name = "CURRENT.metadata.json"
			caveat = "\nThe folder does not show which metadata file is current: ask the table's catalog, and give its metadata location instead of " + name
		}
		source = child(t.root, "metadata/"+name)
	}
	if !t.isRoot(given) {
		caveat += "\nThis reads the whole table. To fit only some partitions, filter its rows"
	}
	// Only close marks the end of the stream, so drey refuses the rows if the reader has failed.
	const write = "w = pa.ipc.new_stream(sys.stdout.buffer, rows.schema); [w.write(b) for b in rows]; w.close()"
	script := fmt.Sprintf("import sys, %s, pyarrow as pa; %s; %s", e.imports, e.rows, write)
	return fmt.Sprintf("%s. For example:\n  pip install --upgrade %s pyarrow\n  python -c \"%s\" %s | drey run MODEL --data -%s",
		StreamAdvice, e.packages, script, phrase.ShellQuote(source), caveat)
}
