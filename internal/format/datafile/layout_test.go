package datafile

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/format/lakehouse"
)

// metaData returns the action that gives a table its columns, each as "name type". A column p is the partition column.
func metaData(columns ...string) string {
	var fields []string
	partitions := ""
	for _, c := range columns {
		name, kind, _ := strings.Cut(c, " ")
		fields = append(fields, fmt.Sprintf(`{"name": %q, "type": %q}`, name, kind))
		if name == "p" {
			partitions = `"p"`
		}
	}
	schema := `{"type": "struct", "fields": [` + strings.Join(fields, ",") + "]}"
	return fmt.Sprintf(`{"metaData": {"schemaString": %q, "partitionColumns": [%s]}}`, schema, partitions)
}

// writeDelta writes a table whose file i has the columns x and n = i, and whose log gives it the partition value values[i].
// The folders' names say something else.
func writeDelta(t *testing.T, table, meta string, values ...any) {
	t.Helper()
	log := meta
	for i, value := range values {
		name := fmt.Sprintf("p=%d/a.parquet", 10+i)
		text, _ := json.Marshal(value)
		log += fmt.Sprintf(`{"add": {"path": %q, "partitionValues": {"p": %s}}}`, name, text)
		put(t, table+"/"+name, "")
		writeParquet(t, table+"/"+name, i, 1)
	}
	put(t, commit(table, 0), log)
}

func put(t *testing.T, path, content string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
		t.Fatal(err)
	}
}

// describe returns a column's type and values, or its error.
func describe(c *Column) string {
	if c = c.Known(); c.Err != nil {
		return c.Err.Error()
	}
	kind := c.Kind()
	if c.Strings != nil || (c.Called != nil && c.Declared != nil) { // a factor, even if it looks like numbers
		kind = "text"
	}
	texts, _ := c.Spellings()
	return kind + " " + strings.Join(texts, "|")
}

// checkTable compares the names of a table's columns, and one of them: in memory, streamed, and from a stored list.
func checkTable(t *testing.T, path, names, name, want string) {
	t.Helper()
	check := func(how string, got []string, c *Column) {
		t.Helper()
		if strings.Join(got, " ") != names {
			t.Errorf("%s, %s: the columns are %v, want %s", path, how, got, names)
		} else if !strings.Contains(describe(c), want) {
			t.Errorf("%s, %s: %s is %s, want %s", path, how, name, describe(c), want)
		}
	}
	for _, place := range []string{"", "s3://lake/"} {
		cols, err := Read(place + path)
		if err != nil {
			t.Fatal(err)
		}
		check("in memory", cols.Names(), cols.Get(name))
	}
	local, err := Options{}.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	check("streamed", local.Names(), new(wholeOf(t, local, name)))
	remote, err := Options{}.Open("s3://lake/" + path)
	if err != nil {
		t.Fatal(err)
	}
	var sent Objects
	if text, err := json.Marshal(remote.Objects()); err != nil || json.Unmarshal(text, &sent) != nil {
		t.Fatal(err)
	}
	if remote, err = sent.Open(t.Context()); err != nil {
		t.Fatal(err)
	}
	check("on a worker", remote.Names(), new(wholeOf(t, remote, name)))
}

func TestDeltaPartitionValues(t *testing.T) {
	t.Chdir(t.TempDir())
	serveFolder(t, ".")
	for i, c := range []struct {
		kind   string
		values []any
		want   string
	}{
		{"string", []any{"1", "2", "3"}, "text 1|2|3"},
		{"string", []any{"1", "NA", "3"}, "text 1|NA|3"},
		{"string", []any{"a", "", nil, "b/c=%20"}, "text a|||b/c=%20"},
		{"long", []any{"9007199254740993", "-1"}, "integers 9007199254740993|-1"},
		{"integer", []any{nil, "01"}, "numbers |1"},
		{"double", []any{"1.0E-3", "2"}, "numbers 0.001|2"},
		{"float", []any{"0.1"}, "numbers 0.10000000149011612"},
		{"decimal(4,2)", []any{"-1.50", "", "2"}, "numbers -1.5||2"},
		{"decimal(20,0)", []any{"10000000000000000001", "-3"}, "numbers 10000000000000000001|-3"},
		{"boolean", []any{"true", "false"}, "booleans true|false"},
		{"date", []any{nil, "1969-12-31"}, "dates |1969-12-31"},
		{"timestamp", []any{"2024-03-31 14:05:00.25", "2024-03-31T14:05:00.000001Z"}, "dates 2024-03-31 14:05:00.25|2024-03-31 14:05:00.000001"},
		{"long", []any{"1", "one"}, `column p: the Delta log gives it the value "one", which is no long`},
	} {
		table := fmt.Sprint("t", i)
		writeDelta(t, table, metaData("p "+c.kind, "n long"), c.values...)
		checkTable(t, table, "p n", "p", c.want)
	}
}

