package datafile

import (
	"compress/gzip"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const icebergSuffix = "-83e21599-3696-46d9-8291-5b34ee9196dc.metadata.json"

func icebergVersion(uuid string) string {
	return fmt.Sprintf(`{"format-version": 2, "location": "s3://lake/t", "table-uuid": %q}`, uuid)
}

func commit(table string, version int) string {
	return fmt.Sprintf("%s/_delta_log/%020d.json", table, version)
}

// writeLake writes tables in a new working directory. Each Parquet file has one row, whose n is the number in the map.
// Replaced rows have n = 9.
func writeLake(t *testing.T) {
	t.Helper()
	version := icebergVersion("a")
	var packed strings.Builder
	w := gzip.NewWriter(&packed)
	if _, err := w.Write([]byte(version)); err != nil || w.Close() != nil {
		t.Fatal("gzip:", err)
	}
	files := map[string]string{
		"ice/metadata/00002" + icebergSuffix: version, "ice/metadata/00010" + icebergSuffix: version,
		"ice/data/day=1/old.parquet": "9", "ice/data/day=1/new.parquet": "1", "ice/notes/own.csv": "n\n5\n",
		"hadoop/metadata/v9.metadata.json": version, "hadoop/metadata/v10.gz.metadata.json": packed.String(), "hadoop/data/0101/a.parquet": "9",
		"twice/metadata/00000" + icebergSuffix: version, "twice/metadata/v0.metadata.json": version,
		"twice/metadata/00001" + icebergSuffix: version, "twice/data/a.parquet": "9",
		"dropped/metadata/v1.metadata.json": version, "dropped/metadata/v2.metadata.json": icebergVersion("b"),
		"dropped/metadata/v3.metadata.json": icebergVersion("b"), "dropped/data/a.parquet": "9",
		"survey/metadata/v1.metadata.json": `{"title": "a survey", "location": "Graz"}`, "survey/data/a.parquet": "1",
		"under/_g=a/a.parquet": "1", "under/_g=b/a.parquet": "2", "under/_g=b/old.parquet": "9",
		commit("under", 0):      `{"metaData": {"partitionColumns": ["_g"]}} {"add": {"path": "_g=a/a.parquet"}} {"add": {"path": "_g=b/a.parquet"}}`,
		"regrouped/old.parquet": "9", "regrouped/_g=a/a.parquet": "1", commit("regrouped", 0): `{"add": {"path": "_g=a/a.parquet"}}`,
		"beside/a.parquet": "1", "beside/_tmp=1/a.parquet": "9",
		"hudi/.hoodie/hoodie.properties": "", "hudi/2024/01/old.parquet": "9", "hudi/2024/01/new.parquet": "1",
		"logs/.hoodie/hoodie.properties": "", "logs/.group.log.1": "",
		"plain/metadata/values.metadata.json": "", "plain/data/day=1/a.parquet": "1", "plain/data/day=2/a.parquet": "2",
		"days/day=1/old.parquet": "9", "days/day=1/a.parquet": "1", "days/day=2/a.parquet": "2", "days/day=3/a.parquet": "3",
		"days/day=4/old.parquet": "9", "days/_change_data/a.parquet": "9",
		commit("days", 0): `{"metaData": {"partitionColumns": ["day"]}} {"add": {"path": "day=1/old.parquet"}} {"add": {"path": "day=4/old.parquet"}}`,
		commit("days", 1): `{"remove": {"path": "day=1/old.parquet"}} {"remove": {"path": "day=4/old.parquet"}}
			{"add": {"path": "day=1/a.parquet"}} {"add": {"path": "day=2/a.parquet"}} {"add": {"path": "day=3/a.parquet"}}`,
		"incomplete/day=1/a.parquet": "1",
		commit("incomplete", 0):      `{"add": {"path": "day=1/a.parquet"}} {"add": {"path": "day=2/a.parquet"}}`,
		"prefixes/Xy/a.parquet":      "1",
		commit("prefixes", 0):        `{"metaData": {"partitionColumns": ["day"]}} {"add": {"path": "Xy/a.parquet"}}`,
		"cleaned/a.parquet":          "9", "cleaned/_delta_log/00000000000000000005.checkpoint.parquet": "0",
	}
	mapping := func(stored string) string {
		schema := fmt.Sprintf(`{"fields": [{"name": "n", "metadata": {"delta.columnMapping.physicalName": %q}}]}`, stored)
		return fmt.Sprintf(`{"metaData": {"schemaString": %q, "configuration": {"delta.columnMapping.mode": "name"}}}`, schema)
	}
	const vector = `{"path": "a.parquet", "deletionVector": {"storageType": "u", "pathOrInlineDv": "ab"}}`
	for table, last := range map[string]string{
		"table=sales":  "",
		"sales [2024]": "",
		"renamed":      mapping("x"),
		"unrenamed":    mapping("n"),
		"newer":        `{"protocol": {"minReaderVersion": 4}}`,
		"managed":      `{"protocol": {"minReaderVersion": 3, "readerFeatures": ["timestampNtz", "catalogManaged"]}}`,
		"capable":      `{"protocol": {"minReaderVersion": 3, "readerFeatures": ["timestampNtz", "deletionVectors"]}}`,
		"vectors":      `{"add": ` + vector + `} {"remove": {"path": "a.parquet"}}`,
		"restored":     `{"add": ` + vector + `} {"add": {"path": "a.parquet"}} {"remove": ` + vector + `}`,
		"clone":        `{"add": {"path": "s3://other/b.parquet"}}`,
		"escaping":     `{"add": {"path": "../plain/data/day=1/a.parquet"}}`,
		"aliased":      `{"remove": {"path": "file:/aliased/a.parquet"}}`,
	} {
		maps.Copy(files, map[string]string{
			table + "/old.parquet": "9", table + "/a.parquet": "1",
			commit(table, 0): `{"add": {"path": "old.parquet"}}`,
			commit(table, 1): `{"remove": {"path": "old.parquet"}} {"add": {"path": "a.parquet"}}`,
			commit(table, 2): last,
		})
	}
	files["incomplete/day=2/.a.parquet.crc"] = ""
	t.Chdir(writeParts(t, files))
	for name, text := range files {
		if n, err := strconv.Atoi(text); err == nil {
			writeParquet(t, name, n, 1)
		}
	}
}

// outcomes returns the column n at a path or the error, as text: read at once, and in parts.
func outcomes(t *testing.T, o Options, path string) []string {
	t.Helper()
	cols, err := o.Read(path)
	whole := fmt.Sprint(err)
	if err == nil {
		whole = fmt.Sprint(cols.Get("n").I64)
	}
	table, err := o.Open(path)
	if err != nil {
		return []string{whole, err.Error()}
	}
	return []string{whole, fmt.Sprint(wholeOf(t, table, "n").I64)}
}

func checkOutcome(t *testing.T, o Options, path, want string) {
	t.Helper()
	for _, got := range outcomes(t, o, path) {
		if !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %s", path, got, want)
		}
	}
}

