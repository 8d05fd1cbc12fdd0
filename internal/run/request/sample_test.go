package request

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/run/source"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/model"
	bus "github.com/drey-sampler/drey/pkg/transport/memory"
)

// writeSample stores a request in a new folder.
func writeSample(t *testing.T, r *Request, dir string) {
	t.Helper()
	head, _, err := r.Encode()
	check(t, errors.Join(err, os.Mkdir(dir, 0o755)))
	check(t, os.WriteFile(filepath.Join(dir, "head.json"), head, 0o644))
	for name, content := range r.parts {
		check(t, os.WriteFile(filepath.Join(dir, string(name[:12])+".part"), content, 0o644))
	}
}

func readSample(t *testing.T, dir string) (head []byte, parts [][]byte) {
	t.Helper()
	head, err := os.ReadFile(filepath.Join(dir, "head.json"))
	check(t, err)
	names, err := filepath.Glob(filepath.Join(dir, "*.part"))
	check(t, err)
	for _, name := range names {
		part, err := os.ReadFile(name)
		check(t, err)
		parts = append(parts, part)
	}
	return head, parts
}

// writeWaits writes a small Arrow stream with durations, and returns its path.
func writeWaits(t *testing.T) string {
	t.Helper()
	schema := arrow.NewSchema([]arrow.Field{{Name: "y", Type: arrow.PrimitiveTypes.Float64}, {Name: "wait", Type: arrow.FixedWidthTypes.Duration_ms}}, nil)
	rows, _, err := array.RecordFromJSON(memory.DefaultAllocator, schema,
		strings.NewReader(`[{"y": 1, "wait": 500}, {"y": 0, "wait": 250}, {"y": 2, "wait": 1500}, {"y": 4, "wait": 2500}]`))
	check(t, err)
	var b bytes.Buffer
	w := ipc.NewWriter(&b, ipc.WithSchema(schema))
	path := filepath.Join(t.TempDir(), "waits.arrow")
	check(t, errors.Join(w.Write(rows), w.Close()))
	check(t, os.WriteFile(path, b.Bytes(), 0o600))
	return path
}

// checkSample checks that a stored request gives the data, and the unit, that its submitter had.
func checkSample(t *testing.T, stored *Request, want modeldata.Model) modeldata.Model {
	t.Helper()
	m, err := stored.OpenModel(nil)
	check(t, err)
	got, err := stored.Bind(t.Context(), m, source.Passes{})
	check(t, err)
	digest := func(m modeldata.Model) string {
		if m.Rows == nil {
			return model.DataDigest(m.Columns)
		}
		columns, err := m.PartColumns(0)
		check(t, errors.Join(err, m.Rows.Close()))
		return model.DataDigest(columns)
	}
	if digest(got) != digest(want) || got.DurationUnits()["wait"] != "milliseconds" {
		t.Errorf("the data differ from the submitter's, or lack their unit: %q", got.Notes)
	}
	return got
}

// TestSampleWithFiles: a stored request with uploaded columns gives its run the list of the files that they came from.
func TestSampleWithFiles(t *testing.T) {
	r, path, dir := ofFormula(t, "y ~ wait"), writeWaits(t), filepath.Join("testdata", "files")
	m, err := r.OpenModel(nil)
	check(t, err)
	want, err := source.Bind(m.Model, source.Request{Path: path})
	check(t, err)
	if *create {
		data, err := source.ReadData(path, datafile.Options{})
		check(t, err)
		r.SetColumns(NewUpload(data), m.Uses)
		r.Data.File = want.DataSource
		r.Data.Files = r.AddPart(bytes.ReplaceAll(want.Origin().Text, []byte(filepath.Dir(path)), []byte("/data")))
		writeSample(t, r, dir)
	}
	stored, err := Decode(readSample(t, dir))
	check(t, err)
	listed, err := source.ParseListedFiles(checkSample(t, stored, want).FileList.Text)
	if err != nil || listed == nil || len(listed.Files) != 1 || listed.Files[0].URL != "/data/waits.arrow" {
		t.Errorf("the run lists %+v (%v)", listed, err)
	}
}

// TestSampleWithSpool: a stored request streams the rows that its submitter had on standard input.
func TestSampleWithSpool(t *testing.T) {
	r, dir := ofFormula(t, "y ~ wait"), filepath.Join("testdata", "spool")
	m, err := r.OpenModel(nil)
	check(t, err)
	stream, err := os.Open(writeWaits(t))
	check(t, err)
	defer stream.Close()
	defer func(stdin *os.File) { os.Stdin = stdin }(os.Stdin)
	os.Stdin = stream
	want, err := source.Bind(m.Model, source.Request{Path: "-", StreamRows: settings.Yes})
	check(t, err)
	piece := filepath.Join(dir, "spool.parquet")
	if *create {
		r.Data.Files = r.AddPart(want.Origin().Text)
		check(t, r.SetStreamed(want))
		_, err := r.PutSpool(t.Context(), new(bus.Objects))
		var content bytes.Buffer
		check(t, errors.Join(err, r.Spool.CopyTo(&content)))
		writeSample(t, r, dir)
		check(t, os.WriteFile(piece, content.Bytes(), 0o644))
	}
	stored, err := Decode(readSample(t, dir))
	check(t, err)
	content, err := os.ReadFile(piece)
	check(t, err)
	objects := new(bus.Objects)
	_, err = objects.Put(t.Context(), content)
	check(t, errors.Join(err, stored.GetSpool(t.Context(), objects)))
	if got := checkSample(t, stored, want); got.Rows == nil || got.Rows.Spool == nil {
		t.Error("the run does not stream the spool")
	}
}