func TestDeltaSchema(t *testing.T) {
	t.Chdir(t.TempDir())
	serveFolder(t, ".")
	writeDelta(t, "dropped", metaData("n long", "nothing void", "__index_level_0__ long"), nil, nil)
	for _, path := range []string{"dropped", "dropped/*/*.parquet", "dropped/p=10/a.parquet"} {
		checkTable(t, path, "n", "n", "integers 0")
	}
	if _, err := Files("dropped"); err == nil || !strings.Contains(err.Error(), "gives the table other columns") {
		t.Errorf("the files alone would have the dropped column: %v", err)
	}

	writeDelta(t, "added", metaData("x double", "N long", "z string", "list array"), nil)
	put(t, "added/q.csv", "x,N,z\n1,7,a\n")
	put(t, commit("added", 1), `{"add": {"path": "q.csv"}}`)
	checkTable(t, "added", "x N z list", "z", "text |a")
	checkTable(t, "added", "x N z list", "N", "integers 0|7")
	checkTable(t, "added", "x N z list", "list", "a null of the type array can't be read")

	writeDelta(t, "all/site=a", metaData("n long", "p string"), "u")
	writeDelta(t, "all/site=b", metaData("n long", "p string"), "v")
	checkTable(t, "all", "n p site", "p", "text u|v")

	// The name of a folder need not have a value, or even be that of a partition.
	writeDelta(t, "blank", metaData("n long", "p string"), "u")
	for i, folder := range []string{"p=", "q7"} {
		put(t, "blank/"+folder+"/a.parquet", "")
		writeParquet(t, "blank/"+folder+"/a.parquet", 1+i, 1)
		put(t, commit("blank", 1+i), fmt.Sprintf(`{"add": {"path": "%s/a.parquet", "partitionValues": {"p": "w"}}}`, folder))
	}
	for _, path := range []string{"blank", "blank/*", "blank/**"} {
		checkTable(t, path, "n p", "p", "text w|u|w")
	}
	if _, err := FingerprintOf("blank"); err != nil {
		t.Error(err)
	}
}

// TestListsWithoutSchemas: the runs of release 242cea85 record only the version, and keep the columns of files and folders.
func TestListsWithoutSchemas(t *testing.T) {
	t.Chdir(t.TempDir())
	writeDelta(t, "t", metaData("n long", "p string"), "u", "v")
	stored, err := Options{}.LocalObjects("t")
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"[n p] text u|v", "[x n p] integers 10|11"} {
		o, _, err := Options{}.Repin(stored)
		if err != nil {
			t.Fatal(err)
		}
		table, err := o.Open("t")
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(table.Names(), " ", describe(new(wholeOf(t, table, "p")))); got != want {
			t.Errorf("%s, want %s", got, want)
		}
		stored.Versions = []lakehouse.Version{{Table: stored.Versions[0].Table}}
	}
}

// racedLog is a storage whose listing of a log misses the commit 1.
type racedLog struct{ storage }

func (s racedLog) Names(dir, prefix string) ([]string, error) {
	names, err := s.storage.Names(dir, prefix)
	return slices.DeleteFunc(names, func(name string) bool { return name == filepath.Base(commit("", 1)) }), err
}

// TestCommitsDuringTheListing replaces and adds files after they were listed, and before the log is read.
func TestCommitsDuringTheListing(t *testing.T) {
	for _, path := range []string{"t", "t/*", "t/*/*.parquet", "t/**", "s3://lake/t", "s3://lake/t/p=*"} {
		t.Chdir(t.TempDir())
		serveFolder(t, ".")
		writeDelta(t, "t", metaData("n long", "p string"), "u", "v")
		put(t, commit("t", 1), `{"remove": {"path": "p=10/a.parquet"}} {"add": {"path": "p=9/a.parquet"}}`)
		put(t, commit("t", 2), `{"add": {"path": "p=11/b.parquet"}}`)
		s := Options{}.storageOf(path)
		selected, err := s.selection(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{"p=9/a", "p=11/b", "p=11/uncommitted"} {
			put(t, "t/"+name+".parquet", "rows")
		}
		files, _, err := lakehouse.Current(racedLog{s}, selected, naturalOrder)
		got := strings.ReplaceAll(filepath.ToSlash(fmt.Sprint(files)), "s3://lake/", "")
		if want := "[t/p=9/a.parquet t/p=11/a.parquet t/p=11/b.parquet]"; got != want || err != nil {
			t.Errorf("%s: %s (%v), want %s", path, got, err, want)
		}
	}
}