// TestReplacedRowsAreNeverRead: any way to name the files of a table gives its current rows, or names its format.
func TestReplacedRowsAreNeverRead(t *testing.T) {
	writeLake(t)
	serveFolder(t, ".")
	for path, want := range map[string]string{
		"ice":                        "is an Iceberg table",
		"ice/":                       "00010" + icebergSuffix + " | drey run MODEL --data -",
		"ice/*":                      "in the Iceberg table",
		"ice/data":                   "in the Iceberg table",
		"ice/data/day=1":             "in the Iceberg table",
		"ice/data/*/*.parquet":       "in the Iceberg table",
		"*e/data/day=1/*.parquet":    "in the Iceberg table",
		"ice/data/day=1/old.parquet": "in the Iceberg table",
		"ice/notes":                  "[5]",
		"ice/notes/own.csv":          "[5]",
		"hadoop/data/0101":           "v10.gz.metadata.json | drey",
		"twice":                      "CURRENT.metadata.json | drey",
		"twice/data":                 "ask the table's catalog",
		"dropped/data":               "CURRENT.metadata.json | drey",
		"survey/data":                "[1]",
		"survey/data/a.parquet":      "[1]",
		"under":                      "[1 2]",
		"under/*":                    "[1 2]",
		"regrouped":                  "[1]",
		"beside":                     "[1]",
		"hudi":                       "is a Hudi table",
		"hudi/2024":                  "in the Hudi table",
		"hudi/2024/01":               "in the Hudi table",
		"hudi/*/*/*.parquet":         "in the Hudi table",
		"hudi/2024/01/new.parquet":   "in the Hudi table",
		"logs":                       "is a Hudi table",
		"plain":                      "holds the folder",
		"plain/data":                 "[1 2]",
		"plain/data/day=[2]":         "[2]",
		"days":                       "[1 2 3]",
		"days/*":                     "[1 2 3]",
		"days/*/*.parquet":           "[1 2 3]",
		"days/**":                    "[1 2 3]",
		"d*s/**/*.parquet":           "[1 2 3]",
		"ice/**/*.parquet":           "in the Iceberg table",
		"incomplete/**":              "its file day=2/a.parquet is missing",
		"incomplete/**/day=1/*":      "[1]",
		"days/day=1":                 "[1]",
		"days/day=[12]":              "[1 2]",
		"days/day=1/a.parquet":       "[1]",
		"days/day=1/old.parquet":     "whose current version has no rows there",
		"days/day=4":                 "whose current version has no rows there",
		"days/_change_data":          "whose current version has no rows there",
		"table=sales":                "[1]",
		"sales [2024]":               "[1]",
		"incomplete":                 "Delta table, and its file day=2/a.parquet is missing",
		"incomplete/*/*.parquet":     "its file day=2/a.parquet is missing",
		"incomplete/day=[12]":        "its file day=2/a.parquet is missing",
		"incomplete/day=2":           "its file day=2/a.parquet is missing",
		"incomplete/day=1":           "[1]",
		"incomplete/day=[13]/*":      "[1]",
		"prefixes":                   "[1]",
		"prefixes/*/*.parquet":       "[1]",
		"cleaned":                    "its checkpoint of version 5 is damaged",
		"renamed":                    "column mapping",
		"renamed/a.parquet":          "column mapping",
		"unrenamed":                  "[1]",
		"newer":                      "reader version 4",
		"managed":                    "reader feature catalogManaged",
		"capable":                    "[1]",
		"vectors":                    "deletion vectors",
		"vectors/a.parquet":          "deletion vectors",
		"restored":                   "[1]",
		"clone":                      "absolute paths",
		"escaping":                   "outside its folder",
		"aliased":                    "absolute paths",
	} {
		for _, place := range []string{"", "s3://lake/", "gs://lake/"} {
			checkOutcome(t, Options{}, place+path, want)
		}
	}
}

