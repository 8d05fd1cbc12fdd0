package store

import (
	"bytes"
	"encoding/binary"
	"encoding/csv"
	"encoding/json"
	"errors"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// exported returns a Reader of a run of two chains and two draws with special values.
func exported(t *testing.T) *Reader {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "run")
	run := testRun(2, 0, 2)
	run.Schema = Schema{SampleStats: true, Sites: []Site{
		{Name: "mu", DType: F64, Kind: Latent},
		{Name: "theta", Shape: []int{1, 2}, DType: F64, Kind: Latent},
		{Name: "chain", DType: I64, Kind: Deterministic},
		{Name: "u", DType: U64, Kind: Deterministic},
		{Name: "s", DType: F32, Kind: Deterministic},
		{Name: "ok", DType: Bool, Kind: Deterministic},
		{Name: "mu_base", DType: F64, Kind: Auxiliary},
	}}
	w, err := Create(dir, run, nil, false, Options{FS: noSync{}})
	if err != nil {
		t.Fatal(err)
	}
	f64 := func(x ...float64) (b []byte) {
		for _, v := range x {
			b = binary.LittleEndian.AppendUint64(b, math.Float64bits(v))
		}
		return b
	}
	word := func(u uint64) []byte { return binary.LittleEndian.AppendUint64(nil, u) }
	rows := [][][]byte{
		{f64(0.1), f64(1, -2.5), word(math.MaxUint64), word(math.MaxUint64), nil, {1}, f64(9)},
		{f64(math.NaN()), f64(math.Inf(1), math.Inf(-1)), word(1 << 62), word(0), nil, {0}, f64(9)},
		{f64(123456789), f64(1e21, 1e-7), word(0), word(1<<53 + 1), nil, {1}, f64(9)},
		{f64(math.Copysign(0, -1)), f64(5e-324, math.MaxFloat64), word(7), word(7), nil, {0}, f64(9)},
	}
	for i, v := range rows {
		v[4] = binary.LittleEndian.AppendUint32(nil, math.Float32bits(0.1))
		stats := Stats{LogDensity: -1.5, Energy: 2, Diverging: i == 0, AcceptanceRate: 0.75, StepSize: 0.1, TreeDepth: 3, Steps: 7}
		if err := w.Append(&Row{Chain: i / 2, Draw: int64(i % 2), Stats: stats, Values: v}); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(w.Flush(), w.Close()); err != nil {
		t.Fatal(err)
	}
	r, err := Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.Close() })
	return r
}

func TestWriteCSV(t *testing.T) {
	r := exported(t)
	var b bytes.Buffer
	if err := r.WriteCSV(&b, Selection{}); err != nil {
		t.Fatal(err)
	}
	want := `chain,draw,mu,"theta[0,0]","theta[0,1]",site:chain,u,s,ok
0,0,0.1,1,-2.5,-1,18446744073709551615,0.1,true
0,1,NaN,Inf,-Inf,4611686018427387904,0,0.1,false
1,0,123456789,1e+21,1e-07,0,9007199254740993,0.1,true
1,1,-0,5e-324,1.7976931348623157e+308,7,7,0.1,false
`
	if b.String() != want {
		t.Errorf("got\n%swant\n%s", b.String(), want)
	}
	records, err := csv.NewReader(&b).ReadAll()
	if err != nil || len(records) != 5 {
		t.Errorf("%d records, %v", len(records), err)
	}
	b.Reset()
	if err := r.WriteCSV(&b, Selection{Sites: []string{"mu_base", "mu"}}); err != nil {
		t.Fatal(err)
	}
	if got := strings.SplitN(b.String(), "\n", 3)[:2]; got[0] != "chain,draw,mu_base,mu" || got[1] != "0,0,9,0.1" {
		t.Errorf("two sites: %q", got)
	}
	b.Reset()
	if err := r.WriteCSV(&b, Selection{Phase: Warmup, Sites: []string{"mu"}}); err != nil || b.String() != "chain,draw,mu\n" {
		t.Errorf("no warmup draws: %q, %v", b.String(), err)
	}
}

// TestExportStats: the statistics stand before the sites, and a site that is named as one of them has another name.
func TestExportStats(t *testing.T) {
	r := exported(t)
	r.run.Schema.Sites[0].Name = "lp"
	var b bytes.Buffer
	if err := r.WriteCSV(&b, Selection{Sites: []string{"lp", "s"}, Stats: true}); err != nil {
		t.Fatal(err)
	}
	want := "chain,draw,lp,energy,diverging,acceptance_rate,step_size,tree_depth,n_steps,site:lp,s\n0,0,-1.5,2,true,0.75,0.1,3,7,0.1,0.1\n"
	if got := b.String(); !strings.HasPrefix(got, want) {
		t.Errorf("got\n%swant\n%s", got, want)
	}
	b.Reset()
	if err := r.WriteCSV(&b, Selection{Sites: []string{"lp"}}); err != nil || !strings.HasPrefix(b.String(), "chain,draw,lp\n") {
		t.Errorf("without statistics: %v\n%s", err, b.String())
	}
}

