package store

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestExtract: of an excerpt an export has the bytes that it has of the whole run, whose blocks are in segments or in tables.
func TestExtract(t *testing.T) {
	dir, b := mustCreateBlocks(t)
	if err := sinkRun(b, 0); err != nil {
		t.Fatal(err)
	}
	for _, files := range []string{"segments", "tables"} {
		if files == "tables" {
			if err := gatherAll(b); err != nil {
				t.Fatal(err)
			}
		}
		whole, err := Open(dir)
		if err != nil {
			t.Fatal(err)
		}
		defer whole.Close()
		export := func(r *Reader, sel Selection) string {
			var out bytes.Buffer
			if err := r.WriteCSV(&out, sel); err != nil {
				t.Fatal(err)
			}
			return out.String()
		}
		for name, c := range map[string]struct {
			sel  Selection
			from []string // names that sites are asked for by; nil: their own
		}{
			"a site":           {sel: Selection{Sites: []string{"mu"}}},
			"in another order": {sel: Selection{Sites: []string{"flag", "mu"}, Stats: true}},
			"warmup":           {sel: Selection{Phase: Warmup}},
			"elements":         {sel: Selection{Sites: []string{"energy"}}, from: []string{"energy[1,0]", "energy[0,0]"}},
		} {
			e := Excerpt{Phases: []Phase{c.sel.Phase}, Sites: c.sel.Sites, Stats: c.sel.Stats}
			if c.from != nil {
				e.Sites = c.from
			}
			part := filepath.Join(t.TempDir(), "part")
			if _, err := whole.Extract(part, e, Options{FS: noSync{}, BufferBytes: 2000}); err != nil {
				t.Fatal(err)
			}
			r, err := OpenWhole(part)
			if err != nil {
				t.Fatal(err)
			}
			defer r.Close()
			if got, want := export(r, c.sel), export(whole, c.sel); got != want || strings.Count(got, "\n") < blockChains {
				t.Errorf("%s, %s: the excerpt has\n%s\nwant\n%s", files, name, got, want)
			}
			if n := len(r.Run().Schema.Sites); c.sel.Sites != nil && n != len(c.sel.Sites) || r.Run().Schema.SampleStats != c.sel.Stats || r.Len(1-c.sel.Phase) > 0 {
				t.Errorf("%s, %s: the excerpt has more than was asked for: %d sites", files, name, n)
			}
		}
	}
}

// TestExtractNothing: without draws, or with a site that the run has not, an excerpt says which sites there are.
func TestExtractNothing(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "run")
	run := testRun(1, 0, 4)
	run.Files = []Input{{Role: "data", Name: DataFile}}
	w, err := Create(dir, run, []Copy{textCopy("data")}, false, Options{FS: noSync{}})
	if err != nil {
		t.Fatal(err)
	}
	if err := (fakeSampler{draws: 4, flush: 3}).run(w); err != nil {
		t.Fatal(err)
	}
	r, err := Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	for _, e := range []Excerpt{{Inputs: true}, {Phases: []Phase{Sampling}, Sites: []string{"mu", "nu"}}, {Phases: []Phase{Sampling}, Sites: []string{"theta[7]"}}} {
		part := filepath.Join(t.TempDir(), "part")
		names, err := r.Extract(part, e, Options{FS: noSync{}})
		if err != nil {
			t.Fatal(err)
		}
		want := []string{runFile}
		if e.Inputs {
			want = []string{DataFile, runFile}
			if text, err := os.ReadFile(filepath.Join(part, DataFile)); err != nil || string(text) != "data" {
				t.Errorf("the copy of the data has %q, %v", text, err)
			}
		}
		described, err := ReadRun(part)
		if err != nil || !slices.Equal(names, want) || len(described.Schema.Sites) != len(run.Schema.Sites) {
			t.Errorf("%+v: files %v, %v", e, names, err)
		}
	}
}