func TestTablesAreFoundThroughLinksAndFromWithin(t *testing.T) {
	writeLake(t)
	err := errors.Join(os.Symlink("ice/data", "rows"), os.Symlink("days/day=1", "first"), os.Mkdir("picked", 0o755),
		os.Symlink("../days/day=1/old.parquet", "picked/1.parquet"), os.Symlink("../days/day=2/a.parquet", "picked/2.parquet"))
	if err != nil {
		t.Skipf("skipped: no symbolic links: %v", err)
	}
	for path, want := range map[string]string{"rows": "Iceberg table", "first": "[1]", "first/*.parquet": "[1]", "picked": "[2]"} {
		checkOutcome(t, Options{}, path, want)
	}
	t.Chdir("days/day=1")
	for path, want := range map[string]string{".": "[1]", "*.parquet": "[1]", "..": "[1 2 3]", "../day=[23]": "[2 3]"} {
		checkOutcome(t, Options{}, path, want)
	}
	t.Chdir("../../incomplete")
	checkOutcome(t, Options{}, ".", "is missing")
	checkOutcome(t, Options{}, "**", "is missing")
	checkOutcome(t, Options{}, "day=1/**", "[1]")
	t.Chdir("../ice/data")
	checkOutcome(t, Options{}, ".", "in the Iceberg table")
}

// TestGlobDropsReplacedFiles covers --each, which fits every match.
func TestGlobDropsReplacedFiles(t *testing.T) {
	writeLake(t)
	if got, err := Glob("days/day=1/*"); err != nil || !slices.Equal(got, []string{filepath.FromSlash("days/day=1/a.parquet")}) {
		t.Errorf("%v (%v)", got, err)
	}
	if _, err := Glob("hudi/2024/01/*"); err == nil || !strings.Contains(err.Error(), "Hudi table") {
		t.Error(err)
	}
}

// TestEarlierRunsKeepTheirRows has the rows that release 852b757d read, right or wrong.
func TestEarlierRunsKeepTheirRows(t *testing.T) {
	writeLake(t)
	serveFolder(t, ".")
	for path, want := range map[string]string{
		"ice/data": "[1 9]", "hudi/2024/01": "[1 9]", "days": "[1 2 3]", "days/*/*.parquet": "[9 1 2 3]", "days/day=1/old.parquet": "[9]",
		"table=sales": "[1 9]", "sales [2024]": "[1 9]", "incomplete": "[1]", "renamed": "[1]", "newer": "[1]", "cleaned": "[9]",
	} {
		for _, place := range []string{"", "s3://lake/"} {
			checkOutcome(t, Options{Unchecked: true}, place+path, want)
		}
	}
}

// TestSearchForTablesInBuckets: the search needs no rights beyond the data, and no request for each partition.
func TestSearchForTablesInBuckets(t *testing.T) {
	writeLake(t)
	bucket := serveFolder(t, ".")
	requests := func(path string) int64 {
		bucket.lists.Store(0)
		checkOutcome(t, Options{}, "s3://lake/"+path, "[1")
		return bucket.lists.Load()
	}
	if one, two := requests("plain/data/day=[1]"), requests("plain/data/day=[12]"); two > one {
		t.Errorf("%d listings for one partition, and %d for two", one, two)
	}
	if n := requests("days"); n != 2 {
		t.Errorf("%d listings to read a Delta table twice", n)
	}
	for _, c := range []struct{ listable, path, want string }{
		{"plain/data/", "plain/data", "[1 2]"},
		{"nothing/", "plain/data/day=1/a.parquet", "[1]"},
		{"days/day=1/", "days/day=1", fs.ErrPermission.Error()}, // the log may be just out of reach
	} {
		bucket.listable = c.listable
		checkOutcome(t, Options{}, "s3://lake/"+c.path, c.want)
	}
}
