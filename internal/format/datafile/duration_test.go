package datafile

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	lib "github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/arrow/memory"
)

// writeDurations writes an Arrow file whose column wait has the values of a JSON array.
func writeDurations(t *testing.T, path string, kind lib.DataType, values string) {
	t.Helper()
	check := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	wait, _, err := array.FromJSON(memory.DefaultAllocator, kind, strings.NewReader(values))
	check(err)
	schema := lib.NewSchema([]lib.Field{{Name: "wait", Type: kind, Nullable: true}}, nil)
	f, err := os.Create(path)
	check(err)
	w, err := ipc.NewFileWriter(f, ipc.WithSchema(schema))
	check(err)
	check(w.Write(array.NewRecordBatch(schema, []lib.Array{wait}, int64(wait.Len()))))
	check(w.Close())
	check(f.Close())
}

func TestDurationsNeedOneUnit(t *testing.T) {
	nano, micro := lib.FixedWidthTypes.Duration_ns, lib.FixedWidthTypes.Duration_us
	for _, c := range []struct {
		name    string
		kinds   [2]lib.DataType
		values  [2]string
		refused bool
	}{
		{"one unit", [2]lib.DataType{nano, nano}, [2]string{"[1]", "[2]"}, false},
		{"two units", [2]lib.DataType{nano, micro}, [2]string{"[1]", "[2]"}, true},
		{"missing values", [2]lib.DataType{nano, micro}, [2]string{"[1, null]", "[null, 2]"}, true},
		{"lists", [2]lib.DataType{lib.ListOf(nano), lib.ListOf(micro)}, [2]string{"[[1]]", "[[2]]"}, true},
		{"a file without rows", [2]lib.DataType{nano, micro}, [2]string{"[1]", "[]"}, false},
	} {
		dir := t.TempDir()
		for i := range c.kinds {
			writeDurations(t, filepath.Join(dir, fmt.Sprint(i, ".arrow")), c.kinds[i], c.values[i])
		}
		for _, o := range []Options{{}, {Unchecked: true}} {
			for how, wait := range readEveryWay(t, o, dir, "wait") {
				refused := strings.Contains(fmt.Sprint(wait.Err), "1.arrow: column wait has durations in microseconds, but in nanoseconds in ")
				if refused != (c.refused && !o.Unchecked) || (refused && wait.Partial != nil) {
					t.Errorf("%s, %s, unchecked %v: %v", c.name, how, o.Unchecked, wait.Err)
				}
			}
		}
	}
}

// readEveryWay returns a column of a table, and of its first part as this machine and a worker read it.
func readEveryWay(t *testing.T, o Options, path, name string) map[string]*Column {
	t.Helper()
	cols, err := o.Read(path)
	if err != nil {
		t.Fatal(err)
	}
	out := map[string]*Column{"at once": cols.Get(name)}
	serveFolder(t, path)
	remote, err := o.Open("s3://bucket/")
	if err != nil {
		t.Fatal(err)
	}
	for how, open := range map[string]func() (*Table, error){
		"in parts":    func() (*Table, error) { return o.Open(path) },
		"on a worker": func() (*Table, error) { return remote.Objects().Open(t.Context()) },
	} {
		table, err := open()
		if err == nil {
			cols, err = table.Part(0, nil)
		}
		if err != nil {
			t.Fatal(err)
		}
		out[how] = cols.Get(name)
	}
	return out
}