func TestWriteJSON(t *testing.T) {
	r := exported(t)
	var b bytes.Buffer
	if err := r.WriteJSON(&b, Selection{}); err != nil {
		t.Fatal(err)
	}
	want := `{"chain":0,"draw":1,"mu":null,"theta[0,0]":null,"theta[0,1]":null,"site:chain":4611686018427387904,"u":0,"s":0.1,"ok":false}`
	if !strings.Contains(b.String(), "\n"+want+",\n") {
		t.Errorf("got\n%s", b.String())
	}
	var rows []map[string]any
	if err := json.Unmarshal(b.Bytes(), &rows); err != nil || len(rows) != 4 || rows[3]["theta[0,1]"] != math.MaxFloat64 {
		t.Errorf("%v, %v", rows, err)
	}
	b.Reset()
	if err := r.WriteJSON(&b, Selection{Phase: Warmup}); err != nil || b.String() != "[]\n" {
		t.Errorf("no draws: %q, %v", b.String(), err)
	}
}

func TestExportRefusals(t *testing.T) {
	r := exported(t)
	for _, c := range []struct {
		sites []string
		want  string
	}{{[]string{"nu"}, `no site "nu"`}, {[]string{"mu", "mu"}, "selected twice"}} {
		if err := r.WriteCSV(&bytes.Buffer{}, Selection{Sites: c.sites}); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v: %v", c.sites, err)
		}
	}
	if err := r.WriteJSON(full{}, Selection{}); err == nil || !strings.Contains(err.Error(), "export") {
		t.Errorf("a writer that fails: %v", err)
	}
}

type full struct{}

func (full) Write([]byte) (int, error) { return 0, errors.New("full") }

// TestTextRoundTrips: the text of a float reads back to the same bits.
func TestTextRoundTrips(t *testing.T) {
	for draw := range int64(2000) {
		x := fakeFloat(0, Sampling, draw, 0, 0) * math.Pow(10, float64(draw%600)-300)
		if math.IsNaN(x) {
			continue
		}
		text := string(appendFloat(nil, x, 64, false))
		if y, err := strconv.ParseFloat(text, 64); err != nil || math.Float64bits(y) != math.Float64bits(x) {
			t.Errorf("%x is written %s, which reads %x", x, text, y)
		}
	}
}

// TestCSVNames: a name is text in every program that reads the table.
func TestCSVNames(t *testing.T) {
	for name, want := range map[string]string{
		"mu": "mu", "a,b": `"a,b"`, `say "x"`: `"say ""x"""`, "=1+1": "'=1+1", "+a": "'+a", "-a": "'-a", "@SUM(A1)": "'@SUM(A1)", "=a,b": `"'=a,b"`, "a=1": "a=1", "": "",
	} {
		if got := CSVCell(name); got != want {
			t.Errorf("%q is written as %s, want %s", name, got, want)
		}
	}
}

// TestColumnNames: a run's exports keep their names. Those of runs from before elements had names, on disk or on a cluster, number them.
func TestColumnNames(t *testing.T) {
	run := testRun(1, 0, 1)
	run.Schema = Schema{Sites: []Site{{Name: "a", Shape: []int{2}, Dims: []string{"city"}, Coords: map[string][]string{"city": {"Graz", "Linz"}}, DType: F64, Kind: Latent}}}
	dir := t.TempDir()
	w, err := Create(filepath.Join(dir, "run"), run, nil, false, Options{FS: noSync{}})
	if err == nil {
		err = errors.Join(w.Append(&Row{Values: [][]byte{make([]byte, 16)}}), w.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
	header := func(names Naming) string {
		t.Helper()
		r, err := Open(filepath.Join(dir, "run"))
		if err != nil {
			t.Fatal(err)
		}
		defer r.Close()
		var b bytes.Buffer
		if err := r.WriteCSV(&b, Selection{Names: names}); err != nil {
			t.Fatal(err)
		}
		line, _, _ := strings.Cut(b.String(), "\n")
		return line
	}
	const named, numbered = "chain,draw,a[Graz],a[Linz]", "chain,draw,a[0],a[1]"
	for names, want := range map[Naming]string{"": named, ByCoords: named, ByIndex: numbered} {
		if got := header(names); got != want {
			t.Errorf("%q: %s, want %s", names, got, want)
		}
	}

	unsign(t, filepath.Join(dir, "run"))
	for names, want := range map[Naming]string{"": numbered, ByCoords: named, ByIndex: numbered} {
		if got := header(names); got != want {
			t.Errorf("an older run, %q: %s, want %s", names, got, want)
		}
	}

	// and they keep their names where a later version goes on with them
	blocks := filepath.Join(dir, "blocks")
	b, err := CreateBlocks(blocks, run, nil, 1, false, Options{FS: noSync{}})
	if err == nil {
		err = b.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	unsign(t, blocks)
	if b, err = OpenBlocks(blocks, 1, Options{FS: noSync{}}); err == nil {
		err = errors.Join(b.Update(func(*Run) {}), b.Close())
	}
	if got, e := ReadRun(blocks); err != nil || e != nil || got.ColumnNames != ByIndex {
		t.Errorf("after an older run has gone on its columns are named %q: %v, %v", got.ColumnNames, err, e)
	}
	if text, err := run.Description(); err != nil {
		t.Error(err)
	} else if got, err := ParseDescription(text); err != nil || got.ColumnNames != ByIndex {
		t.Errorf("the columns of an older run of a cluster are named %q: %v", got.ColumnNames, err)
	}
}

// unsign has run.json be as earlier versions wrote it.
func unsign(t *testing.T, dir string) {
	t.Helper()
	path := filepath.Join(dir, runFile)
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	i := bytes.LastIndex(text, []byte(runDigest))
	if err := os.WriteFile(path, append(text[:i:i], runEnd...), 0o666); err != nil {
		t.Fatal(err)
	}
}
