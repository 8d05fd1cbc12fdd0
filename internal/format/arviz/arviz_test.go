package arviz

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"testing"

	"github.com/drey-sampler/drey/internal/store"
)

var update = flag.Bool("update", false, "write the golden file anew")

// sample has each kind of array: group labels, matrices, booleans, strings, empty arrays and names with special
// characters.
func sample() []Group {
	posterior := Group{Name: "posterior"}
	posterior.Add(store.Site{Name: "mu", DType: store.F64}, drawn, []int{2, 3}, Floats([]float64{1, 2, 3, 4, math.Inf(1), math.NaN()}))
	posterior.Add(store.Site{Name: "a", DType: store.F64, Dims: []string{"city"}, Coords: map[string][]string{"city": {"Linz", "=Wien", "東京"}}}, drawn, []int{2, 3, 3}, Floats(make([]float64, 18)))
	posterior.Add(store.Site{Name: "net/w", DType: store.F32, Dims: []string{"city", "city"}}, drawn, []int{2, 3, 2, 3}, func(w io.Writer) error { _, err := w.Write(make([]byte, 4*36)); return err })
	posterior.Add(store.Site{Name: "mu", DType: store.Bool}, drawn, []int{2, 3}, func(w io.Writer) error { _, err := w.Write([]byte{0, 1, 0, 1, 1, 1}); return err })
	data := Group{Name: "constant_data"}
	data.Variables = []Variable{{Name: "day", Shape: []int{2}, Dims: []string{"row"}, Texts: []string{"2026-01-01", ""}}}
	data.Add(store.Site{Name: "none", DType: store.I64}, nil, []int{0}, Floats(nil))
	data.Add(store.Site{Name: "one", DType: store.F64}, nil, nil, Floats([]float64{7}))
	return []Group{posterior, data}
}

// TestNetCDF: the file is the one that ArviZ has read, byte for byte.
func TestNetCDF(t *testing.T) {
	var b bytes.Buffer
	if err := WriteNetCDF(&b, sample(), [][2]string{{"inference_library", "drey"}}); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join("testdata", "sample.nc")
	if *update {
		if err := os.WriteFile(path, b.Bytes(), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	if want, err := os.ReadFile(path); err != nil || !bytes.Equal(b.Bytes(), want) {
		t.Errorf("%s is another file (%v): see that ArviZ reads the new one", path, err)
	}
}

func TestZarr(t *testing.T) {
	dir := t.TempDir()
	if err := WriteZarr(dir, sample(), nil); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]string{
		"posterior/mu/0.0":          string(floats(1, 2, 3)),
		"posterior/mu_/1.0":         "\x01\x01\x01",
		"posterior/chain/0":         "\x00\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00",
		"posterior/city/0":          "L\x00\x00\x00i\x00\x00\x00n\x00\x00\x00z\x00\x00\x00\x00\x00\x00\x00=\x00\x00\x00W\x00\x00\x00i\x00\x00\x00e\x00\x00\x00n\x00\x00\x00\x71\x67\x00\x00\xac\x4e\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00",
		"constant_data/one/0":       string(floats(7)),
		"constant_data/day/.zattrs": "{\n    \"_ARRAY_DIMENSIONS\": [\n        \"row\"\n    ]\n}",
	} {
		if got, err := os.ReadFile(filepath.Join(dir, path)); err != nil || string(got) != want {
			t.Errorf("%s: %q, %v, want %q", path, got, err, want)
		}
	}
	var all struct{ Metadata map[string]json.RawMessage }
	if text, err := os.ReadFile(filepath.Join(dir, ".zmetadata")); err != nil || json.Unmarshal(text, &all) != nil || len(all.Metadata["posterior/net_w/.zarray"]) == 0 {
		t.Errorf("%s, %v", text, err)
	}
}

func floats(x ...float64) []byte {
	var b bytes.Buffer
	_ = Floats(x)(&b)
	return b.Bytes()
}

// TestShort checks that an array that writes too little is an error, not a file with misaligned arrays.
func TestShort(t *testing.T) {
	g := Group{Name: "posterior"}
	g.Add(store.Site{Name: "x", DType: store.F64}, nil, []int{3}, Floats([]float64{1}))
	if err := WriteNetCDF(io.Discard, []Group{g}, nil); err == nil {
		t.Error("no error")
	}
}

// TestManyNames: names fill more than one heap.
func TestManyNames(t *testing.T) {
	names := make([]string, 70000)
	for i := range names {
		names[i] = fmt.Sprint("name ", i)
	}
	g := Group{Name: "posterior"}
	g.Add(store.Site{Name: "x", DType: store.F64, Dims: []string{"row"}, Coords: map[string][]string{"row": names}}, nil, []int{len(names)}, Floats(make([]float64, len(names))))
	var b bytes.Buffer
	if err := WriteNetCDF(&b, []Group{g}, nil); err != nil {
		t.Fatal(err)
	}
	if n := bytes.Count(b.Bytes(), []byte("GCOL")); n < 2 {
		t.Errorf("%d heaps have 70,000 names", n)
	}
}
