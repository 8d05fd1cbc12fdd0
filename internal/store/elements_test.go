package store

import (
	"context"
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"testing"
)

// checkElements compares what Elements returns of all elements at once with each by itself.
func checkElements(t *testing.T, r *Reader) {
	t.Helper()
	for p := range Phase(phases) {
		var wanted []Element
		for _, site := range r.run.Schema.Sites {
			for k := site.Size() - 1; k >= 0; k-- { // in no particular order
				wanted = append(wanted, Element{site.Name, k})
			}
			for k := range site.Size() { // and adjacent, as a summary reads them
				wanted = append(wanted, Element{site.Name, k})
			}
		}
		draws := r.Len(p) * 2 / 3
		got, err := r.Elements(context.Background(), p, draws, wanted)
		if err != nil {
			t.Fatal(err)
		}
		for i, e := range wanted {
			a, err := r.Draws(e.Site, p)
			if err != nil {
				t.Fatal(err)
			}
			for c, chain := range got[i] {
				bits, err := a.Bits(nil, c, e.Index)
				if err != nil || len(chain) != draws {
					t.Fatalf("%d draws of %v, want %d, %v", len(chain), e, draws, err)
				}
				for d, x := range chain {
					if want := a.site.DType.Type().Float(binary.LittleEndian.AppendUint64(nil, bits[d])); math.Float64bits(x) != math.Float64bits(want) {
						t.Fatalf("%v of draw %d of chain %d is %v, want %v", e, d, c, x, want)
					}
				}
			}
		}
	}
	checkPart(t, r)
	if _, err := r.Elements(context.Background(), Sampling, 0, []Element{{"nobody", 0}}); err == nil {
		t.Error("there is a site nobody")
	}
	ended, end := context.WithCancel(context.Background())
	end()
	if _, err := r.Elements(ended, Sampling, r.Len(Sampling), []Element{{r.run.Schema.Sites[0].Name, 0}}); r.Len(Sampling) > 0 && !errors.Is(err, context.Canceled) {
		t.Errorf("for nobody: %v", err)
	}
}

// checkPart compares parts of some chains, from a draw within a block on, with what Elements returns of all.
func checkPart(t *testing.T, r *Reader) {
	t.Helper()
	last := r.run.Schema.Sites[len(r.run.Schema.Sites)-1]
	wanted := []Element{{last.Name, last.Size() - 1}, {r.run.Schema.Sites[0].Name, 0}}
	n, chains := r.Len(Sampling), r.run.Settings.Chains
	all, err := r.Elements(context.Background(), Sampling, n, wanted)
	if err != nil {
		t.Fatal(err)
	}
	energy, err := r.Stat("energy", Sampling)
	if err != nil {
		t.Fatal(err)
	}
	energies, err := energy.Element(0)
	if err != nil {
		t.Fatal(err)
	}
	all = append(all, energies)
	for _, some := range [][]int{nil, {chains - 1}, {0, chains - 1}} {
		for _, from := range []int{0, n / 3, n} {
			got, err := r.Part(context.Background(), Part{First: from, End: n, Chains: some, Elements: wanted, Stats: []string{"energy"}})
			if err != nil || len(got) != len(all) {
				t.Fatalf("%d numbers, want %d, %v", len(got), len(all), err)
			}
			for i := range got {
				for k, chain := range some {
					if want := all[i][chain][from:]; !slices.EqualFunc(got[i][k], want, func(a, b float64) bool { return math.Float64bits(a) == math.Float64bits(b) }) {
						t.Fatalf("number %d of chain %d from draw %d: %v, want %v", i, chain, from, got[i][k], want)
					}
				}
			}
		}
	}
}

// writeAndOpen stores a run's draws without flushing them, and opens it.
func writeAndOpen(t *testing.T, run Run, draws int64, options Options) *Reader {
	t.Helper()
	dir := t.TempDir()
	w, err := Create(dir, run, nil, false, options)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(fakeSampler{draws: draws, flush: math.MaxInt}.run(w), w.Close()); err != nil {
		t.Fatal(err)
	}
	r, err := Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// TestElementsOfWideRows reads more rows than a tile has, of adjacent elements in groups of four with a remainder.
func TestElementsOfWideRows(t *testing.T) {
	const draws = 2 * rowsAtOnce
	run := testRun(2, 0, draws)
	run.Schema.Sites = append(run.Schema.Sites, Site{Name: "wide", Shape: []int{11}, DType: F64, Kind: Deterministic})
	r := writeAndOpen(t, run, draws, Options{})
	defer r.Close()
	checkElements(t, r)
}

// TestWideColumns compares the columns that are read by system calls with their mapped files.
func TestWideColumns(t *testing.T) {
	const draws, width = 2*stretchRows + 5, wideRow / 8
	run := testRun(2, 0, draws)
	run.Schema.Sites = append(run.Schema.Sites,
		Site{Name: "wide", Shape: []int{width}, DType: F64, Kind: Deterministic},
		Site{Name: "counts", Shape: []int{width}, DType: I32, Kind: Deterministic})
	r := writeAndOpen(t, run, draws, Options{BufferBytes: 2 * (stretchRows + 2) * run.Schema.RowBytes()})
	defer r.Close()
	if !r.isWide(len(r.cols)-1) || len(r.numbers) < 2 {
		t.Fatalf("%d segments with rows of %d bytes", len(r.numbers), run.Schema.RowBytes())
	}
	checkElements(t, r)
	for _, site := range []string{"wide", "counts"} {
		a, err := r.Draws(site, Sampling)
		if err != nil {
			t.Fatal(err)
		}
		scattered := []Element{{site, width - 1}, {site, 3}, {site, 100}, {site, 3}, {site, 2 * maxGap}}
		got, err := r.Elements(t.Context(), Sampling, draws, scattered)
		if err != nil {
			t.Fatal(err)
		}
		row := make([]float64, width)
		for draw := range draws {
			if err := a.Draw(row, 1, draw); err != nil {
				t.Fatal(err)
			}
			for i, e := range scattered {
				want := math.Float64bits(a.At(1, draw, e.Index))
				if math.Float64bits(got[i][1][draw]) != want || math.Float64bits(row[e.Index]) != want {
					t.Fatalf("%v of draw %d is %v, and %v in its row, want %v", e, draw, got[i][1][draw], row[e.Index], math.Float64frombits(want))
				}
			}
		}
	}
}

// TestEndedChainsHoldNoRows checks that a writer's memory doesn't grow with the chains if one row exceeds a chain's share.
func TestEndedChainsHoldNoRows(t *testing.T) {
	const chains, draws = 20, 3
	run := testRun(chains, 0, draws)
	w, err := Create(t.TempDir(), run, nil, false, Options{BufferBytes: 2 * run.Schema.RowBytes()})
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	for i := range chains * draws {
		if err := w.Append(fakeRow(&run.Schema, i/draws, Sampling, int64(i%draws))); err != nil {
			t.Fatal(err)
		}
	}
	for c, b := range w.chains[:chains-2] {
		if b.cols != nil {
			t.Errorf("chain %d still has a buffer", c)
		}
	}
}
