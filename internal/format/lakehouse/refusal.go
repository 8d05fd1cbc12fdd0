package lakehouse

// This file words the refusal of a table, with a command that exports its current rows by the format's own library.

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/text/phrase"
)

// exporter is how Python reads a table.
type exporter struct {
	packages string // for pip
	imports  string
	rows     string // statements that set rows to the Arrow record batches of the table at sys.argv[1]
}

var exporters = map[format]exporter{
	// DeltaTable.to_pyarrow_table refuses deletion vectors and column mapping, which queries support. A query gives string views,
	// which pyarrow can't write inside lists and structures, so they are cast to the table's own types.
	delta: {
		packages: "deltalake",
		imports:  "deltalake as d",
		rows: "t = d.DeltaTable(sys.argv[1]); query = d.QueryBuilder().register('t', t).execute('select * from t'); " +
			"rows = pa.RecordBatchReader.from_stream(query).cast(pa.schema(t.schema().to_arrow()))",
	},
	hudi: {
		packages: "hudi",
		imports:  "hudi",
		rows:     "rows = hudi.HudiTable(sys.argv[1]).read()",
	},
	iceberg: {
		packages: "pyiceberg",
		imports:  "pyiceberg.table as i",
		rows:     "rows = i.StaticTable.from_metadata(sys.argv[1]).scan().to_arrow_batch_reader()",
	},
}

// subject begins a message about a path in the table.
func (t *table) subject(given string) string {
	isRoot := strings.TrimSuffix(given, "/") == t.root || (!objectstore.IsURL(given) && absolute(given) == t.root)
	switch {
	case !isRoot:
		return fmt.Sprintf("%s: is in the %s table %s", given, t.format, t.root)
	case t.format == iceberg:
		return fmt.Sprintf("%s: is an %s table", given, t.format)
	}
	return fmt.Sprintf("%s: is a %s table", given, t.format)
}

func (t *table) refusal(given, why string) error {
	return fmt.Errorf("%s, and %s. %s", t.subject(given), why, t.remedy())
}

// remedy returns the commands that export the table's current rows to a new folder.
func (t *table) remedy() string {
	e, source := exporters[t.format], t.root
	caveat := ""
	if t.format == iceberg {
		name := t.currentMetadata()
		if name == "" {
			name = "CURRENT.metadata.json"
			caveat = "\nThe folder does not show which metadata file is current: ask the table's catalog, and give its metadata location instead of " + name
		}
		source = child(t.root, "metadata/"+name)
	}
	target := filepath.Base(t.root) + "-rows"
	if wd := absolute(".") + string(filepath.Separator); strings.HasPrefix(wd, t.root+string(filepath.Separator)) {
		target = t.root + "-rows" // inside the table it would be refused too
	}
	script := fmt.Sprintf("import sys, %s, pyarrow as pa, pyarrow.dataset as ds; %s; ds.write_dataset(rows, sys.argv[2], format='parquet')", e.imports, e.rows)
	return fmt.Sprintf("Export its current rows, and use the folder %s as the data:\n  pip install --upgrade %s pyarrow\n  python -c \"%s\" %s %s%s",
		target, e.packages, script, phrase.ShellQuote(source), phrase.ShellQuote(target), caveat)
}
